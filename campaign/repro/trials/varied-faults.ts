// Varies the faults of a failure whose trials have all become clean, in case the bug has only moved out of their reach.
//
// A fault may take effect just as before, and yet miss its bug:
//
//   what has changed                               what Minos tries
//   a new call comes first at the crash point      each other call at that point
//   the request that was broken is reworded        each kind of request on its link
//   a call that has failed is now tried again      the same error, also for the retries
//   the system tries more often before it gives up  the same faults, but much longer
//
// The recorded faults have given the confidence that a regression states. A varied fault gets fewer trials: as many as
// would show the bug at its measured rate, and not at the lower bound of that rate.
import { isReadPoint } from "../../../cluster/index.js";
import { formatDuration, plural } from "../../../common/index.js";
import { longOutageMs, type JsonValue } from "../../../history/index.js";
import {
  builtInKinds,
  maxNamedRequests,
  movesClocks,
  plannedMsOf,
  type Step,
  type Trial,
} from "../../../nemesis/index.js";
import { planFileOf } from "../../../plan/index.js";
import { biteAtPoint, biteAtRequest, biteAtRoute, isBiteAtRequest } from "../../../run/index.js";
import { lookAtRoute, noRequirements, routesAmong } from "../../../run/index.js";
import { cleanRunsNeeded } from "../../batch/rates.js";
import { listOf, loopedTrialsOf, type LoopedTrials } from "./loop.js";
import {
  countTrials,
  excusesIn,
  factorForExcuses,
  fixedConfidence,
  maxExcusedRuns,
  type Measurement,
  type TrialCounts,
} from "./measurement.js";
import { tryNearCalls, tryReadsOfStart, type TryCall } from "./other-calls.js";
import type { Outcome } from "./outcome.js";

/** The content of a plan file. */
export type PlanFields = Readonly<Record<string, unknown>>;

export interface VariedPlan {
  /** Says what has changed, as in `call 2 at "read log"`. */
  readonly name: string;
  readonly plan: PlanFields;
  /** The list of trials in that plan. */
  readonly trials: readonly JsonValue[];
}

export interface VariedOutcome extends Outcome {
  /** The known bug that has ended the run, if any. The varied fault then shows nothing about any other bug. */
  readonly knownBug?: string;
}

export interface VariedFaultsInput<Run extends VariedOutcome> {
  readonly plan: PlanFields;
  /** How often the plan has failed with the bug, and what its trials did then. */
  readonly withBug: Measurement;
  /** The runs of the unchanged plan, which had enough clean trials. */
  readonly cleanRuns: readonly Outcome[];
  /** How long the longest fault lasts in the run with longer faults. With 0, there is no such run. Default: `longerFaultMsOf`. */
  readonly longerFaultMs?: number | undefined;
  /** How many of the other reads of a start are enough. Default: all must be tried. */
  readonly maxOtherReads?: number | undefined;
  /** The known bugs that may keep a varied fault from being tested. Default: none may. */
  readonly mayBeHiddenBy?: readonly string[] | undefined;
  /** Makes one run. Resolves to null if it was interrupted. */
  readonly run: (varied: VariedPlan) => Promise<Run | null>;
}

interface Repeating<Run extends VariedOutcome> extends VariedFaultsInput<Run> {
  /** Is told that a varied plan is given up, because its runs keep meeting this known bug. */
  readonly onKnownBug: (varied: VariedPlan, knownBug: string) => void;
}

export type VariedFaultsResult<Run> =
  /** `remarks` say what was tried, and are empty if there was nothing to vary. */
  | { readonly end: "clean"; readonly remarks: readonly string[] }
  /** The runs of this varied plan were not clean. `last` is the last of them, or null after an interruption. */
  | { readonly end: "stopped"; readonly name: string; readonly last: Run | null }
  | { readonly end: "ineffective"; readonly why: string };

/** Each read takes a run of its own. So a start with more reads keeps its regression from passing, until the user sets a limit. */
const affordableReads = 200;
/** A lasting error fails this many retries, which a program makes only if it never gives up. */
const failedRetries = 10_000;
/** A varied plan is given up after this many runs that do not count. */
const maxIdleRuns = 3;
/** Longer faults last `factor` times as long, within these limits for one fault and for all together. */
const lengthening = { factor: 10, minFactor: 2, minMs: longOutageMs, maxMs: 120_000, maxTotalMs: 300_000 };

