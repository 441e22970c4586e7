// The faults of a run as intervals. The widest interval, from the request to the confirmed heal,
// counts in the system's favour. The narrowest, from the confirmation to the heal request, counts as evidence.
import type { FaultEvent, HistoryEvent, JsonValue, TimeNs } from "../../history/index.js";
import { fieldOf, grouped, listOf, numberIn, stringIn } from "./values.js";

export interface FaultSpan {
  readonly fault: number;
  readonly kind: string;
  readonly targets: readonly string[];
  /** Faults of one series are one disturbance, which comes and goes. */
  readonly series: string | null;
  /** It is a step of a sequence: it kept to its times, whether or not it met a target or traffic. */
  readonly isStep?: true;
  readonly requested: TimeNs | null;
  readonly confirmedOn: TimeNs | null;
  readonly healRequested: TimeNs | null;
  readonly confirmedOff: TimeNs | null;
  /** The stage `void` or `unconfirmed` was recorded, and why. */
  readonly trouble: { readonly stage: "void" | "unconfirmed"; readonly why: string } | null;
  /** The fault was skipped because its group had no leader. */
  readonly lackedLeader?: true;
  /** The run has seen that it could have no effect where it was aimed, such as a crash point of a gateway. */
  readonly isNeedless?: true;
  /** The clients went around the relay of a fault of connections. */
  readonly isBypassed?: true;
  /** A fault of clocks that stayed within what its system must tolerate. */
  readonly isTolerated?: true;
  /** Summed over all cut links. Null if the evidence has no byte counts. */
  readonly offeredBytes: number | null;
  readonly deliveredBytes: number | null;
  /** Link directions without traffic, where the fault could not show. */
  readonly unusedLinks?: readonly string[];
  /** The evidence for each link direction that was cut and used. Empty for other faults. */
  readonly cuts: readonly Cut[];
}

export interface Cut {
  readonly link: string;
  /** Null if the evidence is a connection attempt instead of bytes. */
  readonly offeredBytes: number | null;
  readonly deliveredBytes: number | null;
  readonly isRefused: boolean;
}

export function faultSpans(events: readonly HistoryEvent[]): readonly FaultSpan[] {
  const stages = events.filter((event) => event.type === "fault");
  const stagesOf = grouped(stages, ({ fault }) => fault);
  return [...stagesOf].map(([fault, stages]) => spanOf(fault, stages)).sort((left, right) => left.fault - right.fault);
}

function spanOf(fault: number, stages: readonly FaultEvent[]): FaultSpan {
  const time = (stage: FaultEvent["stage"]) => stages.find((event) => event.stage === stage)?.time ?? null;
  const bad = stages.find(({ stage }) => stage === "void" || stage === "unconfirmed");
  const on = stages.find(({ stage }) => stage === "confirmed-on");
  const unused = listOf(fieldOf((on ?? bad)?.evidence, "unused_links")).filter((link) => typeof link === "string");
  const cutLinks = on?.kind === "partition" ? on.targets.filter((link) => !unused.includes(link)) : [];
  return {
    fault,
    kind: stages[0]?.kind ?? "unknown",
    targets: on?.targets ?? stages[0]?.targets ?? [],
    series: stringIn(stages[0]?.spec, "series"),
    ...(numberIn(stages[0]?.spec ?? null, "start_ms") === null ? {} : { isStep: true }),
    requested: time("requested"),
    confirmedOn: time("confirmed-on"),
    healRequested: time("heal-requested"),
    confirmedOff: time("confirmed-off"),
    trouble:
      bad?.stage === "void" || bad?.stage === "unconfirmed" ? { stage: bad.stage, why: whyOf(bad.evidence) } : null,
    ...(fieldOf(bad?.evidence, "cause") === "no-leader" ? { lackedLeader: true } : {}),
    ...(fieldOf(bad?.evidence, "needless") === true ? { isNeedless: true } : {}),
    ...(fieldOf(bad?.evidence, "bypassed") === true ? { isBypassed: true } : {}),
    ...(fieldOf(fieldOf(on?.evidence, on?.targets[0] ?? ""), "tolerated") === true ? { isTolerated: true } : {}),
    offeredBytes: sumOf(on?.evidence ?? null, "offered_bytes"),
    deliveredBytes: sumOf(on?.evidence ?? null, "delivered_bytes"),
    cuts: cutLinks.map((link) => cutOf(link, fieldOf(on?.evidence, link) ?? null)),
    ...(unused.length === 0 ? {} : { unusedLinks: unused }),
  };
}

/** Gives the error of a call that left nothing to see, and describes nodes that did not get ready. Shows other evidence as JSON. */
function whyOf(evidence: JsonValue): string {
  const error = fieldOf(evidence, "seen") === null ? stringIn(evidence, "error") : null;
  const reason = error ?? stringIn(evidence, "reason");
  if (reason !== null) return reason.slice(0, 200);
  const late = fieldOf(evidence, "not_ready") ?? fieldOf(fieldOf(evidence, "seen") ?? null, "not_ready") ?? null;
  if (typeof late !== "object" || late === null || Array.isArray(late)) return JSON.stringify(evidence).slice(0, 200);
  return Object.entries(late)
    .map(([node, why]) => `${node} was not ready: ${typeof why === "string" ? why : JSON.stringify(why)}`)
    .join("; ");
}

