// Test strength: how much a run could have shown. Below a floor the run is `unknown: weak`.
import { History } from "../../history/index.js";
import { doubt, type Cause } from "../common/causes.js";
import { withCommonestError } from "../common/errors.js";
import { leaderChanges } from "../common/events.js";
import { dispensable, struckNothing, type FaultSpan } from "../common/faults.js";
import type { PackedRun } from "../common/packed-run.js";
import {
  boundOf,
  keepsBound,
  measurePart,
  measureRun,
  measureWords,
  share,
  type Measure,
  type MeasureId,
  type PartMeasure,
} from "../common/measure.js";
import type { UnknownReason } from "../common/verdict.js";
import { measureFloors, openAt } from "./floors.js";
import { sweepOverlaps } from "./overlaps.js";
import { runnerLag, runnerMeasures } from "./runner-lag.js";

type StrengthInput = Pick<PackedRun, "mode" | "history" | "faults" | "floors" | "floorsNotAsked" | "nodes" | "setup">;

export function measureStrength(input: StrengthInput): readonly Measure[] {
  const { history, floors = {}, mode } = input;
  const completed = history.count((index) => history.outcome(index) === "ok");
  const unknown = history.count((index) => history.outcome(index) === "info");
  const { concurrent, most } = concurrencyByKey(history, history.length - unknown);
  const measures = [
    measureRun("completed_operations", completed, boundOf("at-least", floors.completed_operations)),
    measureRun("info_share", share(unknown, history.length), boundOf("at-most", floors.max_info_share)),
    measureRun("concurrent_share", concurrent),
    measureRun("most_concurrent", most),
  ];
  return mode === "history" ? measures : [...measures, ...measuresOfRun(input)];
}

function measuresOfRun(input: StrengthInput): readonly Measure[] {
  const { history, faults, floors = {}, floorsNotAsked = {}, nodes = [] } = input;
  const lag = runnerLag(history.others);
  const confirmed = faults.filter(({ confirmedOn, confirmedOff }) => confirmedOn !== null && confirmedOff !== null);
  const changes = leaderChanges(history.others);
  const open = changes.filter(({ time }) => openAt(history, time) > 0);
  const perNode = nodes.map((node) => servedBy(history, node));
  const leastConfirmed = leastFaults(floors.confirmed_faults, faults);
  // Where the plan has a floor for these, or a reason for none, `measureFloors` measures them.
  const isFloor = floors.leader_changes_open !== undefined || floorsNotAsked["leader_changes_open"] !== undefined;
  return [
    measureRun("confirmed_faults", confirmed.length, boundOf("at-least", leastConfirmed)),
    ...(nodes.length === 0
      ? []
      : [measureRun("operations_per_node", Math.min(...perNode), boundOf("at-least", floors.operations_per_node))]),
    ...nodes.map((node, place) => measurePart({ node }, "completed_operations", perNode[place] ?? 0)),
    measureRun("leader_changes", changes.length),
    ...(isFloor ? [] : [measureRun("leader_changes_open", open.length)]),
    measureRun("runner_lag_ms", lag.worstMs, boundOf("at-most", floors.max_runner_lag_ms)),
    ...(lag.throttledMs === null ? [] : [measureRun("runner_throttled_ms", lag.throttledMs)]),
    ...measureFloors(floors, floorsNotAsked, { ...input, nodes }),
    ...faults.flatMap((fault) => measureFault(fault, history)),
  ];
}

const servedBy = (history: History, node: string): number =>
  history.count((index) => history.node(index) === node && history.outcome(index) === "ok");

