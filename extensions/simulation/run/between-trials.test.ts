// What the checks between trials have found, or have had to leave out, reaches the verdict of a whole run.
import { expect, onTestFinished, test } from "vitest";
import { runnerEvents } from "../../../history/index.js";
import { planFileOf, prepareRun } from "../../../plan/index.js";
import { simulateAndJudge } from "./simulate-and-judge.js";
import { trialsOfList } from "../../../nemesis/index.js";
import type { OptionValues } from "../../../run/index.js";
import { addExtensions } from "../../../common/index.js";
import type { Extension } from "../../../library/extension.js";
import "../../../system/extension.js";

/** Kills all nodes from 1 s to 1.5 s, and pauses one of them at this time. */
async function runWithPauseAt(atMs: number) {
  const faults = trialsOfList([
    { kind: "kill", target: { by: "all" }, at_ms: 1_000, for_ms: 500 },
    { kind: "pause", target: { by: "name", nodes: ["n1"] }, at_ms: atMs, for_ms: 500 },
  ]);
  const flags = { on: "simulation", seed: 1, nodes: 3, keys: 2, rate_per_s: 50, time_limit_ms: 9_000 };
  const { plan, system } = await prepareRun({ flags, file: planFileOf({ faults }, "plan.json") });

  const { run, verdict } = await simulateAndJudge(plan, system);
  return { run, verdict, skipped: verdict.notTested?.find(({ id }) => id === "checks-between-trials") };
}

test("checks that a fixed time cuts short are listed as not tested, and the run stays valid", async () => {
  const { verdict, skipped } = await runWithPauseAt(1_510);

  expect(verdict.valid).toBe(true);
  expect(skipped?.message).toContain(
    `After 1 of 2 trials, Minos did not wait for all replicas to catch up, because the fixed time`,
  );
  expect(skipped?.message).toContain("did not wait until the system had served");
  expect(skipped?.advice).toContain("leave more time between the faults");
});

test("no check is left out if the fixed times leave enough room", async () => {
  const { verdict, skipped } = await runWithPauseAt(6_000);

  expect([verdict.valid, skipped]).toEqual([true, undefined]);
});

test("a violation that a check returns is in the verdict with its trial, and no further fault begins", async () => {
  const violation = { class: "unavailable", message: "n1 has run out of files." } as const;
  const check = { name: "open-files", task: "count the open files", afterTrial: async () => ({ violation }) };
  const install = (extension: Extension): void => addExtensions([extension]);
  install({ name: "open-files", observe: () => ({ betweenTrials: () => check }) });
  onTestFinished(() => install({ name: "open-files", observe: () => null }));

  const { run, verdict } = await runWithPauseAt(6_000);

  expect(verdict).toMatchObject({ valid: false, violations: [{ ...violation, trial: { trial: 1 } }] });
  expect(run.events).not.toContainEqual(expect.objectContaining({ kind: "pause", stage: "requested" }));
});

async function simulate(flags: OptionValues, faults?: readonly object[]) {
  const file = faults === undefined ? null : planFileOf({ faults }, "plan.json");
  const size = { on: "simulation", seed: 1, nodes: 3, keys: 1, rate_per_s: 20 };
  const { plan, system } = await prepareRun({ flags: { ...size, ...flags }, file });
  return simulateAndJudge(plan, system);
}

test.each([
  ["with fixed times", {}],
  ["that are paced", { paced: true }],
])("two distant faults of one series %s are checked as two trials, and hit the same node", async (_, timing) => {
  const kill = { kind: "kill", target: { by: "leader", group: 0 }, for_ms: 1_500, series: "kills", ...timing };

  const { run } = await simulate(
    { time_limit_ms: 10_000 },
    [1_000, 7_000].map((atMs) => ({ ...kill, at_ms: atMs })),
  );

  expect(runnerEvents(run.events, "trial-end")).toHaveLength(2);
  expect(new Set(run.events.flatMap((event) => (event.type === "fault" ? event.targets : []))).size).toBe(1);
});

test("a named family that the time limit has left out is listed as not tested", async () => {
  const { verdict } = await simulate({ nemesis: "kill,pause,partition,restarts", time_limit_ms: 6_000 });

  expect(verdict.notTested?.[0]).toMatchObject({ id: "untried-families", advice: "--nemesis restarts" });
});

test("a load that hardly ever writes does not make a healthy system look stalled", async () => {
  const { run } = await simulate({ seed: 3, time_limit_ms: 120_000, rate_per_s: 0.2 });

  expect(runnerEvents(run.events, "not-settled")).toEqual([]);
});

test("trials whose fixed times overlap are refused, because one would only wait for the other", async () => {
  const sequences = [{ steps: [{ kind: "kill", target: { by: "all" }, for_ms: 5_000 }] }];
  const trials = [1_000, 2_000].map((atMs) => ({ family: "kills", at_ms: atMs, sequences }));

  await expect(simulate({}, trials)).rejects.toThrow("trials[1]: begins at 2000 ms, before the previous trial ends");
});
