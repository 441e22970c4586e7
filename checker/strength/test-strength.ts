// Measures the test strength of a run. A history of ten operations, or one whose faults met no load, passes any
// checker. So `measureStrength` takes the measures, and `missedRequirements` turns each missed requirement
// (requirements.ts) into a reason for an unknown verdict.
import { History, runnerEvents } from "../../history/index.js";
import { unknownReason } from "../common/causes.js";
import { leaderChanges, startOfPhase } from "../common/events.js";
import { toleratedMisses, hitOnlyUnusedLinks, wasRuledOut, type FaultSpan } from "../common/faults.js";
import type { PackedRun } from "../common/packed-run.js";
import { boundOf, keepsBound, measurePart, measureRun, describeMeasure } from "./measure.js";
import type { Measure, MeasureId, PartMeasure, RunMeasure } from "./measure.js";
import { roundedRatio } from "../common/values.js";
import type { UnknownReason } from "../common/verdict.js";
import {
  requirementNames,
  requirementOfMeasure,
  requirementTable,
  measureIdOf,
  requiredRequirements,
  type RequirementName,
  type Requirements,
} from "./requirements.js";
import { inFlightAt, servedBy, type MeasuredRun } from "./measurements.js";
import { noOutages } from "./outages.js";
import { sweepOverlaps } from "./overlaps.js";
import { runnerLag } from "./runner-lag.js";

type StrengthInput = Pick<
  PackedRun,
  "mode" | "history" | "faults" | "requirements" | "waivedRequirements" | "nodes" | "setup" | "omitsFigures"
> &
  Pick<MeasuredRun, "outages">;
type RunWithRequirements = MeasuredRun & Pick<PackedRun, "requirements" | "waivedRequirements">;

/**
 * Takes the measures of test strength. A recorded history gets only the measures of its operations. A run also gets
 * those of its faults, its nodes and the runner.
 */
export function measureStrength(input: StrengthInput): readonly Measure[] {
  const { history, mode, nodes = [] } = input;
  const run = { ...input, nodes, requirements: requirementsAfterOutages(input) };
  const measures = [
    measureRequired("completed_operations", run),
    measureRequired("max_info_share", run),
    ...(input.omitsFigures === true ? [] : measureConcurrency(history)),
  ];
  return mode === "history" ? measures : [...measures, ...measuresOfRun(run)];
}

function measureConcurrency(history: History): readonly Measure[] {
  const { concurrentShare, maxConcurrent } = concurrencyByKey(history);
  return [measureRun("concurrent_share", concurrentShare), measureRun("most_concurrent", maxConcurrent)];
}

/** Takes the measures of the requirements that each of several workloads must meet by itself. */
export function measureWorkload(input: StrengthInput): readonly Measure[] {
  const { nodes = [] } = input;
  const run = { ...input, nodes, requirements: requirementsAfterOutages(input) };
  return [
    measureRequired("completed_operations", run),
    measureRequired("max_info_share", run),
    ...(nodes.length > 0 ? [measureRequired("operations_per_node", run)] : []),
    ...measureOptional(run),
  ];
}

/** The share of the load's time in which Minos has let it rest, because it waited for the system to finish its work. */
function restedShareOf({ others, endNs }: History): number {
  const restedNs = runnerEvents(others, "checkpoint").reduce(
    (sum, { time, detail }) => sum + time - detail.began_ns,
    0,
  );
  return restedNs === 0 ? 0 : restedNs / (startOfPhase(others, "final-read") ?? endNs);
}