/** Lowers the floor of confirmed faults, so that it ignores faults on unused links, and the few that a long run may miss. */
function leastFaults(floor: number | undefined, faults: readonly FaultSpan[]): number | undefined {
  const others = faults.filter((fault) => !struckNothing(fault)).length - dispensable(faults).length;
  return floor === undefined || others === faults.length ? floor : Math.min(floor, Math.max(1, others));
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

/** `answered` is the number of operations with a known outcome. Only those count. */
function concurrencyByKey(history: History, answered: number): { readonly concurrent: number; readonly most: number } {
  let [overlapped, last] = [0, -1];
  const most = sweepOverlaps(history, {
    counts: (index) => history.outcome(index) !== "info",
    completed(index, _, overlapping) {
      // A transaction comes once for each of its keys, and counts once.
      if (overlapping === 1 || index === last) return;
      overlapped += 1;
      last = index;
    },
  });
  return { concurrent: share(overlapped, answered), most };
}

/** Why a measure misses its floor, unless `causesBehind` finds a deeper cause. Others need a longer run. */
const causeOfMeasure: Partial<Record<MeasureId, Cause>> = {
  info_share: "unknown-outcomes",
  mean_concurrency: "no-contention",
  contended_transactions: "no-contention",
  in_flight_at_fault: "faults-met-no-load",
  called_during_fault: "faults-met-no-load",
  reads_after_fault: "not-settled",
  sent_to_deposed: "leader-kept",
  leader_changes_open: "leader-kept",
  leaders_deposed: "leader-kept",
  cut_links_proved: "fault-unconfirmed",
  exposing_read_share: "reads-show-little",
  exposing_reads_near_faults: "reads-show-little",
};

type Evidence = Pick<PackedRun, "history" | "faults" | "nodes">;

/** Why the run is too weak, or its runner was too slow, for it to be called valid. */
export function weaknesses(
  strength: readonly Measure[],
  run: Evidence = { history: new History(), faults: [] },
): readonly UnknownReason[] {
  const throttled = strength.find(({ id }) => id === "runner_throttled_ms")?.value ?? 0;
  const held = throttled === 0 ? "" : `; its processor quota held it back for ${throttled} ms`;
  return strength.flatMap((measure) => {
    const { id, value, unit, bound } = measure;
    if (bound === null || bound.kind === "not-asked" || keepsBound(measure)) return [];
    const missed = bound.kind === "at-least" ? "below the floor" : "above the limit";
    const sentence = `${measureWords(measure).name}: ${value} ${unit}, ${missed} of ${bound.value}`;
    if (runnerMeasures.has(id)) return doubt("runner-starved", `${sentence}${held}`);
    const [cause, more = ""] = causeOfWeakness(id, run);
    return doubt(cause, `${sentence}${more}`, "weak");
  });
}

/** The cause, and the evidence for it. */
function causeOfWeakness(id: MeasureId, { history, nodes = [], faults }: Evidence): [Cause, string?] {
  const cause = causeOfMeasure[id] ?? "too-short";
  if (id === "info_share")
    return [cause, withCommonestError(history.where((index) => history.outcome(index) === "info"))];
  if (id === "operations_per_node" || id === "node_share") {
    const counts = new Map(nodes.map((node) => [node, servedBy(history, node)]));
    const served = (node: string): number => counts.get(node) ?? 0;
    const [least = "", ...others] = nodes.toSorted((one, other) => served(one) - served(other));
    // If all nodes did equally little, none of them is the cause.
    if (2 * served(least) >= served(others.at(-1) ?? least)) return [cause];
    const isOwn = (index: number): boolean => history.node(index) === least;
    return [
      "node-serves-little",
      `: ${least} got ${history.count(isOwn)} operations${withCommonestError(history.where(isOwn))}`,
    ];
  }
  const isCutInVain = faults.some(struckNothing) && !faults.some(({ cuts }) => cuts.length > 0);
  if (cause === "leader-kept" && isCutInVain) return ["links-unused", "; no fault struck a link that the system uses"];
  // Leaders changed, but the load was too thin to meet them.
  if (cause === "leader-kept" && id === "sent_to_deposed" && leaderChanges(history.others).length > 0)
    return ["faults-met-no-load"];
  return [cause];
}
