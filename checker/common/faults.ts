// The faults of a run as intervals. The widest interval, from the request to the confirmed heal,
// counts in the system's favour. The narrowest, from the confirmation to the heal request, counts as evidence.
import type { FaultEvent, FaultEvidence, FaultStage, HistoryEvent, LinkEvidence, TimeNs } from "../../history/index.js";
import { groupBy } from "./values.js";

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
  readonly isInapplicable?: true;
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
  const stagesOf = groupBy(stages, ({ fault }) => fault);
  return [...stagesOf].map(([fault, stages]) => spanOf(fault, stages)).sort((left, right) => left.fault - right.fault);
}

function spanOf(fault: number, stages: readonly FaultEvent[]): FaultSpan {
  const timeOf = (wanted: FaultStage): TimeNs | null => stages.find(({ stage }) => stage === wanted)?.time ?? null;
  const [first] = stages;
  const confirmed = stages.find(({ stage }) => stage === "confirmed-on");
  const failed = stages.find(({ stage }) => stage === "void" || stage === "unconfirmed");

  // If a call failed and nothing was seen, the call may be why. Silent links or a bypassed relay then excuse nothing.
  const excuse = failed?.evidence.call_error === undefined ? failed?.evidence : undefined;
  const cause = excuse?.no_effect?.cause;
  const unusedLinks = unusedLinksIn(confirmed?.evidence ?? excuse);

  const links = confirmed?.evidence.links ?? {};
  const cutLinks =
    confirmed?.kind === "partition" ? confirmed.targets.filter((link) => !unusedLinks.includes(link)) : [];
  const firstTarget = confirmed?.evidence.nodes?.[confirmed.targets[0] ?? ""];

  return {
    fault,
    kind: first?.kind ?? "unknown",
    targets: confirmed?.targets ?? first?.targets ?? [],
    series: first?.spec.series ?? null,
    ...(first?.spec.start_ms === undefined ? {} : { isStep: true }),
    requested: timeOf("requested"),
    confirmedOn: timeOf("confirmed-on"),
    healRequested: timeOf("heal-requested"),
    confirmedOff: timeOf("confirmed-off"),
    trouble: failed === undefined ? null : troubleOf(failed),
    ...(cause === "no-leader" ? { lackedLeader: true } : {}),
    ...(cause === "no-crash-point" ? { isInapplicable: true } : {}),
    ...(cause === "relay-bypassed" ? { isBypassed: true } : {}),
    ...(firstTarget?.clock_is_tolerated === true ? { isTolerated: true } : {}),
    offeredBytes: sumOfCounts(Object.values(links).map((link) => link.offered_bytes)),
    deliveredBytes: sumOfCounts(Object.values(links).map((link) => link.delivered_bytes)),
    cuts: cutLinks.map((link) => cutOf(link, links[link])),
    ...(unusedLinks.length === 0 ? {} : { unusedLinks }),
  };
}

function unusedLinksIn(evidence: FaultEvidence | undefined): readonly string[] {
  const links = Object.entries(evidence?.links ?? {});
  return links.filter(([, link]) => link.unused === true).map(([name]) => name);
}

function troubleOf({ stage, evidence }: FaultEvent): FaultSpan["trouble"] {
  return { stage: stage === "void" ? "void" : "unconfirmed", why: describeFailure(evidence) };
}

/** A verdict quotes no more than this of an error or of raw evidence. */
const maxQuotedLength = 200;

/** Says why a fault was skipped or not confirmed, by the most telling part of its evidence. */
function describeFailure({ call_error: callError, ...seen }: FaultEvidence): string {
  const notReady = Object.entries(seen.nodes ?? {}).filter(([, node]) => node.not_ready !== undefined);
  if (callError === undefined && seen.no_effect !== undefined) return seen.no_effect.message.slice(0, maxQuotedLength);
  if (notReady.length > 0) return notReady.map(([name, node]) => `${name} was not ready: ${node.not_ready}`).join("; ");

  return (callError ?? seen.missing ?? JSON.stringify(seen)).slice(0, maxQuotedLength);
}

/** Whether a fault hit only unused links. Such a fault does not count. */
export function hitOnlyUnusedLinks({ confirmedOn, targets, unusedLinks = [] }: FaultSpan): boolean {
  return confirmedOn === null && unusedLinks.length > 0 && targets.every((link) => unusedLinks.includes(link));
}

/** Whether the system does nothing where the fault acts. A run with other faults can do without it. */
export const cannotHaveEffect = (fault: FaultSpan): boolean =>
  fault.isInapplicable === true || fault.isBypassed === true || hitOnlyUnusedLinks(fault);

/** A run may miss one in so many faults, if the same kind has worked at least `provenAfter` times. */
const missOneIn = 50;
const provenAfter = 10;

/**
 * The few faults of a long run that found no target or showed no effect, and that it can do without.
 * Among hundreds there is nearly always one, and the others show more than any short run.
 * A fault that may still be on is never among them, and neither is a kind that has stopped working.
 * Steps often leave each other no target or no traffic, so it is enough that a third of them have shown an effect.
 */
export function toleratedMisses(all: readonly FaultSpan[]): readonly FaultSpan[] {
  const steps = all.filter(({ isStep }) => isStep);
  const unseen = steps.filter(({ confirmedOn }) => confirmedOn === null);
  const over = unseen.filter(({ requested, confirmedOff }) => requested === null || confirmedOff !== null);
  return [...(3 * unseen.length <= 2 * steps.length ? over : []), ...fewMisses(all.filter(({ isStep }) => !isStep))];
}

function fewMisses(faults: readonly FaultSpan[]): readonly FaultSpan[] {
  const confirmed = faults.filter(({ confirmedOn, confirmedOff }) => confirmedOn !== null && confirmedOff !== null);
  const missed = faults.filter((fault) => fault.confirmedOn === null && !cannotHaveEffect(fault));
  if (missed.length > faults.filter((fault) => !cannotHaveEffect(fault)).length / missOneIn) return [];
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

function cutOf(link: string, evidence: LinkEvidence | undefined): Cut {
  return {
    link,
    offeredBytes: evidence?.offered_bytes ?? null,
    deliveredBytes: evidence?.delivered_bytes ?? null,
    isRefused: evidence?.refused === true,
  };
}

/** Whether a cut was observed: no offered byte arrived, or a connection was refused. */
export function isProved({ offeredBytes, deliveredBytes, isRefused }: Cut): boolean {
  return isRefused || (offeredBytes !== null && offeredBytes > 0 && deliveredBytes === 0);
}

/** The sum of the counts that were taken, or null if none was. */
function sumOfCounts(counts: readonly (number | undefined)[]): number | null {
  const taken = counts.filter((count) => count !== undefined);
  return taken.length === 0 ? null : taken.reduce((sum, count) => sum + count, 0);
}