/** The plan's requirements, with lower minimums for what the system could not do without a quorum or without a load. */
function requirementsAfterOutages(input: StrengthInput): Partial<Requirements> {
  const { requirements = {}, outages = noOutages, history, faults } = input;
  const loadedShare = 1 - restedShareOf(history);

  const lowered: Partial<Record<RequirementName, number>> = {};
  for (const name of requirementNames()) {
    const minimum = requirements[name];
    if (minimum === undefined) continue;

    if (requirementTable()[name].excusesOutages === true)
      lowered[name] = Math.ceil(minimum * (1 - outages.share) * loadedShare);
    else if (name === "completed_share") lowered[name] = minimum * loadedShare;
    // A rest may use up the time of further trials. But each fault that has begun must still be confirmed.
    else if (name === "confirmed_faults" && faults.length < minimum)
      lowered[name] = Math.max(1, faults.length, Math.round(minimum * loadedShare));
  }
  return { ...requirements, ...lowered };
}

function measuresOfRun(run: RunWithRequirements): readonly Measure[] {
  const { history, faults, nodes } = run;

  const plannedFaults = run.requirements?.confirmed_faults;
  const requirements = plannedFaults === undefined ? {} : { confirmed_faults: minFaults(plannedFaults, faults) };
  const measures: Measure[] = [measureRequired("confirmed_faults", { ...run, requirements })];

  if (nodes.length > 0) measures.push(measureRequired("operations_per_node", run));
  for (const node of nodes) measures.push(measurePart({ node }, "completed_operations", servedBy(history, node)));

  const excused = run.outages?.excused.size ?? 0;
  if (excused > 0) measures.push(measureRun("operations_without_quorum", excused));

  const changes = leaderChanges(history.others);
  measures.push(measureRun("leader_changes", changes.length));
  // Leader changes under load are always reported. If the plan sets or waives a requirement for them, `measureOptional`
  // adds that measure below, so it is added here only otherwise.
  if (boundOf("leader_changes_open", run) === null) {
    const changesUnderLoad = changes.filter(({ time }) => inFlightAt(history, time) > 0);
    measures.push(measureRun("leader_changes_open", changesUnderLoad.length));
  }

  measures.push(measureRequired("max_runner_lag_ms", run));
  const { throttledMs } = runnerLag(history.others);
  if (throttledMs !== null) measures.push(measureRun("runner_throttled_ms", throttledMs));

  return [...measures, ...measureOptional(run), ...faults.flatMap((fault) => measureFault(fault, history))];
}

/** Takes the measure of one of the requirements that every plan has. */
const measureRequired = (name: keyof typeof requiredRequirements, run: RunWithRequirements): RunMeasure =>
  measureRun(measureIdOf(name), requiredRequirements[name].measure(run), boundOf(name, run));

/** Measures each optional requirement that is set, or that is waived with a reason. */
export function measureOptional(run: RunWithRequirements): readonly RunMeasure[] {
  const measures: RunMeasure[] = [];
  for (const name of requirementNames()) {
    const { measure } = requirementTable()[name];
    const bound = boundOf(name, run);
    if (name in requiredRequirements || measure === null || bound === null) continue;

    const rounded = Math.round(measure(run) * 10_000) / 10_000;
    measures.push(measureRun(measureIdOf(name), rounded, bound));
  }
  return measures;
}

/**
 * The number of confirmed faults that the run needs. This is the plan's number, `required`, but lowered so that the run
 * need not confirm the faults that hit only unused links, that were ruled out, or whose miss is tolerated (see
 * `toleratedMisses`).
 */
function minFaults(required: number, faults: readonly FaultSpan[]): number {
  const excused = new Set([...toleratedMisses(faults), ...faults.filter(wasRuledOut)]);
  const countedFaults = faults.filter((fault) => !hitOnlyUnusedLinks(fault)).length - excused.size;
  return countedFaults === faults.length ? required : Math.min(required, Math.max(1, countedFaults));
}

