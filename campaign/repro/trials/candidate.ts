// A *candidate* is a part of a find that may be enough for its failure: some of its faults, and some of its workloads.
//
// A run of a candidate has the earlier trials once, and then the suspected trial in a loop:
//
//   recorded    | 1 | 2 | 3 | 4 | 5 | 6 ✗
//   candidate   | 2 | 6 | 6 | 6 | 6 | 6 | …        trial 2 once, and trial 6 in each *pass* of the loop
//
// Many passes in one living cluster save the time of a boot for each. With a single pass, each try has a fresh cluster,
// which some bugs need. This file turns a candidate and a number of passes into a plan file, and estimates its length.
import { groupBy } from "../../../checker/index.js";
import {
  confirmationMs,
  endOf,
  hasUpgrade,
  isStep,
  shortestGapMs,
  timingOf,
  type Fault,
} from "../../../nemesis/index.js";
import type { Plan } from "../../../run/index.js";
import type { InjectedFault } from "../injected-faults.js";
import type { Find } from "./find.js";
import { asRecorded, compacted, startMsOf, type TimedFaults } from "./timing.js";

export interface Candidate {
  /** The faults that are kept. Each has its index and the number of its trial in the recorded run. */
  readonly injected: readonly InjectedFault[];
  readonly workloads: readonly string[];
  /** Whether the faults keep their recorded times, so that as much data is written before them. */
  readonly keepsTimes: boolean;
  /** Whether the loop has all trials, and not only the last. Together they then count as one trial. */
  readonly loopsAll: boolean;
  readonly ratePerS: Plan["rate_per_s"];
  readonly thresholds: string | null;
}

/** A candidate, and how often its loop is passed in one cluster. */
export interface Choice {
  readonly candidate: Candidate;
  readonly passes: number;
}

/** The whole find. If its violation has no time, any trial may have caused it, so all of them are looped. */
export const recordedCandidateOf = ({ injected, plan, seenMs }: Find): Candidate => ({
  injected,
  workloads: plan.workload.name.split(","),
  keepsTimes: true,
  loopsAll: seenMs === Infinity,
  ratePerS: plan.rate_per_s,
  thresholds: plan.thresholds ?? null,
});

export const trialOf = ({ fault }: InjectedFault): number => fault.trial ?? 1;

/** The numbers that a candidate's trials had in the recorded run, in their order. */
export const trialsOf = ({ injected }: Pick<Candidate, "injected">): readonly number[] => [
  ...new Set(injected.map(trialOf)),
];

/** Splits faults into *disturbances*, each of which is a single fault or all steps of one sequence. */
export const disturbancesOf = (injected: readonly InjectedFault[]): readonly (readonly InjectedFault[])[] => [
  ...groupBy(injected, ({ fault, index }) => (isStep(fault) ? fault.series : index)).values(),
];

/** Divides the faults into those that come once, and those of the loop. */
function splitAtLoop(injected: readonly InjectedFault[], loopsAll: boolean) {
  const lastTrial = trialsOf({ injected }).at(-1);
  const isLooped = (fault: InjectedFault): boolean => loopsAll || trialOf(fault) === lastTrial;
  return { earlier: injected.filter((fault) => !isLooped(fault)), looped: injected.filter(isLooped) };
}

/**
 * Whether the suspected faults can come again in the same cluster. A second upgrade has nothing to do, and damage or
 * lasting changes would add up to more than the system promises to survive.
 */
export function canLoop(find: Find, { injected, loopsAll }: Candidate): boolean {
  const faults = splitAtLoop(injected, loopsAll).looped.map(({ fault }) => fault);
  if (faults.length === 0 || find.hasFixedTimes || hasUpgrade(faults)) return false;
  return !faults.some((fault) => fault.kind === "damage-file" || "for_trials" in fault);
}

const isPaced = ({ plan }: Find): boolean => timingOf(plan.nemesis) === "paced";

function timedFaultsOf(find: Find, { injected, keepsTimes }: Candidate): TimedFaults {
  const { limits, plan, seenMs, hasFixedTimes } = find;
  if (hasFixedTimes) return asRecorded(limits, Infinity)(injected);
  return (keepsTimes ? asRecorded(limits, seenMs) : compacted(limits, timingOf(plan.nemesis)))(injected);
}

/** The usual time from the end of a paced fault until the system has served, and the next fault can begin. */
const usualRecoveryMs = 1_500;
/** A paced load runs this long before its first fault. */
const pacedWarmUpMs = 3_000;

/** How long paced faults took in the recorded run, with the recovery after each. A background takes only its lead. */
function pacedLengthMsOf(injected: readonly InjectedFault[]): number {
  const lengthsMs = disturbancesOf(injected).map((steps) => {
    const [first] = steps;
    if (first === undefined || first.fault.background === true) return first?.fault.for_ms ?? 0;

    const endMs = Math.max(...steps.map(({ endNs }) => endNs / 1e6));
    return (first.fault.quiet_before_ms ?? 0) + endMs - startMsOf(first) + usualRecoveryMs;
  });
  return Math.ceil(lengthsMs.reduce((sum, ms) => sum + ms, 0));
}

/** The estimated length of a candidate's load: `beforeLoopMs`, and `passMs` for each pass. */
export interface Lengths {
  readonly beforeLoopMs: number;
  readonly passMs: number;
}