/** Makes the runs of all varied faults, and stops at the first that is not clean. */
export async function tryVariedFaults<Run extends VariedOutcome>(
  input: VariedFaultsInput<Run>,
): Promise<VariedFaultsResult<Run>> {
  const trials = variableTrialsOf(input.plan);
  if (trials === null) return { end: "clean", remarks: [] };

  const remarks: string[] = [];
  let ineffective: VariedFaultsResult<Run> | null = null;
  const onKnownBug = ({ name }: VariedPlan, knownBug: string): void => {
    const untested = `not tested with ${name}, because of the known bug ${knownBug}`;
    const advice = `fix that bug, or accept the gap with "may_be_hidden_by": ${JSON.stringify([knownBug])} in regression.json`;
    if (input.mayBeHiddenBy?.includes(knownBug) === true) remarks.push(untested);
    else ineffective ??= { end: "ineffective", why: `the fix was ${untested}; ${advice}` };
  };

  const repeating = { ...input, onKnownBug };
  for (const tryWay of [tryOtherCalls, tryLastingErrors, tryOtherRequests, tryLongerFaults]) {
    const result = await tryWay(trials, repeating);
    if (result.end === "stopped") return result;

    // The further ways may still find the bug, which tells more than that one way is ineffective.
    if (result.end === "ineffective") ineffective ??= result;
    else remarks.push(...result.remarks);
  }
  return ineffective ?? { end: "clean", remarks };
}

/** Null for a plan without faults, and for an overlapping schedule, whose faults depend on each other's times. */
function variableTrialsOf(plan: PlanFields): LoopedTrials | null {
  const { faults, isOverlapping = false } = planFileOf(plan, "plan.json");
  return faults === null || isOverlapping ? null : loopedTrialsOf(faults);
}

const stepsIn = (trials: readonly Trial[]): readonly Step[] =>
  trials.flatMap(({ sequences }) => sequences.flatMap(({ steps }) => steps));

const allStepsOf = ({ earlier, loop, later }: LoopedTrials): readonly Step[] =>
  stepsIn([...earlier, ...(loop?.faults ?? []), ...later]);

function withSteps(trial: Trial, change: (step: Step) => Step): Trial {
  return {
    ...trial,
    sequences: trial.sequences.map((sequence) => ({ ...sequence, steps: sequence.steps.map(change) })),
  };
}

function withAllSteps({ earlier, loop, later }: LoopedTrials, change: (step: Step) => Step): LoopedTrials {
  const changed = (trials: readonly Trial[]) => trials.map((trial) => withSteps(trial, change));
  return { earlier: changed(earlier), loop: loop && { ...loop, faults: changed(loop.faults) }, later: changed(later) };
}

function variedPlanOf(name: string, plan: PlanFields, looped: LoopedTrials): VariedPlan {
  const trials = listOf(looped);
  return { name, plan: { ...plan, faults: trials }, trials };
}

/** The trials and the clusters in which a failure with this rate nearly always shows. */
function trialsForVariedFault({ failures, trials, clusters }: Measurement): TrialCounts {
  const neededAt = (rate: number): number => Math.max(1, cleanRunsNeeded(rate, 1 - fixedConfidence));
  return { trials: neededAt(failures / trials), clusters: neededAt(failures / clusters) };
}

interface Goal {
  readonly wanted: TrialCounts;
  /** The effects that show that the varied fault has struck. */
  readonly effects: readonly string[];
  /** Whether the fault aims at something that need not exist, such as the call after the last one. */
  readonly mayMiss: boolean;
}

