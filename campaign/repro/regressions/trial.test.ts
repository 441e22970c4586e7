// Tests with a fake clock which trials fit a budget, and when the machine counts as starved.
import { expect, test } from "vitest";
import { doubtOf, performTrials, type Outcome, type Trial, type TrialResult } from "./trial.js";

/** Trials that take `slowness` times as long as they need, on a clock that only they move. */
async function outcomes(
  trials: readonly Partial<Trial>[],
  budgetMs: number | null,
  slowness = 1,
): Promise<readonly TrialResult[]> {
  let nowMs = 0;
  const held: Outcome = { kind: "held", why: "" };
  return performTrials({
    trials: trials.map(({ needMs = 1_000, ...more }, place) => ({
      part: "regressions",
      name: String(place),
      title: "",
      file: null,
      needMs,
      perform: () => {
        nowMs += needMs * slowness;
        return Promise.resolve(held);
      },
      ...more,
    })),
    budgetMs,
    onResult: () => undefined,
    nowMs: () => nowMs,
  });
}

const kinds = (results: readonly TrialResult[]): readonly string[] => results.map(({ outcome }) => outcome.kind);

test("skips a trial that would exceed the budget, but runs a shorter one after it", async () => {
  const results = await outcomes([{}, { needMs: 9_000 }, {}], 6_000);
  expect(kinds(results)).toEqual(["held", "skipped", "held"]);
  expect(results[1]?.outcome).toMatchObject({ why: "it may need 13.5 s, and 5.0 s of the budget are left" });
  expect(results.map(doubtOf)).toEqual([0, 1, 0]);
});

test("reports starvation if an idle machine would have finished in time", async () => {
  const results = await outcomes([{}, {}, {}, {}], 8_000, 3);
  expect(kinds(results)).toEqual(["held", "held", "starved", "starved"]);
  expect(results[2]?.outcome).toMatchObject({
    why: expect.stringMatching(/3\.0 times as long as expected/) as unknown,
  });
});

test("without a budget all trials run, and each receives the remaining time", async () => {
  const left: number[] = [];
  const rest: Partial<Trial> = {
    needMs: 0,
    spare: true,
    perform: (leftMs) => {
      left.push(leftMs);
      return Promise.resolve({ kind: "held", why: "" });
    },
  };
  expect(kinds(await outcomes([{}, rest], null, 100))).toEqual(["held", "held"]);
  expect(kinds(await outcomes([{}, rest], 5_000))).toEqual(["held", "held"]);
  expect(left).toEqual([Infinity, 4_000]);
});

test("a trial that throws is a crash of Minos, and the others go on", async () => {
  const broken: Partial<Trial> = { perform: () => Promise.reject(new Error("no")) };
  expect(kinds(await outcomes([broken, {}], null))).toEqual(["crashed", "held"]);
});