/** Whether a fault hit only unused links. Such a fault does not count. */
export function hitOnlyUnusedLinks({ confirmedOn, targets, unusedLinks = [] }: FaultSpan): boolean {
  return confirmedOn === null && unusedLinks.length > 0 && targets.every((link) => unusedLinks.includes(link));
}

/** Whether the system does nothing where the fault acts. A run with other faults can do without it. */
export const isPointless = (fault: FaultSpan): boolean =>
  fault.isNeedless === true || fault.isBypassed === true || hitOnlyUnusedLinks(fault);

/** A run may miss one in so many faults, if the same kind has worked at least `provenAfter` times. */
const missOneIn = 50;
const provenAfter = 10;

/**
 * The few faults of a long run that found no target or showed no effect, and that it can do without.
 * Among hundreds there is nearly always one, and the others show more than any short run.
 * A fault that may still be on is never among them, and neither is a kind that has stopped working.
 * Steps often leave each other no target or no traffic, so it is enough that a third of them have shown an effect.
 */
export function dispensable(all: readonly FaultSpan[]): readonly FaultSpan[] {
  const steps = all.filter(({ isStep }) => isStep);
  const unseen = steps.filter(({ confirmedOn }) => confirmedOn === null);
  const over = unseen.filter(({ requested, confirmedOff }) => requested === null || confirmedOff !== null);
  return [...(3 * unseen.length <= 2 * steps.length ? over : []), ...fewMisses(all.filter(({ isStep }) => !isStep))];
}

function fewMisses(faults: readonly FaultSpan[]): readonly FaultSpan[] {
  const confirmed = faults.filter(({ confirmedOn, confirmedOff }) => confirmedOn !== null && confirmedOff !== null);
  const missed = faults.filter((fault) => fault.confirmedOn === null && !isPointless(fault));
  if (missed.length > faults.filter((fault) => !isPointless(fault)).length / missOneIn) return [];
  return missed.filter(({ kind, requested, confirmedOff }) => {
    const proofs = confirmed.filter((one) => one.kind === kind);
    const missedSince = missed.filter((one) => one.kind === kind && one.fault > (proofs.at(-1)?.fault ?? 0));
    return proofs.length >= provenAfter && missedSince.length <= 1 && (requested === null || confirmedOff !== null);
  });
}

/**
 * Groups faults that are in one series, or that overlap on the same nodes.
 * Minimums apply to the whole group, because its single faults may be very short.
 */
export function disturbances(faults: readonly FaultSpan[]): readonly (readonly FaultSpan[])[] {
  let groups: (readonly FaultSpan[])[] = [];
  for (const fault of faults) {
    const mine = [fault];
    const others = [] as (readonly FaultSpan[])[];
    for (const group of groups) {
      if (group.some((other) => belongTogether(fault, other))) mine.push(...group);
      else others.push(group);
    }
    groups = [...others, mine];
  }
  return groups;
}

function belongTogether(one: FaultSpan, other: FaultSpan): boolean {
  if (one.series !== null && one.series === other.series) return true;
  const ends = (span: FaultSpan): number => span.healRequested ?? Number.POSITIVE_INFINITY;
  const began = one.requested ?? one.confirmedOn;
  const otherBegan = other.requested ?? other.confirmedOn;
  if (began === null || otherBegan === null || began > ends(other) || otherBegan > ends(one)) return false;
  const nodes = new Set(other.targets.flatMap((target) => target.split(">")));
  return one.targets.some((target) => target.split(">").some((node) => nodes.has(node)));
}

function cutOf(link: string, evidence: JsonValue): Cut {
  return {
    link,
    offeredBytes: numberIn(evidence, "offered_bytes"),
    deliveredBytes: numberIn(evidence, "delivered_bytes"),
    isRefused: fieldOf(evidence, "attempt") === "refused",
  };
}

/** Whether a cut was observed: no offered byte arrived, or a connection was refused. */
export function isProved({ offeredBytes, deliveredBytes, isRefused }: Cut): boolean {
  return isRefused || (offeredBytes !== null && offeredBytes > 0 && deliveredBytes === 0);
}

/** The evidence holds one record for each link, or is one itself. */
function sumOf(evidence: JsonValue, name: string): number | null {
  const own = fieldOf(evidence, name);
  if (typeof own === "number") return own;
  if (evidence === null || typeof evidence !== "object" || Array.isArray(evidence)) return null;
  const parts = Object.values(evidence).flatMap((part: JsonValue) => numberIn(part, name) ?? []);
  return parts.length === 0 ? null : parts.reduce((sum, value) => sum + value, 0);
}
