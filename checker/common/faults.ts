// Turns the events of each fault into one `FaultSpan`, and says which faults count.
//
// Minos cannot know the exact moments at which a fault began and ended, so it records four:
//
//   requested     confirmedOn          healRequested     confirmedOff
//       |--------------|=====================|----------------|
//        may be active    certainly active     may be active
//
// The outer interval is used to excuse the system: it need not serve while a fault may be active. The inner interval
// is used to claim that something was tested.
import type { FaultEvent, FaultEvidence, FaultStage, HistoryEvent, LinkEvidence, TimeNs } from "../../history/index.js";

export interface FaultSpan {
  /** The fault's index in the schedule. */
  readonly fault: number;
  readonly kind: string;
  /** Nodes, or directions of links such as "n1>n2". */
  readonly targets: readonly string[];
  /** A name that related faults share, such as the repeated cuts of a flapping link. They count as one disturbance. */
  readonly series: string | null;
  /**
   * The fault is a step of an exact sequence (docs/faults.md#sequences). A step does not wait for a target or for
   * traffic, so it often shows no effect.
   */
  readonly isStep?: true;
  /** The number of the fault's trial (docs/faults.md#trials), if it has one. */
  readonly trial?: number;
  /** The number of the fault's sequence within that trial, if it has one. */
  readonly sequence?: number;
  /** Nobody has asked for this particular fault (see `toleratedMisses`). */
  readonly mayMiss?: true;
  /** The fault only accompanies the other faults of its trial, and gives way to them. */
  readonly isBackground?: true;
  /** The fault is meant to meet an idle system, so the load has rested before it. */
  readonly followsRest?: true;
  /** The load has stopped when the fault took effect, so that no further operation could help the system. */
  readonly stopsLoad?: true;
  /**
   * This field and the next three are the moments in the picture above. Each is null if the fault never got that far.
   */
  readonly requested: TimeNs | null;
  readonly confirmedOn: TimeNs | null;
  readonly healRequested: TimeNs | null;
  readonly confirmedOff: TimeNs | null;
  /** Why the fault was skipped (`void`) or not seen at its target (`unconfirmed`). Null if neither happened. */
  readonly trouble: { readonly stage: "void" | "unconfirmed"; readonly why: string } | null;
  /**
   * When Minos gave up waiting for the system to come back from the fault. Absent if it did not (see `awaitsSystem`).
   */
  readonly systemMissedAt?: TimeNs;
  /** The fault was skipped because its group had no leader. */
  readonly lackedLeader?: true;
  /**
   * The fault should crash a node at a crash point, and its target makes no such call to the file system. An example is
   * a gateway that writes no files. Or the fault waited for an election, a catch-up or the like, and none came. Or
   * Kubernetes kept it from having an effect, as a disruption budget does.
   */
  readonly isInapplicable?: true;
  /** The fault should break client connections in a relay (a proxy) of Minos, but no client connected through it. */
  readonly isBypassed?: true;
  /** The fault changed a clock by no more than the system must tolerate. */
  readonly isTolerated?: true;
  /** The bytes that were sent into the affected links, and those that came out. Null if no bytes were counted. */
  readonly offeredBytes: number | null;
  readonly deliveredBytes: number | null;
  /** Link directions without traffic, where the fault could not show. */
  readonly unusedLinks?: readonly string[];
  /** The evidence for each link direction that was cut and used. Empty for other faults. */
  readonly cuts: readonly Cut[];
}

/**
 * What a fault can take away: a node that does not run, a direction of a link such as "n1>n2", the way from the clients
 * to a node, or the way from a node to all that is not on its machine.
 */
export type LossKind = "node" | "link" | "clients" | "machine";

/** The evidence that one direction of a link was cut. */
export interface Cut {
  readonly link: string;
  /** The bytes that were sent into the link. Null if the evidence is a connection attempt instead of bytes. */
  readonly offeredBytes: number | null;
  readonly deliveredBytes: number | null;
  /** Whether an attempt to connect over the link was refused. */
  readonly isRefused: boolean;
}

/** The faults of a history, in the order of the schedule. */
export function faultSpans(events: readonly HistoryEvent[]): readonly FaultSpan[] {
  const stages = events.filter((event) => event.type === "fault");
  const stagesOf = Map.groupBy(stages, ({ fault }) => fault);
  return [...stagesOf].map(([fault, stages]) => spanOf(fault, stages)).sort((left, right) => left.fault - right.fault);
}

const inapplicableCauses = [
  "no-crash-point",
  "no-transition",
  "no-request",
  "eviction-refused",
  "never-reached",
] as const;

