// Tests the search and its counts against a runner that follows a rule.
import { expect, test, vi } from "vitest";
import type { RunSummary } from "../../batch/run-summary.js";
import type { InjectedFault } from "../injected-faults.js";
import type { Candidate } from "./candidate.js";
import { signatureOf } from "../signature.js";
import { searchFaults, type SearchOptions } from "./search.js";

const violation = (name: string) => ({ class: name, checker: "", fingerprint: name, message: "" });
const valid: RunSummary = { exit_code: 0, duration_ms: 1, summary: "", valid: true };
const unknown: RunSummary = { ...valid, exit_code: 2, valid: "unknown" };
const broken = (name: string): RunSummary => ({ ...valid, exit_code: 1, valid: false, violations: [violation(name)] });
const lost = broken("lost write");
const indexesOf = ({ injected }: Candidate) => injected.map(({ index }) => index);
const hundred = Array.from({ length: 100 }, (_, index) => ({ index, fault: {} }) as InjectedFault);

type Rule = (has: (...indexes: number[]) => boolean, number: number, candidate: Candidate) => RunSummary;

async function search(rule: Rule, more: Partial<SearchOptions> = {}) {
  let number = 0;
  let written: readonly number[] = [];
  const result = await searchFaults({
    injected: hundred,
    signature: signatureOf([violation("lost write")]),
    compacted: (injected) => ({ injected, loadMs: 5 }),
    asRecorded: (injected) => ({ injected, loadMs: 60 }),
    run: (one) => Promise.resolve(rule((...all) => all.every((at) => indexesOf(one).includes(at)), ++number, one)),
    onBest: (best) => {
      written = indexesOf(best);
    },
    onRun: () => undefined,
    budgetMs: Infinity,
    maxRuns: 1000,
    repeats: 10,
    signal: new AbortController().signal,
    ...more,
  });
  return { ...result, written, needed: result.needs.map(({ needed }) => needed) };
}

test("the last fault is found in four runs, and the counts use none of these", async () => {
  const result = await search((has) => (has(99) ? lost : valid));
  expect(result).toMatchObject({
    end: "finished",
    written: [99],
    needed: [true],
    withAll: { reproduced: 10, clean: 0 },
  });
  expect(result.needs[0]?.without.clean).toBe(4);
  expect(result.runs).toHaveLength(4 + 10 + 4);
});

test("two distant faults that fail in every other run are found, and need more clean runs", async () => {
  const result = await search((has, number) => (has(20, 90) && number % 2 === 0 ? lost : valid));
  expect(result).toMatchObject({ written: [20, 90], needed: [true, true], withAll: { reproduced: 5, clean: 5 } });
  expect(result.needs.map(({ without }) => without.clean)).toEqual([18, 18]);
});

test("a series is tried as a whole, and then taken apart", async () => {
  const injected = hundred.map((one) => (one.index < 96 ? one : { ...one, fault: { ...one.fault, series: "s" } }));
  const { runs, written } = await search((has) => (has(96, 98) ? lost : valid), { injected });
  expect(runs[0]?.candidate.injected).toHaveLength(4);
  expect(written).toEqual([96, 98]);
});

test.each([[hundred], [[]]])("a failure that needs no fault gets a plan without any (%#)", async (injected) => {
  expect(await search(() => lost, { injected })).toMatchObject({ written: [], withAll: { reproduced: 10 } });
});

test.each([unknown, broken("crash")])("runs with exit code $exit_code and no loss prove nothing", async (other) => {
  expect(await search((has) => (has(99) ? lost : other))).toMatchObject({ written: [99], needed: ["unknown"] });
});

test("a fault that the search kept by chance goes during the counts", async () => {
  const result = await search((has, number) => (has(99) || number > 4 ? lost : valid));
  expect(result).toMatchObject({ written: [], withAll: { reproduced: 10 } });
});

test("a fault that only makes the failure likely stays, but is not called needed", async () => {
  const result = await search((has, number) => (has(99) || number === 16 ? lost : valid));
  expect(result).toMatchObject({ written: [99], needs: [{ needed: false, without: { reproduced: 1, clean: 9 } }] });
});

test("a failure that needs a long load keeps the recorded times", async () => {
  const result = await search((has, _, { loadMs }) => (has(99) && loadMs === 60 ? lost : valid));
  expect(result).toMatchObject({ written: [99], best: { loadMs: 60 } });
});

test("a failure that never shows again drops no fault", async () => {
  const result = await search(() => valid);
  expect(result).toMatchObject({ end: "finished", isReproduced: false, best: { injected: hundred } });
  expect(result.needed).not.toContain(true);
});

test.each([{ maxRuns: 40 }, { budgetMs: 40_000 }])("the budget %o holds, with room for counts", async (budget) => {
  const result = await search((has) => {
    vi.advanceTimersByTime(1000);
    return has(20, 90) ? lost : valid;
  }, budget);
  expect(result).toMatchObject({ end: "budget", withAll: { reproduced: 10 }, runs: { length: 40 } });
});

test("Ctrl-C leaves the best plan so far, and the interrupted run does not count", async () => {
  const stop = new AbortController();
  const rule: Rule = (has, number) => {
    if (number === 7) stop.abort();
    return has(97) ? lost : valid;
  };
  const result = await search(rule, { signal: stop.signal });
  expect(result).toMatchObject({ end: "interrupted", written: [97, 98, 99], runs: { length: 6 } });
});
