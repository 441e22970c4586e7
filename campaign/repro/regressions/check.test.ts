// Tests with a fake clock which checks fit a budget, and when the machine counts as starved.
import { expect, test } from "vitest";
import { unknownShareOf, performChecks, type Outcome, type Check, type CheckResult } from "./check.js";

/** Checks that take `slowness` times as long as they need, on a clock that only they move. */
async function outcomes(
  checks: readonly Partial<Check>[],
  budgetMs: number | null,
  slowness = 1,
): Promise<readonly CheckResult[]> {
  let nowMs = 0;
  const passed: Outcome = { kind: "passed", why: "" };
  return performChecks({
    checks: checks.map(({ needMs = 1_000, ...more }, place) => ({
      part: "regressions",
      name: String(place),
      title: "",
      file: null,
      needMs,
      perform: () => {
        nowMs += needMs * slowness;
        return Promise.resolve(passed);
      },
      ...more,
    })),
    budgetMs,
    onResult: () => undefined,
    nowMs: () => nowMs,
  });
}

const kinds = (results: readonly CheckResult[]): readonly string[] => results.map(({ outcome }) => outcome.kind);

test("skips a check that would exceed the budget, but runs a shorter one after it", async () => {
  const results = await outcomes([{}, { needMs: 9_000 }, {}], 6_000);
  expect(kinds(results)).toEqual(["passed", "skipped", "passed"]);
  expect(results[1]?.outcome).toMatchObject({ why: "it may need 13.5 s, and 5.0 s of the budget are left" });
  expect(results.map(unknownShareOf)).toEqual([0, 1, 0]);
});

test("reports starvation if an idle machine would have finished in time", async () => {
  const results = await outcomes([{}, {}, {}, {}], 8_000, 3);
  expect(kinds(results)).toEqual(["passed", "passed", "starved", "starved"]);
  expect(results[2]?.outcome).toMatchObject({
    why: expect.stringMatching(/3\.0 times as long as expected/) as unknown,
  });
});

test("without a budget all checks run, and each receives the remaining time", async () => {
  const left: number[] = [];
  const rest: Partial<Check> = {
    needMs: 0,
    isOptional: true,
    perform: (leftMs) => {
      left.push(leftMs);
      return Promise.resolve({ kind: "passed", why: "" });
    },
  };
  expect(kinds(await outcomes([{}, rest], null, 100))).toEqual(["passed", "passed"]);
  expect(kinds(await outcomes([{}, rest], 5_000))).toEqual(["passed", "passed"]);
  expect(left).toEqual([Infinity, 4_000]);
});

test("a check that throws is a crash of Minos, and the others go on", async () => {
  const broken: Partial<Check> = { perform: () => Promise.reject(new Error("no")) };
  expect(kinds(await outcomes([broken, {}], null))).toEqual(["crashed", "passed"]);
});
