// Tests the matchers on valid, violating and undecidable histories, also negated.
import { expect, test } from "vitest";
import { summaryOfAnswer } from "../../campaign/batch/process.js";
import { type RunSummary } from "../../campaign/index.js";
import { quoted } from "../../run/index.js";
import { checkSet } from "../../extensions/objects/checkers/set.js";
import type { Checker, RecordedOperation } from "../../checker/index.js";
import { whyNotValid } from "./campaign.js";
import { quotedPattern } from "./attach.js";
import "./index.js";
import type { HistoryChecker } from "./index.js";

const put = { process: 0, function: "put", key: "x", input: 1, output: null, callNs: 1, returnNs: 2 };
const get = { process: 1, function: "get", key: "x", input: null, output: 1, callNs: 3, returnNs: 4 };
const stale: readonly RecordedOperation[] = [put, { ...get, output: null }];

const asSet: HistoryChecker = { name: "set", check: ({ operations }) => checkSet(operations, []) };

function messageOf(assertion: () => void): string {
  try {
    assertion();
  } catch (error) {
    return (error as Error).message;
  }
  return "no error";
}

test("a consistent history is linearizable, and its negation fails", () => {
  expect([put, get]).toBeLinearizable("cas-register");
  expect(messageOf(() => expect([put, get]).not.toBeLinearizable("cas-register"))).toBe(
    "expected the history not to be linearizable by cas-register: it is\n\nevery answer has its place in one order",
  );
});

test("a stale read fails with the sentence, the operations and the fingerprint", () => {
  expect(stale).not.toBeLinearizable("cas-register");
  const message = messageOf(() => expect(stale).toBeLinearizable("cas-register"));
  expect(message).toMatch(/^expected the history to be linearizable by cas-register: it is not\n\n[a-z ]+: get by/);
  expect(message).toContain("[0] put 1 by process 0 was answered");
  expect(message).toMatch(/^fingerprint \S+/m);
});

test.each([
  ["is empty", []],
  ["holds no answer", [{ ...put, output: undefined, returnNs: null, outcome: "info" }]],
  ["is malformed", [put, { ...get, process: 0, callNs: 1 }]],
] as const)("a history that %s fails the assertion and its negation", (_, history) => {
  const sure = messageOf(() => expect(history).toBeLinearizable("cas-register"));
  const negated = messageOf(() => expect(history).not.toBeLinearizable("cas-register"));
  expect(sure).toMatch(/the result is unknown\n\nunknown \((nothing-to-judge|malformed)\): /);
  expect(negated).toMatch(/the result is unknown/);
});

test("what a checker leaves unknown fails both ways", () => {
  const budget: HistoryChecker = {
    name: "slow",
    check: () => ({ valid: "unknown", violations: [], unknown: [{ code: "budget", message: "too slow" }] }),
  };
  expect(messageOf(() => expect([put]).toSatisfy(budget))).toMatch(/unknown \(budget\): too slow/);
  expect(messageOf(() => expect([put]).not.toSatisfy(budget))).toMatch(/unknown \(budget\): too slow/);
});

test("toSatisfy takes checkers, and predicates as vitest does", () => {
  const add = { ...put, function: "add", key: null, input: 7 };
  const read = { ...get, key: null, output: [7] };
  expect([add, read]).toSatisfy(asSet);
  expect([add, { ...read, output: [] }]).not.toSatisfy(asSet);
  expect(3).toSatisfy((value) => value > 2);
  expect(3).not.toSatisfy((value) => value > 3);
  expect(messageOf(() => expect(3).toSatisfy((value) => value > 3, "more than three"))).toContain("more than three");
  expect({ age: 3 }).toEqual({ age: expect.toSatisfy((age: number) => age === 3) });
});

test("toSatisfy takes the checker of a workload, with its short results", () => {
  const noNull: Checker = {
    name: "no null",
    check: ({ operations }) =>
      operations.at(-1)?.output === null
        ? { valid: false, violations: [{ class: "empty", message: "A read found nothing.", operations: [1] }] }
        : { valid: true },
  };
  expect([put, get]).toSatisfy(noNull);
  expect(messageOf(() => expect(stale).toSatisfy(noNull))).toContain("empty: A read found nothing.");
});

test("what would pass as a truthy object is refused: a checker as a function, a promise, a result without a verdict", () => {
  const asFunction = (() => ({ valid: false, violations: [], unknown: [] })) as unknown as () => boolean;
  expect(messageOf(() => expect([put]).toSatisfy(asFunction))).toMatch(/the function returned an object/);
  const later = { name: "later", check: () => Promise.resolve() } as unknown as HistoryChecker;
  expect(messageOf(() => expect([put]).toSatisfy(later))).toMatch(/the later checker returned a promise/);
});

test("a value that is not a history is an error", () => {
  for (const value of [7, null, "history", {}, [1]])
    expect(messageOf(() => expect(value).not.toBeLinearizable("cas-register"))).toMatch(/expected a history/);
});

test("a run counts only when its verdict is true and its exit code says so", () => {
  const of = (code: number | null, document: Partial<RunSummary> | null): readonly string[] | null =>
    whyNotValid(summaryOfAnswer({ code, document, stderrTail: "the end" }, 1));
  expect(of(0, { valid: true })).toBeNull();
  expect(of(255, { valid: true })?.[0]).toMatch(/crashed/);
  expect(of(null, null)).toEqual([expect.stringMatching(/^minos crashed: .*a signal/), "the end"]);
  expect(
    of(1, {
      valid: false,
      summary: "gone",
      violations: [{ class: "lost write", checker: "", fingerprint: "", message: "" }],
    }),
  ).toEqual(["violation: lost write", "gone"]);
  expect(of(2, { valid: "unknown", summary: "weak", unknown: [{ code: "weak", message: "few reads" }] })).toEqual([
    "unknown: weak",
    "  weak: few reads",
  ]);
});

test("the repeat command is escaped for the shell and for vitest's patterns", () => {
  expect(quoted("results/a b's")).toBe(`'results/a b'\\''s'`);
  expect(quotedPattern("a (b) $c")).toBe(String.raw`'a \(b\) \$c'`);
});

test("toBeLinearizable does not pass on a weaker proof", () => {
  const add = (amount: number) => ({ process: amount, function: "add", input: amount, callNs: 0, returnNs: null });
  const history = [add(2), add(5), { process: 0, function: "get", input: null, output: 3, callNs: 1, returnNs: 2 }];
  expect(() => expect(history).toBeLinearizable("counter", { budget: { configurations: 1 } })).toThrow(/only proved/);
});

test("a violation that a time to live may explain fails both ways, as it is unknown to `check`", () => {
  const expiring = [{ ...put, ttl: 1 }, ...stale.slice(1)];
  expect(messageOf(() => expect(expiring).not.toBeLinearizable("cas-register"))).toMatch(/unknown.*the field "ttl"/s);
});