/** Makes the span of the fault with this index in the schedule. `stages` are all its events. */
function spanOf(fault: number, stages: readonly FaultEvent[]): FaultSpan {
  const timeOf = (wanted: FaultStage): TimeNs | null => stages.find(({ stage }) => stage === wanted)?.time ?? null;
  const [first] = stages;
  const confirmed = stages.find(({ stage }) => stage === "confirmed-on");
  const failed = stages.find(({ stage }) => stage === "void" || stage === "unconfirmed");

  // The evidence of a skipped or unconfirmed fault may show a harmless reason, such as links without traffic. That
  // excuse is not accepted if the call that should inject the fault has failed, because the failed call may be the real
  // reason why the fault showed no effect.
  const excuse = failed?.evidence.call_error === undefined ? failed?.evidence : undefined;
  const cause = excuse?.no_effect?.cause;
  const unusedLinks = unusedLinksIn(confirmed?.evidence ?? excuse);

  const links = confirmed?.evidence.links ?? {};
  const cutLinks =
    confirmed?.kind === "partition" ? confirmed.targets.filter((link) => !unusedLinks.includes(link)) : [];
  const missedEnd = stages.find((event) => confirmed !== undefined && event.stage === "unconfirmed");
  const firstTarget = confirmed?.evidence.nodes?.[confirmed.targets[0] ?? ""];

  return {
    fault,
    kind: first?.kind ?? "unknown",
    targets: confirmed?.targets ?? first?.targets ?? [],
    series: first?.spec.series ?? null,
    // Only a step has a start time of its own in the schedule.
    ...(first?.spec.start_ms === undefined ? {} : { isStep: true }),
    ...(first?.spec.trial === undefined ? {} : { trial: first.spec.trial }),
    ...(first?.spec.sequence === undefined ? {} : { sequence: first.spec.sequence }),
    ...(first?.spec.may_miss === true ? { mayMiss: true } : {}),
    ...(first?.spec.background === true ? { isBackground: true } : {}),
    ...(first?.spec.idle_ms === undefined ? {} : { followsRest: true }),
    ...(first?.spec.stops_load === true ? { stopsLoad: true } : {}),
    requested: timeOf("requested"),
    confirmedOn: timeOf("confirmed-on"),
    healRequested: timeOf("heal-requested"),
    confirmedOff: timeOf("confirmed-off"),
    trouble: failed === undefined ? null : troubleOf(failed),
    ...(missedEnd !== undefined && awaitsSystem(missedEnd) ? { systemMissedAt: missedEnd.time } : {}),
    ...(cause === "no-leader" ? { lackedLeader: true } : {}),
    ...(inapplicableCauses.some((listed) => listed === cause) ? { isInapplicable: true } : {}),
    ...(cause === "relay-bypassed" ? { isBypassed: true } : {}),
    ...(firstTarget?.clock_is_tolerated === true ? { isTolerated: true } : {}),
    offeredBytes: sumOfCounts(Object.values(links).map((link) => link.offered_bytes)),
    deliveredBytes: sumOfCounts(Object.values(links).map((link) => link.delivered_bytes)),
    cuts: cutLinks.map((link) => cutOf(link, links[link])),
    ...(unusedLinks.length === 0 ? {} : { unusedLinks }),
  };
}

/**
 * Whether a fault's end was not confirmed because of the system: a node did not get ready, or the members did not
 * complete a change. Any other end is the work of Minos alone. It is often confirmed by a measurement, such as that of
 * a link's delay, which a busy machine can spoil. And a node stays down if the call that should start it has failed.
 */
function awaitsSystem({ kind, evidence }: FaultEvent): boolean {
  if (kind.startsWith("member-") || kind === "upgrade-node") return true;

  return Object.values(evidence.nodes ?? {}).some(({ state = "running", not_ready: whyNotReady }) =>
    state === "running" ? whyNotReady !== undefined : state === "exited" && evidence.call_error === undefined,
  );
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

  const nodes = Object.entries(seen.nodes ?? {});
  const isBlank = Object.keys(seen).length === 1 && nodes.every(([, node]) => Object.keys(node).length === 0);
  if (callError === undefined && nodes.length > 0 && isBlank)
    return `Minos saw no sign of it on ${nodes.map(([name]) => name).join(", ")}`;

  return (callError ?? seen.missing ?? JSON.stringify(seen)).slice(0, maxQuotedLength);
}

/** Whether a fault stayed unconfirmed because all its targets are links over which the nodes send nothing. */
export function hitOnlyUnusedLinks({ confirmedOn, targets, unusedLinks = [] }: FaultSpan): boolean {
  return confirmedOn === null && unusedLinks.length > 0 && targets.every((link) => unusedLinks.includes(link));
}

/** Whether Minos asked for a fault, and the system's own set-up ruled it out, as a disruption budget does an eviction. */
export const wasRuledOut = ({ isInapplicable, requested }: FaultSpan): boolean =>
  isInapplicable === true && requested !== null;

/** Whether the system does nothing where the fault acts. A run that has other faults can be valid without this one. */
export const cannotHaveEffect = (fault: FaultSpan): boolean =>
  fault.isInapplicable === true || fault.isBypassed === true || hitOnlyUnusedLinks(fault);

