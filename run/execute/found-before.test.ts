// A run of a hunt goes on after a violation that the hunt has found before. The system is a simulated one, whose deposed leader
// first gives stale answers, and then loses the writes that it has accepted.
import { expect, test } from "vitest";
import { lateSystem } from "../../campaign/testing/late-systems.js";
import { huntPlan } from "../../extensions/simulation/hunt/hunt-plan.js";
import { deterministicOf } from "../../extensions/simulation/index.js";
import { simulate } from "../../extensions/simulation/run/simulate.js";
import { storedTest } from "../../plan/index.js";
import { listedSchedule } from "../../test/testing/schedules.js";
import { verdictOf } from "../judge/verdict.js";

async function runAfterFinding(foundBefore: readonly string[]) {
  const system = lateSystem({ stepsDownAfterMs: 5_000 }, 10_000);
  const deterministic = await deterministicOf(system);
  const drawn = huntPlan(1, { system, deterministic, timeLimitMs: 4_000, ratePerS: 100 });
  const pause = { kind: "pause", target: { by: "name", nodes: ["n1"] }, at_ms: 1_500, for_ms: 1_500 } as const;
  const size = { nodes: 3, replication: 3, concurrency: 9, keys: 3 };
  const prepared = storedTest({ ...drawn, ...size, nemesis: listedSchedule([pause]) }, system);

  const input = { ...prepared, deterministic, invariants: false, partOfHunt: { foundBefore } };
  const record = await simulate(input);
  return { record, verdict: verdictOf(record, prepared, record.history, { corruptions: { count: 0 } }) };
}

test("a run goes on after a violation that was found before, which stays a violation, and ranks below a new one", async () => {
  const first = await runAfterFinding([]);
  const fingerprint = first.verdict.violations[0]?.fingerprint ?? "";

  const later = await runAfterFinding([first.record.seenLive?.fingerprint ?? "", fingerprint]);

  expect(later.verdict.counts.operations).toBeGreaterThan(first.verdict.counts.operations);
  expect(later.verdict.valid).toBe(false);
  expect(later.verdict.violations[0]?.wasFoundBefore).toBeUndefined();
  expect(later.verdict.violations.at(-1)).toMatchObject({ fingerprint, wasFoundBefore: true });
});