function measureFault(span: FaultSpan, history: History): readonly PartMeasure[] {
  const { fault, unusedLinks: links = [], confirmedOn, cuts, offeredBytes, deliveredBytes } = span;
  const measures: PartMeasure[] = [];
  const add = (id: MeasureId, value: number): void => {
    measures.push(measurePart({ fault }, id, value));
  };

  if (links.length > 0) measures.push({ ...measurePart({ fault }, "unused_links", links.length), links });
  if (confirmedOn === null) return measures;

  add("in_flight", inFlightAt(history, span.requested ?? confirmedOn));
  add("overlapping", history.openBetween(confirmedOn, span.healRequested ?? span.confirmedOff ?? Infinity));

  const refusedLinks = cuts.filter(({ isRefused }) => isRefused).length;
  const offeredByLink = cuts.map((cut) => cut.offeredBytes).filter((bytes) => bytes !== null);
  if (refusedLinks > 0) add("refused_links", refusedLinks);
  if (offeredByLink.length > 0) add("least_offered", Math.min(...offeredByLink));
  if (offeredBytes !== null) add("offered", offeredBytes);
  if (deliveredBytes !== null) add("delivered", deliveredBytes);
  return measures;
}

/**
 * The share of operations that overlapped another on their key, and the most that were open on one key at once.
 * Indeterminate operations are left out.
 */
function concurrencyByKey(history: History): { readonly concurrentShare: number; readonly maxConcurrent: number } {
  const isAnswered = (index: number): boolean => history.outcome(index) !== "info";
  let overlapped = 0;
  let lastCounted = -1;
  const maxConcurrent = sweepOverlaps(history, {
    counts: isAnswered,
    completed(index, _, overlapping) {
      // This callback runs once for each key of a transaction. `lastCounted`, the index of the operation that was
      // counted last, keeps a transaction from being counted twice.
      if (overlapping === 1 || index === lastCounted) return;
      overlapped += 1;
      lastCounted = index;
    },
  });
  return { concurrentShare: roundedRatio(overlapped, history.count(isAnswered)), maxConcurrent };
}

/** One reason for an unknown verdict for each missed requirement: the run was too weak, or its runner too slow. */
export function missedRequirements(
  strength: readonly Measure[],
  run: Pick<PackedRun, "history" | "faults" | "nodes"> & Pick<MeasuredRun, "outages"> = {
    history: new History(),
    faults: [],
  },
): readonly UnknownReason[] {
  const throttledMs = strength.find(({ id }) => id === "runner_throttled_ms")?.value ?? 0;
  const throttleNote = throttledMs === 0 ? "" : `; its processor quota held it back for ${throttledMs} ms`;

  const reasons: UnknownReason[] = [];
  for (const measure of strength) {
    const { id, value, unit, bound } = measure;
    if (bound === null || bound.kind === "not-asked" || keepsBound(measure)) continue;

    const side = bound.kind === "at-least" ? "below the minimum" : "above the limit";
    const message = `${describeMeasure(measure).name}: ${value} ${unit}, ${side} of ${bound.value}`;
    const declaredCause = requirementOfMeasure(id)?.cause ?? "too-short";
    if (declaredCause === "runner-starved") {
      reasons.push(unknownReason(declaredCause, `${message}${throttleNote}`));
    } else if (typeof declaredCause === "string") {
      reasons.push(unknownReason(declaredCause, message, "weak"));
    } else {
      const [cause, evidence = ""] = declaredCause({ ...run, nodes: run.nodes ?? [] });
      reasons.push(unknownReason(cause, `${message}${evidence}`, "weak"));
    }
  }
  return reasons;
}

/**
 * The runner's lag as a share of what the plan allows, so that more than 1 is too much. A plan may limit both the worst
 * lag and its 99th percentile. The larger share counts then.
 */
export function runnerStrain(strength: readonly Measure[]): number {
  let strain = 0;
  for (const { id, value, bound } of strength) {
    const isRunnerLag = requirementOfMeasure(id)?.cause === "runner-starved";
    if (isRunnerLag && bound?.kind === "at-most" && value > 0) strain = Math.max(strain, value / bound.value);
  }
  return strain;
}

/** Whether the runner lagged more than the plan allows. Delays then prove nothing. */
export const isStarved = (strength: readonly Measure[]): boolean => runnerStrain(strength) > 1;
