// A checker may be a user's code. Whatever it does wrong, the verdict is not valid.
import { expect, test } from "vitest";
import { OutOfMemory } from "../../history/index.js";
import { linearizable } from "../built-in.js";
import { judged, names, simple } from "../testing/judged.js";
import { all, type Checker } from "./checker.js";
import type { Result } from "./verdict.js";

const saying = (result: unknown, name = "mine"): Checker => ({ name, check: () => result as Result });
const violations = [{ class: "odd", message: "It is odd." }];
const unknown = [{ code: "vacuous", message: "nothing was odd" }];

test.each([
  [undefined, "nothing"],
  [null, "no { valid"],
  [true, "no { valid"],
  [{ valid: "yes" }, "no { valid"],
  [Promise.resolve({ valid: true }), "a promise"],
  [{ valid: false }, "valid: false with 0 violations"],
  [{ valid: false, parts: [] }, "valid: false with 0 violations"],
  [{ valid: true, violations }, "valid: true with 1 violation and"],
  [{ valid: true, unknown }, "valid: true with 0 violations and 1 reason in"],
  [{ valid: "unknown" }, "valid: unknown with 0 violations and 0 reasons"],
  [{ valid: false, violations: ["odd"] }, "violations that are not a list"],
  [{ valid: false, violations: [{ ...violations[0], operations: [99] }] }, "a violation whose operations"],
  [{ valid: "unknown", unknown: [{ code: "odd", message: "odd" }] }, "reasons that are not a list"],
  [{ valid: true, message: 7 }, "a message or warnings"],
  [{ valid: true, figures: [{ name: "speed" }] }, "figures that are not a list"],
])("a checker that returns %j makes the verdict unknown", (result, message) => {
  const { valid, summary } = judged(simple, { checker: saying(result) });
  expect([valid, summary]).toEqual(["unknown", expect.stringContaining(`the mine checker returned ${message}`)]);
});

test("a valid result with a misspelt field is unknown", () => {
  const { valid, summary } = judged(simple, { checker: saying({ valid: true, violation: violations }) });
  expect([valid, summary]).toEqual(["unknown", expect.stringContaining('the unknown field "violation"')]);
});

test("fields that a result must not have do not reach the verdict, where reports would trust them", () => {
  const result = { valid: false, keys: 5, violations: [{ ...violations[0], explanation: "because" }] };
  const [mine] = judged(simple, { checker: saying(result) }).checkers;
  expect(mine).toEqual({
    checker: "mine",
    valid: false,
    violations: [
      { ...violations[0], checker: "mine", key: null, operations: [], timeNs: null, fingerprint: "odd/mine" },
    ],
    unknown: [],
  });
});

test("a checker that throws hides no violation of another", () => {
  const throwing: Checker = { name: "mine", check: ({ keys }) => ({ valid: (keys as unknown[]).length > 0 }) };
  expect(judged(simple, { checker: throwing }).summary).toMatch(/^Unknown: checker-threw: the mine checker threw: /);
  expect(judged(simple, { checker: all(throwing, saying({ valid: false, violations })) }).valid).toBe(false);
});

test("a checker that runs out of memory has reached a limit, and has not failed", () => {
  const check = (): never => {
    throw new OutOfMemory(2 ** 20);
  };
  expect(judged(simple, { checker: { name: "mine", check } }).unknown).toMatchObject([{ code: "budget" }]);
});

test("all ranks a violation above unknown above valid, and the verdict lists each part", () => {
  const good = { valid: true };
  const open = { valid: "unknown", unknown };
  const bad = { valid: false, violations };
  const verdictOf = (...results: readonly object[]) =>
    judged(simple, { checker: all(...results.map((result, at) => all(saying(result, `c${at}`)))) });
  expect([verdictOf(good, good).valid, verdictOf(good, open).valid]).toEqual([true, "unknown"]);
  expect(verdictOf(open, bad, good).summary).toBe("Violation: odd. It is odd.");
  expect(names(verdictOf(good, bad)).slice(0, 2)).toEqual(["c0", "c1"]);
});

test("a checker may overrule the result of another", () => {
  const inner = linearizable("cas-register");
  const checker: Checker = { name: "mine", check: (run) => ({ ...inner.check(run), valid: false, violations }) };
  expect(judged(simple, { checker }).violations).toMatchObject([{ checker: "mine", class: "odd" }]);
});

test("all judges a prefix only by the checkers that can", () => {
  expect(all(saying({ valid: true }))).not.toHaveProperty("checkPrefix");
  const mixed = all(saying({ valid: false, violations }), linearizable("register"));
  const run = { mode: "run", events: [], operations: [], faults: [], initial: null } as const;
  expect(mixed.checkPrefix?.(run).violations).toEqual([]);
});

test("what is no checker or model is refused at once", () => {
  expect(() => all()).toThrow("needs at least one checker");
  expect(() => all(linearizable as never)).toThrow("an argument of all() is not a checker");
  expect(() => linearizable("nonsense")).toThrow('model "nonsense" is not one of register,');
  expect(() => linearizable({ name: "raw" } as never)).toThrow("does not come from defineModel()");
});

test("a checker that empties its list of operations takes none from the others, or from its own violation", () => {
  const emptying: Checker = {
    name: "mine",
    check({ operations }) {
      (operations as unknown[]).length = 0;
      return { valid: false, violations: [{ class: "odd", message: "It is odd.", operations: [0] }] };
    },
  };
  const { valid, counts } = judged(simple, { checker: emptying });
  expect([valid, counts]).toEqual([false, judged(simple, { checker: saying({ valid: true }) }).counts]);
});

test("an unknown reason that a checker adds to the result of another is not lost", () => {
  const inner = linearizable("cas-register");
  const checker: Checker = { name: "mine", check: (run) => ({ ...inner.check(run), unknown }) as Result };
  expect(judged(simple, { checker }).valid).toBe("unknown");
});

test("a copy of a built-in checker has no model, by which a stored history could be called valid without its code", () => {
  const builtIn = [linearizable("kv")];
  expect(builtIn.map(({ model }) => model)).toEqual(["kv"]);
  expect(builtIn.map((checker) => ({ ...checker, ...saying({ valid: true }) }).model)).toEqual([undefined]);
});