/** Repeats one varied plan until it has the wanted trials, or keeps meeting a known bug. */
async function repeat<Run extends VariedOutcome>(
  varied: VariedPlan,
  { wanted, effects, mayMiss }: Goal,
  { run, onKnownBug }: Repeating<Run>,
): Promise<"clean" | "missed" | "known bug" | Extract<VariedFaultsResult<Run>, { end: "stopped" }>> {
  const runs: Run[] = [];
  for (;;) {
    const last = await run(varied);
    if (last === null || !["clean", "unknown"].includes(last.end)) return { end: "stopped", name: varied.name, last };

    runs.push(last);
    const hiddenRuns = runs.filter(({ knownBug }) => knownBug !== undefined);
    if (last.knownBug !== undefined && hiddenRuns.length >= maxIdleRuns) {
      onKnownBug(varied, last.knownBug);
      return "known bug";
    }

    const excuses = excusesIn(runs);
    if (excuses.length >= maxExcusedRuns) return { end: "stopped", name: varied.name, last };

    const { trials, clusters } = countTrials(runs, effects);
    const factor = factorForExcuses(runs);
    if (trials >= factor * wanted.trials && clusters >= factor * wanted.clusters) return "clean";

    // On a busy machine, a fault may miss a call that exists.
    const hasStruck = runs.some((made) => made.trials.some((trial) => effects.every((name) => trial.includes(name))));
    const hasMissed = !hasStruck && (last.end === "clean" || last.isTestAtFault === true);
    if (mayMiss && hasMissed && last.downgraded === undefined) return "missed";
    if (runs.length - clusters >= Math.max(maxIdleRuns, clusters + 1))
      return { end: "stopped", name: varied.name, last };
  }
}

/** The effect of a trial in which this step has struck at its crash point. */
function effectAtPoint(trials: LoopedTrials, step: Step, point: string): string {
  const isEarlier = trials.loop !== null && stepsIn(trials.earlier).includes(step);
  return `${isEarlier ? "earlier " : ""}${biteAtPoint(point)}`;
}

/** Moves each fault at a crash point to the other calls at that point (other-calls.ts). */
async function tryOtherCalls<Run extends VariedOutcome>(
  trials: LoopedTrials,
  input: Repeating<Run>,
): Promise<VariedFaultsResult<Run>> {
  const { maxOtherReads } = input;
  const limit = { maxReads: maxOtherReads ?? affordableReads, isAccepted: maxOtherReads !== undefined };
  const wanted = trialsForVariedFault(input.withBug);
  const remarks: string[] = [];

  for (const step of allStepsOf(trials)) {
    // A pattern leaves the point to Minos, so there is no recorded call from which the bug could have moved.
    if (step.kind !== "crash-point" || !("point" in step) || step.point.includes("*")) continue;

    const { point, skip: recordedSkip = 0 } = step;
    const goal = { wanted, effects: [effectAtPoint(trials, step, point)], mayMiss: true };
    let cleanCalls = 0;
    let stopped = null as VariedFaultsResult<Run> | null;

    const tryCall: TryCall = async (skip) => {
      const moved = withAllSteps(trials, (other) => (other === step ? { ...step, skip } : other));
      const result = await repeat(variedPlanOf(`call ${skip + 1} at "${point}"`, input.plan, moved), goal, input);
      if (result === "clean") cleanCalls += 1;
      if (typeof result === "string") return result === "missed" ? "missed" : "struck";

      stopped = result;
      return "stopped";
    };
    const isReadOfStart = step.starting === true && isReadPoint(point);
    const end = isReadOfStart
      ? await tryReadsOfStart(recordedSkip, tryCall, limit)
      : await tryNearCalls(recordedSkip, tryCall);
    if (stopped !== null) return stopped;

    const tried = `clean at ${plural(cleanCalls, "other call")} of "${point}"`;
    if (end === "too many" && !limit.isAccepted) {
      const advice = 'in a regression, set "max_other_reads" to the number of reads that you want tried';
      const why = `the start was ${tried}, but makes more than ${affordableReads}, and the bug may have moved to any; ${advice}`;
      return { end: "ineffective", why };
    }
    if (cleanCalls > 0) remarks.push(`also ${tried}`);
    if (end === "too many") remarks.push('the start makes further such calls, which "max_other_reads" leaves untried');
  }
  return { end: "clean", remarks };
}

/** Lets each error at a crash point last. A single one is outlasted by a single retry, whatever comes after the last. */
async function tryLastingErrors<Run extends VariedOutcome>(
  trials: LoopedTrials,
  input: Repeating<Run>,
): Promise<VariedFaultsResult<Run>> {
  const wanted = trialsForVariedFault(input.withBug);
  const remarks: string[] = [];

  for (const step of allStepsOf(trials)) {
    if (step.kind !== "crash-point" || !("point" in step) || !["EIO", "ENOSPC"].includes(step.how)) continue;

    const { point } = step;
    const name = `a lasting error at "${point}"`;
    const lasting = withAllSteps(trials, (other) => (other === step ? { ...step, retries: failedRetries } : other));
    const effects = point.includes("*") ? [] : [effectAtPoint(trials, step, point)];
    const result = await repeat(variedPlanOf(name, input.plan, lasting), { wanted, effects, mayMiss: false }, input);
    if (typeof result !== "string") return result;
    if (result === "clean") remarks.push(`also clean with ${name}`);
  }
  return { end: "clean", remarks };
}