export function lengthsOf(find: Find, candidate: Candidate): Lengths {
  const { injected, loadMs } = timedFaultsOf(find, candidate);
  const { earlier, looped } = splitAtLoop(injected, candidate.loopsAll);
  const firstMs = looped[0]?.fault.at_ms;
  if (firstMs === undefined) return { beforeLoopMs: 0, passMs: loadMs };

  if (isPaced(find))
    return {
      beforeLoopMs: Math.max(firstMs, pacedWarmUpMs + pacedLengthMsOf(earlier)),
      passMs: pacedLengthMsOf(looped),
    };

  const { limits } = find;
  const endMs = Math.max(...looped.map(({ fault }) => endOf(fault, limits.kinds)));
  return { beforeLoopMs: firstMs, passMs: Math.ceil(endMs - firstMs + shortestGapMs(limits) + confirmationMs) };
}

/** A paced load ends by itself after its last fault. Its limit is this many times its estimate, so that it drops none. */
const limitPerEstimate = 2.5;

function timeLimitMsOf(find: Find, { candidate, passes }: Choice): number {
  const { injected, loadMs } = timedFaultsOf(find, candidate);
  const { beforeLoopMs, passMs } = lengthsOf(find, candidate);
  if (!isPaced(find) || injected.length === 0) return loadMs + (passes - 1) * passMs;

  const plannedEndsMs = injected.map(({ fault }) => endOf(fault, find.limits.kinds));
  return Math.ceil(Math.max(beforeLoopMs + limitPerEstimate * passes * passMs, ...plannedEndsMs));
}

/** The faults of the plan file. Its trials are numbered from 1, and the suspected ones form a composition `loop`. */
function faultsOfPlan(find: Find, { candidate, passes }: Choice) {
  const trials = trialsOf(candidate);
  const renumbered = (injected: InjectedFault): Fault => {
    // A run that is short of time may skip its `droppable` faults. The failure may need any fault of the candidate.
    const { droppable: _droppable, ...fault } = injected.fault;
    return { ...fault, trial: trials.indexOf(trialOf(injected)) + 1 };
  };

  const { injected } = timedFaultsOf(find, candidate);
  if (!canLoop(find, candidate)) return injected.map(renumbered);

  const { earlier, looped } = splitAtLoop(injected, candidate.loopsAll);
  const period = isPaced(find) ? {} : { every_ms: lengthsOf(find, candidate).passMs };
  return [
    ...earlier.map(renumbered),
    { composition: "loop", times: passes, ...period, faults: looped.map(renumbered) },
  ];
}

/** The workloads that are kept, each with its options, clients and keys. They share the whole rate of the run. */
function loadOf(
  { plan, sizesByWorkload }: Find,
  { workloads }: Candidate,
): Pick<Plan, "workload" | "concurrency" | "keys"> {
  const name = workloads.join(",");
  if (name === plan.workload.name) return { workload: plan.workload, concurrency: plan.concurrency, keys: plan.keys };

  // A plan with several workloads has the options of each under its name.
  const ownOptions = Object.entries(plan.workload.options).filter(([workload]) => workloads.includes(workload));
  const options = workloads.length === 1 ? (ownOptions[0]?.[1] ?? {}) : Object.fromEntries(ownOptions);

  const sizes = workloads.flatMap((workload) => sizesByWorkload.get(workload) ?? []);
  const concurrency = sizes.reduce((sum, size) => sum + size.concurrency, 0);
  // Beside others, a workload may have had fewer keys than the plan names. By itself it would take them all.
  const keys = Math.max(...sizes.map((size) => size.keys));
  return { workload: { name, options: options as Plan["workload"]["options"] }, concurrency, keys };
}

export type CandidatePlan = ReturnType<typeof planFileFor>;

/**
 * The content of a candidate's plan file. Of the test-strength requirements, it keeps the upper limits, and the
 * minimums that were turned off with 0, except `confirmed_faults`. The other minimums would be too high for a shorter
 * run, so they are left out, and `minos run` computes them anew.
 */
export function planFileFor(find: Find, choice: Choice) {
  const { candidate } = choice;
  const { injected, ratePerS, thresholds } = candidate;
  const { requirements, requirements_not_asked: _waived, nemesis, upgrade_to, ...rest } = find.plan;
  const kept = Object.entries(requirements).filter(
    ([name, value]) => name.startsWith("max_") || (value === 0 && name !== "confirmed_faults"),
  );

  return {
    ...rest,
    ...(hasUpgrade(injected.map(({ fault }) => fault)) ? { upgrade_to } : {}),
    // Nobody is there to inspect frozen nodes.
    ...(rest.on_violation === "freeze" ? { on_violation: "end" as const } : {}),
    ...(thresholds === null ? {} : { thresholds }),
    ...loadOf(find, candidate),
    rate_per_s: ratePerS,
    time_limit_ms: timeLimitMsOf(find, choice),
    nemesis: {
      ...nemesis,
      name: injected.length === 0 ? "none" : nemesis.name,
      // Only an "overlapping" schedule can have triggers, which inject faults when a node sends or receives some
      // message. The faults that they injected in the recorded run are in the list below, so the triggers are removed.
      ...(timingOf(nemesis) === "overlapping" ? { options: { triggers: [] } } : {}),
      faults: faultsOfPlan(find, choice),
    },
    requirements: Object.fromEntries(kept),
  };
}