/** One fault may miss for every 50 that are planned (see `toleratedMisses`). */
const faultsPerToleratedMiss = 50;
/** A miss is tolerated only if the same kind of fault has worked at least this often in the run. */
const minConfirmationsOfKind = 10;

/**
 * The faults that found no target or showed no effect, and that the run can be valid without.
 *
 * Normally each planned fault must be confirmed. But among hundreds of faults, one nearly always misses, and the
 * remaining faults still test more than any short run does. A fault that may still be active is never tolerated.
 */
export function toleratedMisses(faults: readonly FaultSpan[]): readonly FaultSpan[] {
  const backgrounds = faults.filter(({ isBackground }) => isBackground);
  const unasked = faults.filter(({ mayMiss, isBackground }) => mayMiss && !isBackground);
  const steps = faults.filter(({ isStep, isInapplicable, mayMiss }) => isStep && !isInapplicable && !mayMiss);
  const others = faults.filter(({ isStep, isBackground, mayMiss }) => !isStep && !isBackground && !mayMiss);

  // A hunt draws from every kind of fault, and nobody has asked for a particular one. A trial whose faults cannot show
  // on this system counts as untried (run/judge/reached.ts), and must not void what the other trials have tested.
  const hasTriedAnything = faults.some(({ confirmedOn, isBackground }) => confirmedOn !== null && !isBackground);

  return [
    ...missesUpTo(1, backgrounds),
    ...missesUpTo(toleratedShareOfSteps, steps),
    ...missesUpTo(hasTriedAnything ? 1 : 0, unasked),
    ...toleratedSingleMisses(others),
  ];
}

const isCertainlyOver = ({ requested, confirmedOff }: FaultSpan): boolean =>
  requested === null || confirmedOff !== null;

/** One step often takes away the target or the traffic that the next step needs, so most of them may miss. */
const toleratedShareOfSteps = 2 / 3;

/** The misses among these faults that are certainly over. None if more than this share of the faults has missed. */
function missesUpTo(share: number, faults: readonly FaultSpan[]): readonly FaultSpan[] {
  const missed = faults.filter(({ confirmedOn }) => confirmedOn === null);
  return missed.length <= share * faults.length ? missed.filter(isCertainlyOver) : [];
}

/**
 * The misses that are tolerated among the faults that somebody has asked for, and that wait for their confirmations.
 */
function toleratedSingleMisses(faults: readonly FaultSpan[]): readonly FaultSpan[] {
  const applicable = faults.filter((fault) => !cannotHaveEffect(fault));
  const missed = applicable.filter(({ confirmedOn }) => confirmedOn === null);
  if (missed.length > applicable.length / faultsPerToleratedMiss) return [];

  const confirmed = faults.filter(({ confirmedOn, confirmedOff }) => confirmedOn !== null && confirmedOff !== null);
  return missed.filter((miss) => {
    const confirmedOfKind = confirmed.filter(({ kind }) => kind === miss.kind);
    const lastConfirmed = confirmedOfKind.at(-1)?.fault ?? 0;
    // Two misses after the last confirmed fault of a kind suggest that this kind has stopped working. So only one such
    // miss is tolerated.
    const missedSince = missed.filter(({ kind, fault }) => kind === miss.kind && fault > lastConfirmed);
    return confirmedOfKind.length >= minConfirmationsOfKind && missedSince.length <= 1 && isCertainlyOver(miss);
  });
}

/**
 * Groups faults into *disturbances*. Faults belong to the same disturbance if they are in one series, or if they
 * overlap in time and share a node. The requirements of test strength apply to a whole disturbance, because its single
 * faults may be too short to meet them.
 */
export function disturbances(faults: readonly FaultSpan[]): readonly (readonly FaultSpan[])[] {
  let groups: (readonly FaultSpan[])[] = [];
  for (const fault of faults) {
    // The fault merges all groups that it touches into one.
    const merged = [fault];
    const untouched: (readonly FaultSpan[])[] = [];
    for (const group of groups) {
      if (group.some((member) => belongTogether(fault, member))) merged.push(...group);
      else untouched.push(group);
    }
    groups = [...untouched, merged];
  }
  return groups;
}

function belongTogether(left: FaultSpan, right: FaultSpan): boolean {
  if (left.series !== null && left.series === right.series) return true;
  if (!overlapInTime(left, right)) return false;

  const rightNodes = new Set(affectedNodes(right));
  return affectedNodes(left).some((node) => rightNodes.has(node));
}

function overlapInTime(left: FaultSpan, right: FaultSpan): boolean {
  const leftBeganNs = left.requested ?? left.confirmedOn;
  const rightBeganNs = right.requested ?? right.confirmedOn;
  if (leftBeganNs === null || rightBeganNs === null) return false;
  return leftBeganNs <= (right.healRequested ?? Infinity) && rightBeganNs <= (left.healRequested ?? Infinity);
}

/** The nodes that a fault targets, including both ends of each link. */
export const affectedNodes = ({ targets }: Pick<FaultSpan, "targets">): readonly string[] =>
  targets.flatMap((target) => target.split(">"));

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