/** The effects that name a broken request which none of these runs has seen any more. */
function vanishedRequests(effects: readonly string[], runs: readonly Outcome[]): readonly string[] {
  const possible = new Set(runs.flatMap(({ requests = [] }) => requests.map(biteAtRequest)));
  return effects.filter((effect) => isBiteAtRequest(effect) && !possible.has(effect));
}

/**
 * The effects that name a route of the outside service whose place a new route has taken, as when a fix turns a POST into
 * a PUT. A route that is merely gone stays required, because the code with the bug may only have been switched off.
 */
function replacedRoutes(effects: readonly string[], runs: readonly Outcome[]): readonly string[] {
  const recorded = routesAmong(effects);
  const called = routesAmong(runs.flatMap(({ trials }) => trials.flat()));
  if (called.every((route) => recorded.includes(route))) return [];

  const gone = recorded.filter((route) => !called.includes(route));
  return gone.flatMap((route) => [lookAtRoute(route), biteAtRoute(route), `earlier ${biteAtRoute(route)}`]);
}

/**
 * The effects that a trial of the unchanged plan must have. A fix often rewords the very request that was broken.
 * `tryVariedFaults` then breaks all others in its place.
 */
export function effectsToRequire(effects: readonly string[], runs: readonly Outcome[]): readonly string[] {
  const vanished = [...vanishedRequests(effects, runs), ...replacedRoutes(effects, runs)];
  return effects.filter((effect) => !vanished.includes(effect));
}

const breaksRequests = (step: Step): boolean => step.kind === "kill-caller" || ("of" in step && step.of === "services");

async function tryOtherRequests<Run extends VariedOutcome>(
  trials: LoopedTrials,
  input: Repeating<Run>,
): Promise<VariedFaultsResult<Run>> {
  const { withBug, cleanRuns, plan } = input;
  const vanished = vanishedRequests(withBug.effects, cleanRuns);
  if (vanished.length === 0) return { end: "clean", remarks: [] };

  const seen = new Map(cleanRuns.flatMap(({ requests = [] }) => requests.map((seen) => [biteAtRequest(seen), seen])));
  const others = [...seen.values()].filter(({ link }) =>
    vanished.some((effect) => effect.startsWith(biteAtRequest({ link, kind: "" }))),
  );
  const gone = `"${vanished.join('" and "')}" can no longer take place`;
  if (others.length > maxNamedRequests)
    return { end: "ineffective", why: `${gone}, and ${others.length} other kinds of requests are too many to try` };

  let cleanKinds = 0;
  for (const request of others) {
    const aimed = withAllSteps(trials, (step) => (breaksRequests(step) ? { ...step, requests: [request.kind] } : step));
    const goal = { wanted: trialsForVariedFault(withBug), effects: [biteAtRequest(request)], mayMiss: true };
    const result = await repeat(variedPlanOf(`a broken "${request.kind}"`, plan, aimed), goal, input);
    if (result === "missed" || result === "known bug") continue;
    if (result !== "clean") return result;
    cleanKinds += 1;
  }

  if (cleanKinds === 0) return { end: "ineffective", why: `${gone}, and no other request of that link was broken` };
  return { end: "clean", remarks: [`${gone}, but ${plural(cleanKinds, "other kind")} of requests stayed clean`] };
}

const longestMsOf = (trials: readonly Trial[]): number => Math.max(0, ...stepsIn(trials).map((step) => step.for_ms));
const totalMsOf = (trials: readonly Trial[]): number => trials.reduce((sum, trial) => sum + plannedMsOf(trial), 0);

/** Whether the fault ends the processes of all nodes, so that nobody is left who could give up while it lasts. */
function endsAllNodes(step: Step, plan: PlanFields): boolean {
  const kinds = builtInKinds().get(step.kind)?.countsAs?.(step) ?? [step.kind];
  const endsProcess = kinds.some((kind) => ["kill", "terminate", "power-cut"].includes(kind));
  return endsProcess && (plan["nodes"] === 1 || ("target" in step && step.target.by === "all"));
}

