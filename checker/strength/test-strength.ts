// Test strength: how much a run could have shown. Below a minimum the run is `unknown: weak`.
import { History } from "../../history/index.js";
import { unknownReason } from "../common/causes.js";
import { leaderChanges } from "../common/events.js";
import { toleratedMisses, hitOnlyUnusedLinks, type FaultSpan } from "../common/faults.js";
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
  optionalRequirements,
  requiredRequirements,
} from "./requirements.js";
import { openAt, servedBy, type MeasuredRun } from "./measurements.js";
import { sweepOverlaps } from "./overlaps.js";
import { runnerLag } from "./runner-lag.js";

type StrengthInput = Pick<
  PackedRun,
  "mode" | "history" | "faults" | "requirements" | "waivedRequirements" | "nodes" | "setup"
>;
type RunWithRequirements = MeasuredRun & Pick<PackedRun, "requirements" | "waivedRequirements">;

export function measureStrength(input: StrengthInput): readonly Measure[] {
  const { history, mode, nodes = [] } = input;
  const run = { ...input, nodes };
  const { concurrent, max } = concurrencyByKey(history);
  const measures = [
    measureRequired("completed_operations", run),
    measureRequired("max_info_share", run),
    measureRun("concurrent_share", concurrent),
    measureRun("most_concurrent", max),
  ];
  return mode === "history" ? measures : [...measures, ...measuresOfRun(run)];
}

function measuresOfRun(run: RunWithRequirements): readonly Measure[] {
  const { history, faults, requirements = {}, nodes } = run;
  const { throttledMs } = runnerLag(history.others);
  const changes = leaderChanges(history.others);
  const open = changes.filter(({ time }) => openAt(history, time) > 0);
  const lowered =
    requirements.confirmed_faults === undefined
      ? {}
      : { confirmed_faults: minFaults(requirements.confirmed_faults, faults) };
  return [
    measureRequired("confirmed_faults", { ...run, requirements: lowered }),
    ...(nodes.length === 0 ? [] : [measureRequired("operations_per_node", run)]),
    ...nodes.map((node) => measurePart({ node }, "completed_operations", servedBy(history, node))),
    measureRun("leader_changes", changes.length),
    // Where the plan sets or waives its minimum, `measureOptional` measures it.
    ...(boundOf("leader_changes_open", run) === null ? [measureRun("leader_changes_open", open.length)] : []),
    measureRequired("max_runner_lag_ms", run),
    ...(throttledMs === null ? [] : [measureRun("runner_throttled_ms", throttledMs)]),
    ...measureOptional(run),
    ...faults.flatMap((fault) => measureFault(fault, history)),
  ];
}

const measureRequired = (name: keyof typeof requiredRequirements, run: RunWithRequirements): RunMeasure =>
  measureRun(measureIdOf(name), requiredRequirements[name].measure(run), boundOf(name, run));

/** Measures each optional requirement that is set, or that is waived with a reason. */
export function measureOptional(run: RunWithRequirements): readonly RunMeasure[] {
  return requirementNames.flatMap((name) => {
    const { measure } = requirementTable[name];
    const bound = boundOf(name, run);
    if (!(name in optionalRequirements) || measure === null || bound === null) return [];
    return measureRun(measureIdOf(name), Math.round(measure(run) * 10_000) / 10_000, bound);
  });
}

/** Lowers the minimum of confirmed faults, so that it ignores faults on unused links, and the few that a long run may miss. */
function minFaults(requirement: number, faults: readonly FaultSpan[]): number {
  const others = faults.filter((fault) => !hitOnlyUnusedLinks(fault)).length - toleratedMisses(faults).length;
  return others === faults.length ? requirement : Math.min(requirement, Math.max(1, others));
}

function measureFault(span: FaultSpan, history: History): readonly PartMeasure[] {
  const { fault, unusedLinks: links = [], confirmedOn, cuts, offeredBytes, deliveredBytes } = span;
  const of = (id: MeasureId, value: number): PartMeasure => measurePart({ fault }, id, value);
  const unused = links.length === 0 ? [] : [{ ...of("unused_links", links.length), links }];
  if (confirmedOn === null) return unused;
  const until = span.healRequested ?? span.confirmedOff ?? Infinity;
  const refused = cuts.filter(({ isRefused }) => isRefused).length;
  const offered = cuts.flatMap((cut) => (cut.offeredBytes === null ? [] : [cut.offeredBytes]));
  return [
    ...unused,
    of("in_flight", openAt(history, span.requested ?? confirmedOn)),
    of("overlapping", history.openBetween(confirmedOn, until)),
    ...(refused === 0 ? [] : [of("refused_links", refused)]),
    ...(offered.length === 0 ? [] : [of("least_offered", Math.min(...offered))]),
    ...(offeredBytes === null ? [] : [of("offered", offeredBytes)]),
    ...(deliveredBytes === null ? [] : [of("delivered", deliveredBytes)]),
  ];
}

/** Only operations with a known outcome count. */
function concurrencyByKey(history: History): { readonly concurrent: number; readonly max: number } {
  const isAnswered = (index: number): boolean => history.outcome(index) !== "info";
  let overlapped = 0;
  let last = -1;
  const max = sweepOverlaps(history, {
    counts: isAnswered,
    completed(index, _, overlapping) {
      // A transaction comes once for each of its keys, and counts once.
      if (overlapping === 1 || index === last) return;
      overlapped += 1;
      last = index;
    },
  });
  return { concurrent: roundedRatio(overlapped, history.count(isAnswered)), max };
}

/** Why the run is too weak, or its runner was too slow, for it to be called valid. */
export function weaknesses(
  strength: readonly Measure[],
  run: Pick<PackedRun, "history" | "faults" | "nodes"> = { history: new History(), faults: [] },
): readonly UnknownReason[] {
  const throttled = strength.find(({ id }) => id === "runner_throttled_ms")?.value ?? 0;
  const held = throttled === 0 ? "" : `; its processor quota held it back for ${throttled} ms`;
  return strength.flatMap((measure) => {
    const { id, value, unit, bound } = measure;
    if (bound === null || bound.kind === "not-asked" || keepsBound(measure)) return [];
    const missed = bound.kind === "at-least" ? "below the minimum" : "above the limit";
    const message = `${describeMeasure(measure).name}: ${value} ${unit}, ${missed} of ${bound.value}`;
    const why = requirementOfMeasure.get(id)?.cause ?? "too-short";
    if (why === "runner-starved") return unknownReason(why, `${message}${held}`);
    const [cause, evidence = ""] = typeof why === "string" ? [why] : why({ ...run, nodes: run.nodes ?? [] });
    return unknownReason(cause, `${message}${evidence}`, "weak");
  });
}

/** The runner's lag, as a share of what the plan allows. */
export function runnerStrain(strength: readonly Measure[]): number {
  const shares = strength.flatMap(({ id, value, bound }) =>
    requirementOfMeasure.get(id)?.cause === "runner-starved" && bound?.kind === "at-most" && value > 0
      ? [value / bound.value]
      : [],
  );
  return Math.max(0, ...shares);
}

/** Whether the runner lagged more than the plan allows. Delays then prove nothing. */
export const isStarved = (strength: readonly Measure[]): boolean => runnerStrain(strength) > 1;
