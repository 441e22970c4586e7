// A `Candidate` is a part of a find that may be enough for its failure: some of its faults, and some of its workloads.
//
// A run of a candidate has the earlier trials once, and then the suspected trial in a loop:
//
//   recorded    | 1 | 2 | 3 | 4 | 5 | 6 ✗
//   candidate   | 2 | 6 | 6 | 6 | 6 | 6 | …        trial 2 once, and trial 6 in each *pass* of the loop
//
// Many passes in one living cluster save the time of a boot for each. With a single pass, each try has a fresh cluster,
// which some bugs need. This file turns a candidate and a number of passes into a plan file, and estimates its length.
import {
  beginsAtOnce,
  hasUpgrade,
  plannedMsOf,
  shortestGapMs,
  warmUpMs,
  type Trial,
  type WrittenSchedule,
} from "../../../nemesis/index.js";
import type { Plan } from "../../../run/index.js";
import type { InjectedFault } from "../injected-faults.js";
import type { Find } from "./find.js";
import { firstFaultAtMs, periodMsOf, prunedTrials, startMsOf } from "./prune.js";

export interface Candidate {
  /** The faults that are kept. Each has its index and the number of its trial in the recorded run. */
  readonly injected: readonly InjectedFault[];
  readonly workloads: readonly string[];
  /** The writes that the program of a model may draw. Absent unless a model of objects has seen the failure. */
  readonly modelWrites?: readonly string[];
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
export const recordedCandidateOf = ({ injected, plan, modelWrites = [], seenMs }: Find): Candidate => ({
  injected,
  workloads: plan.workload.name.split(","),
  ...(modelWrites.length > 0 && { modelWrites }),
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

/** The faults of each sequence. A background fault stands alone. */
export const sequencesOf = (injected: readonly InjectedFault[]): readonly (readonly InjectedFault[])[] => [
  ...Map.groupBy(injected, ({ fault, index }) =>
    fault.sequence === undefined ? index : `${fault.trial} ${fault.sequence}`,
  ).values(),
];

/**
 * Only the sequence that fits the window of the violation best, under the workload that has seen it. Null if the find has
 * no such window, or if no sequence lies in it.
 */
export function suspectedCandidateOf(find: Find): Candidate | null {
  const { narrowWindow: window, symptom } = find;
  if (window === undefined || find.hasFixedTimes) return null;

  const fits = ({ fault, startNs, endNs }: InjectedFault): boolean =>
    fault.background !== true && endNs >= window.likelyNs && startNs <= window.toNs;
  const injected = sequencesOf(find.injected).find((steps) => steps.some(fits));
  if (injected === undefined) return null;

  const recorded = recordedCandidateOf(find);
  const workloads = symptom.workload === null ? recorded.workloads : [symptom.workload];
  return { ...recorded, injected, workloads, keepsTimes: false };
}

/** Divides the faults into those that come once, and those of the loop. */
function splitAtLoop(injected: readonly InjectedFault[], loopsAll: boolean) {
  const lastTrial = trialsOf({ injected }).at(-1);
  const isLooped = (fault: InjectedFault): boolean => loopsAll || trialOf(fault) === lastTrial;
  return { earlier: injected.filter((fault) => !isLooped(fault)), looped: injected.filter(isLooped) };
}

/**
 * Whether the suspected faults can come again in the same cluster. A second upgrade has nothing to do, and damage or
 * lasting changes would add up to more than the system promises to survive. A cluster has only one first success.
 */
export function canLoop(find: Find, { injected, loopsAll }: Candidate): boolean {
  const faults = splitAtLoop(injected, loopsAll).looped.map(({ fault }) => fault);
  if (faults.length === 0 || find.hasFixedTimes || hasUpgrade(faults)) return false;
  return !faults.some((fault) => fault.kind === "damage-file" || "for_trials" in fault || "before_first" in fault);
}

/** The trials of a candidate: those that come once, and those of the loop. */
function plannedTrialsOf(find: Find, { injected, keepsTimes, loopsAll }: Candidate) {
  const all = prunedTrials(find, injected, keepsTimes || find.hasFixedTimes);
  const loopIndex = loopsAll ? 0 : -1;
  return { all, earlier: all.slice(0, loopIndex), looped: all.slice(loopIndex) };
}

/** The usual time from the end of a sequence until the system has served, and the next one can begin. */
const usualRecoveryMs = 1_500;
/** The load runs this long after the last fault. That can be short, because a run then also waits for the recovery. */
const tailMs = 3_000;

/** How long these faults took in the recorded run, with the recovery after each. A background takes only its lead. */
function recordedLengthMsOf(injected: readonly InjectedFault[]): number {
  const lengthsMs = sequencesOf(injected).map((steps) => {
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
  const { earlier, looped } = plannedTrialsOf(find, candidate);
  const [first] = looped;
  const last = looped.at(-1);
  if (first === undefined || last === undefined) return { beforeLoopMs: 0, passMs: shortestLoadMsOf(find, candidate) };
  if (first.at_ms !== undefined && last.at_ms !== undefined)
    return { beforeLoopMs: first.at_ms, passMs: Math.ceil(last.at_ms - first.at_ms) + periodMsOf(last, find.limits) };

  // The recovery after a trial takes place within the gap before the next.
  const gapsMs = (trials: readonly Trial[]): number =>
    trials.reduce((sum, { gap_ms: gapMs = 0 }) => sum + Math.max(0, gapMs - usualRecoveryMs), 0);
  const faults = splitAtLoop(candidate.injected, candidate.loopsAll);
  const earlierMs = warmUpMs + recordedLengthMsOf(faults.earlier) + gapsMs(earlier);
  return {
    beforeLoopMs: Math.max(first.sequences[0]?.not_before_ms ?? 0, earlierMs),
    passMs: recordedLengthMsOf(faults.looped) + gapsMs(looped),
  };
}

/**
 * The load that a candidate needs whatever its faults. With the recorded times, it lasts a little beyond the violation.
 */
function shortestLoadMsOf({ limits, seenMs, hasFixedTimes }: Find, { keepsTimes }: Candidate): number {
  if (hasFixedTimes) return limits.timeLimitMs;
  if (keepsTimes) return Math.min(limits.timeLimitMs, Math.ceil(seenMs) + tailMs);
  return firstFaultAtMs + Math.max(tailMs, shortestGapMs(limits));
}

/**
 * Back-to-back trials end their load by themselves. Its limit is this many times their estimate, so that it drops none.
 */
const limitPerEstimate = 2.5;

function timeLimitMsOf(find: Find, { candidate, passes }: Choice): number {
  const { all } = plannedTrialsOf(find, candidate);
  const shortestMs = shortestLoadMsOf(find, candidate);
  if (all.length === 0 || find.hasFixedTimes) return shortestMs;

  const { beforeLoopMs, passMs } = lengthsOf(find, candidate);
  const loadMs = all.some(beginsAtOnce)
    ? beforeLoopMs + limitPerEstimate * passes * passMs
    : Math.max(shortestMs, beforeLoopMs + passMs) + (passes - 1) * passMs;
  const plannedEndsMs = all.map(
    (trial) => (trial.at_ms ?? trial.sequences.at(-1)?.not_before_ms ?? 0) + plannedMsOf(trial),
  );
  return Math.ceil(Math.max(loadMs, ...plannedEndsMs));
}

/** The `nemesis` of the plan file. The suspected trials form a composition `loop`. */
function scheduleOf(find: Find, { candidate, passes }: Choice): WrittenSchedule {
  const { type, options } = find.plan.nemesis;
  const name = candidate.injected.length === 0 ? "none" : find.plan.nemesis.name;
  if (type === "overlapping") {
    // The faults that triggers have injected in the recorded run are in the list, so the triggers themselves are
    // removed.
    const numbers = trialsOf(candidate);
    const faults = candidate.injected.map((kept) => ({ ...kept.fault, trial: numbers.indexOf(trialOf(kept)) + 1 }));
    return { name, type, options: {}, faults };
  }

  const { all, earlier, looped } = plannedTrialsOf(find, candidate);
  if (!canLoop(find, candidate)) return { name, type, options, trials: all };

  const period = looped.some(({ at_ms: atMs }) => atMs !== undefined) && {
    every_ms: lengthsOf(find, candidate).passMs,
  };
  const loop = { composition: "loop", times: passes, ...period, faults: looped };
  return { name, type, options, trials: [...earlier, loop] };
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
  const { injected, modelWrites, ratePerS, thresholds } = candidate;
  const { requirements, requirements_not_asked: _waived, upgrade_to, ...rest } = find.plan;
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
    ...(modelWrites !== undefined && { model_writes: modelWrites.join() }),
    rate_per_s: ratePerS,
    time_limit_ms: timeLimitMsOf(find, choice),
    nemesis: scheduleOf(find, choice),
    requirements: Object.fromEntries(kept),
  };
}