/** The trials of the loop, or else the last one, which is then the suspected trial and cannot come twice in a cluster. */
const suspectedOf = ({ earlier, loop }: LoopedTrials): readonly Trial[] => loop?.faults ?? earlier.slice(-1);

/** The default of `longerFaultMs`. It is 0 if longer faults would show nothing, or could accuse a correct system. */
export function longerFaultMsOf(plan: PlanFields): number {
  const trials = variableTrialsOf(plan);
  const looped = trials === null ? [] : suspectedOf(trials);
  // A longer fault of clocks could make them more wrong than the system tolerates.
  const hasClockFault = stepsIn(looped).some(({ kind }) => movesClocks(kind));
  const canBeOutlasted = stepsIn(looped).some((step) => step.for_ms > 1 && !endsAllNodes(step, plan));
  if (hasClockFault || !canBeOutlasted) return 0;

  const { factor, minFactor, minMs, maxMs, maxTotalMs } = lengthening;
  const longestMs = longestMsOf(looped);
  const affordableMs = Math.min(maxMs, (longestMs * maxTotalMs) / totalMsOf(looped));
  return Math.round(Math.max(minFactor * longestMs, Math.min(affordableMs, Math.max(minMs, factor * longestMs))));
}

/** Scales the lengths and the offsets of all steps, so that they keep their order, and postpones the later trials. */
function stretched(trials: readonly Trial[], factor: number): readonly Trial[] {
  const scaled = (ms: number): number => Math.round(ms * factor);
  let addedMs = 0;

  return trials.map((trial) => {
    const longer = withSteps(trial, (step) => ({
      ...step,
      // A fault that ends as soon as it has taken effect has a length of 1 ms, and keeps it.
      for_ms: step.for_ms > 1 ? scaled(step.for_ms) : step.for_ms,
      ...(step.start_ms !== undefined && { start_ms: scaled(step.start_ms) }),
    }));
    const postponed = trial.at_ms === undefined ? longer : { ...longer, at_ms: trial.at_ms + addedMs };
    addedMs += plannedMsOf(longer) - plannedMsOf(trial);
    return postponed;
  });
}

/** The plan that has the suspected trials once, with longer faults. Null if none would be longer than it is. */
export function longerPlanOf(plan: PlanFields, longerFaultMs = longerFaultMsOf(plan)): VariedPlan | null {
  const trials = variableTrialsOf(plan);
  const suspected = trials === null ? [] : suspectedOf(trials);
  if (trials === null || suspected.length === 0 || longerFaultMs <= longestMsOf(suspected)) return null;

  const faults = stretched(suspected, longerFaultMs / longestMsOf(suspected));
  const addedMs = Math.ceil(totalMsOf(faults) - totalMsOf(suspected));
  const { options, requirements } = planFileOf(plan, "plan.json");
  const longerPlan = {
    ...plan,
    time_limit_ms: (options.time_limit_ms ?? 0) + addedMs,
    // The clean trials show that the load is strong enough, and most operations of this run may rightly fail.
    requirements: { ...requirements, ...noRequirements, max_runner_lag_ms: requirements.max_runner_lag_ms },
  };

  const { earlier, loop } = trials;
  const longer =
    loop === null
      ? { earlier: [...earlier.slice(0, -1), ...faults], loop }
      : { earlier, loop: { ...loop, times: 1, faults } };
  return variedPlanOf(`faults of up to ${formatDuration(longerFaultMs)}`, longerPlan, { ...longer, later: [] });
}

/** Longer faults meet that much more work, so a single run is enough. */
async function tryLongerFaults<Run extends VariedOutcome>(
  trials: LoopedTrials,
  input: Repeating<Run>,
): Promise<VariedFaultsResult<Run>> {
  const varied = longerPlanOf(input.plan, input.longerFaultMs);
  if (varied === null) return { end: "clean", remarks: [] };

  const kinds = stepsIn(suspectedOf(trials)).map(({ kind }): string => kind);
  const effects = input.withBug.effects.filter((effect) => kinds.includes(effect));
  const result = await repeat(varied, { wanted: { trials: 1, clusters: 1 }, effects, mayMiss: false }, input);
  if (typeof result !== "string") return result;
  return { end: "clean", remarks: result === "clean" ? [`also clean with ${varied.name}`] : [] };
}
