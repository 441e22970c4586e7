// Counts the transitions of a history, such as elections and catch-ups, and those that a fault has interrupted.
//
//   cut of n3   |------------|
//   slow link            |-------------------------|
//   catch-up of n3            |--------------|
//   kill of its source                |--------|
//
// Three faults touch this catch-up, and only the kill interrupts it. The cut has caused it, and the slow link has
// stretched it. So a fault counts only if it was confirmed, began inside the transition, hit a node or a link that took
// part, and did more than slow it down. Where a time is uncertain, the transition does not count as interrupted.
import {
  nodeEvents,
  runnerEvents,
  transitionKinds,
  type FaultEvent,
  type HistoryEvent,
  type TimeNs,
  type Transition,
  type TransitionKind,
} from "../../history/index.js";
import { builtInKinds, faultOf } from "../faults/index.js";

export interface TransitionCount {
  readonly seen: number;
  /** How many of those a fault has interrupted. */
  readonly interrupted: number;
}

export type TransitionCounts = Readonly<Record<TransitionKind, TransitionCount>>;

/** A confirmed fault that can interrupt a transition. */
interface Hit {
  readonly requestedNs: TimeNs;
  /** When the fault took effect. Some faults prepare or wait for a while after their request. */
  readonly effectNs: TimeNs;
  readonly targets: readonly string[];
}

/** Counts each kind of transition. `events` need not include the operations, so `History.others` is enough. */
export function countTransitions(events: readonly HistoryEvent[]): TransitionCounts {
  const transitions = runnerEvents(events, "transition").map(({ detail }) => detail);
  const hits = hitsOf(events);

  const counts = transitionKinds.map((kind) => {
    const seen = transitions.filter((transition) => transition.kind === kind);
    const interrupted = seen.filter((transition) => hits.some((hit) => interrupts(hit, transition)));
    return [kind, { seen: seen.length, interrupted: interrupted.length }];
  });
  return Object.fromEntries(counts) as TransitionCounts;
}

function interrupts({ requestedNs, effectNs, targets }: Hit, transition: Transition): boolean {
  // A fault that was requested earlier may be the cause, even if a part of it takes effect inside the transition.
  const isInside = requestedNs > transition.began_ns && effectNs <= transition.ended_ns;
  return isInside && targets.some((target) => takesPart(target, transition));
}

/** Whether a node, or a link such as "n1>n2", takes part. If no peer is known, each link of the node does. */
function takesPart(target: string, { node, peers }: Transition): boolean {
  const ends = target.split(">");
  if (peers.length === 0) return ends.includes(node);
  return ends.every((end) => end === node || peers.includes(end));
}

function hitsOf(events: readonly HistoryEvent[]): readonly Hit[] {
  const faultEvents = events.filter((event) => event.type === "fault");
  const requests = faultEvents.filter(({ stage }) => stage === "requested");
  const requestTimes = new Map(requests.map(({ fault, time }) => [fault, time]));

  return faultEvents
    .filter((event) => event.stage === "confirmed-on" && canInterrupt(event))
    .flatMap((confirmation) => {
      const requestedNs = requestTimes.get(confirmation.fault);
      if (requestedNs === undefined) return [];
      return { requestedNs, effectNs: timeOfEffect(confirmation, requestedNs, events), targets: confirmation.targets };
    });
}

/** A fault of the clients names nodes too, but does nothing to them. A user's own kind of fault has no definition here. */
function canInterrupt({ kind }: FaultEvent): boolean {
  const definition = builtInKinds().get(kind);
  return definition?.onlySlows !== true && definition?.layer !== "clients";
}

function timeOfEffect(confirmation: FaultEvent, requestedNs: TimeNs, events: readonly HistoryEvent[]): TimeNs {
  const { kind, targets, evidence, time: confirmedNs } = confirmation;

  // Nobody knows in advance how long a fault waits for its crash point. The node's exit is the first certain effect.
  const waitedForPoint = Object.values(evidence.nodes ?? {}).some(({ crash_point: point }) => point !== undefined);
  if (waitedForPoint) {
    const exit = nodeEvents(events, "exited").find(({ node, time }) => time > requestedNs && targets.includes(node));
    return Math.min(confirmedNs, exit?.time ?? Infinity);
  }

  const preparationMs = builtInKinds().get(kind)?.beginsAfterMs?.(faultOf(confirmation)) ?? 0;
  return requestedNs + preparationMs * 1e6;
}
