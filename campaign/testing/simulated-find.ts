// A system that exists only as a rule, for tests of the search for rare failures (`../repro/trials/`).
//
// Its find has eight trials, each a sequence of three steps. A trial takes 5 s and a fresh cluster 12 s more, but only in
// the runs' summaries, so a search of half an hour takes milliseconds. Each step carries its index in `for_ms`, by which
// the rule recognises it in any plan.
import { createRandom } from "../../common/index.js";
import { parseSchedule, stepsOf, trialsIn, type Step, type Trial } from "../../nemesis/index.js";
import { prepareRun } from "../../plan/index.js";
import { scheduleLimits } from "../../run/index.js";
import type { RunSummary } from "../batch/run-summary.js";
import type { CandidatePlan } from "../repro/trials/candidate.js";
import { plannedFaults, type Find } from "../repro/trials/find.js";
import type { RunPlans } from "../repro/trials/repeater.js";
import "../../system/extension.js";

/** Makes one run of a plan file. Resolves to null if the run was interrupted. */
export type RunPlan = (plan: CandidatePlan) => Promise<RunSummary | null>;

export const inSeries = (run: RunPlan): RunPlans =>
  async function* (runs) {
    for (const planned of runs) {
      const summary = await run(planned.plan);
      if (summary === null) return;
      yield [planned, summary];
    }
  };

const trialMs = 5_000;
const clusterMs = 12_000;
const warmUpMs = 3_000;
const firstLengthMs = 3_000;

const prepared = await prepareRun({ flags: { on: "local", nemesis: "none", seed: 1 }, file: null });
const limits = await scheduleLimits(prepared);

const recordedTrials = Array.from({ length: 8 }, (_, position): Trial => {
  const steps = [0, 1, 2].map((step): Step => ({
    kind: "pause",
    target: { by: "all" },
    start_ms: 100 * step,
    for_ms: firstLengthMs + 3 * position + step,
  }));
  return { family: "listed", sequences: [{ exact: true, steps }] };
});
const nemesis = { name: "explore", type: "trials", options: {}, trials: recordedTrials } as const;

const injected = plannedFaults({ nemesis }).map((planned) => {
  const startNs = (warmUpMs + Math.floor(planned.index / 3) * trialMs) * 1e6;
  return { ...planned, startNs, healNs: null, endNs: startNs + 3.5e9 };
});

export const simulatedFind: Find = {
  folder: "results/latest",
  plan: {
    ...prepared.plan,
    workload: { name: "register,set", options: {} },
    nemesis,
  },
  summary: "Violation: stale read.",
  signature: { classes: ["stale read"] },
  symptom: { class: "stale read", workload: "register" },
  injected,
  seenMs: 43_000,
  limits,
  sizesByWorkload: new Map([
    ["register", { concurrency: 6, keys: 2 }],
    ["set", { concurrency: 3, keys: 8 }],
  ]),
  hasFixedTimes: false,
  overheadMs: 10_000,
  build: "with the bug",
};

export interface Bug {
  /** The indexes of the steps that it needs. Those of the same trial as the last one must come together. */
  readonly needs: readonly number[];
  /** The chance that a trial fails if all that is needed has come. */
  rateIn(plan: CandidatePlan): number;
  /** Only the first such trial in a cluster can fail. */
  readonly needsFreshCluster?: boolean;
  /** What each trial does. Default: a pause and an election. */
  readonly effects?: readonly string[];
}

/** A step that the search has stretched or shortened has another length, and so counts as another step. */
const indexOf = (step: Step): number => step.for_ms - firstLengthMs;

/** Runs plans on a system with this bug. */
export function runsWith(bug: Bug, seed: number): RunPlan {
  const { needs, needsFreshCluster = false, effects = ["pause", "election"] } = bug;
  const random = createRandom(seed, "simulated find");
  const lastTrial = Math.floor(Math.max(...needs) / 3);
  const triggers = needs.filter((index) => Math.floor(index / 3) === lastTrial);

  return (plan) => {
    const hasWorkload = plan.workload.name.split(",").includes("register");
    const seenSteps = new Set<number>();
    const trials = [];
    let nowMs = warmUpMs;
    let chances = 0;

    for (const [position, trial] of trialsIn(parseSchedule(plan.nemesis, null)).entries()) {
      nowMs = Math.max(nowMs, trial.sequences[0]?.not_before_ms ?? 0);
      trials.push({ trial: position + 1, family: "listed", begin_ns: nowMs * 1e6, confirmed: true, effects });
      nowMs += trialMs;

      const indexes = stepsOf(trial).map(indexOf);
      for (const index of indexes) seenSteps.add(index);
      const hasAll = needs.every((index) => seenSteps.has(index)) && triggers.every((index) => indexes.includes(index));
      if (!hasAll || !hasWorkload) continue;

      chances += 1;
      if ((chances === 1 || !needsFreshCluster) && random.chance(bug.rateIn(plan)))
        return Promise.resolve(summaryOf(trials, nowMs, true));
    }
    return Promise.resolve(summaryOf(trials, nowMs, false));
  };
}

function summaryOf(
  trials: NonNullable<RunSummary["reached"]>["trials"],
  endMs: number,
  hasFailed: boolean,
): RunSummary {
  const violation = { class: "stale read", checker: "linearizability", fingerprint: "f", message: "It was stale." };
  return {
    exit_code: hasFailed ? 1 : 0,
    valid: !hasFailed,
    summary: hasFailed ? "Violation: stale read." : "Valid.",
    violations: hasFailed ? [{ ...violation, timeNs: (endMs - 1) * 1e6 }] : [],
    duration_ms: clusterMs - warmUpMs + endMs,
    reached: { trials, workloads: [], transitions: {} as never },
  };
}
