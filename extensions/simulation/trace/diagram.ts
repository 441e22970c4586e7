// Prepares the data for the report's diagram of messages. A whole trace, with every message and disk write of a run, is
// too large for a report. So this file finds the causal trace, the few numbered steps that explain the violation
// (`causal-trace.ts`), and keeps the events that are nearest to those steps in time. `../viewer/` draws them.
import type { Rule } from "./steps.js";
import type { TraceDocument, TraceEvent } from "../../../cluster/index.js";
import type { Violation } from "../../../checker/index.js";
import { byName, nearest, type FaultRecord, type GroupRecord, type OperationEvents } from "../../../reports/index.js";
import { findBreaches } from "./breaches.js";
import { withHeartbeats, withoutInFlight } from "./program-steps.js";
import { requestsOf, causalTraceOf, type CausalTrace } from "./causal-trace.js";

/** A report holds at most this many events of a trace. */
const maxEvents = 12_000;
/** At most this many of the kept events are heartbeats. */
const maxHeartbeats = 3_000;
/** Replaces `maxEvents` for a run without a violation, whose diagram only shows a sample of what the nodes do. */
const maxEventsOfValidRun = 3_000;

export interface Diagram {
  readonly nodes: readonly string[];
  readonly events: readonly TraceEvent[];
  /** The few numbered steps that explain the violation, or null if there is no violation. */
  readonly causalTrace: CausalTrace | null;
  /** The span of time that the diagram shows at first. */
  readonly fromNs: number;
  readonly toNs: number;
  /** How many events of the trace are missing from `events`. */
  readonly leftOut: number;
}

export interface DiagramInput {
  readonly trace: TraceDocument;
  readonly violations: readonly Violation[];
  readonly operations: readonly OperationEvents[];
  readonly faults: readonly FaultRecord[];
  readonly groups: readonly GroupRecord[];
}

/** Whether an event is a "heartbeat": one of the constant messages of the failure detector or of the election. */
export function isHeartbeat(event: TraceEvent): boolean {
  if (event.what !== "send" && event.what !== "receive") return false;
  return event.message.topic === "liveness" || event.message.topic === "election";
}

const quorumRules: readonly Rule[] = ["decided without a quorum", "answered without a quorum"];

/** Returns null if the trace has no events. */
export function buildDiagram(input: DiagramInput): Diagram | null {
  const { trace, groups, violations } = input;
  // An opaque trace comes from a Maelstrom program. It has messages and log lines, but no states or disk writes.
  const isOpaque = trace.header.opaque === true;
  const events = isOpaque && violations.length > 0 ? withHeartbeats(withoutInFlight(trace.events)) : trace.events;
  if (events.length === 0) return null;

  // `members` gives, for each node, all members of its replica group. A breach is a broken rule of consensus.
  const members = new Map(
    groups.flatMap(({ nodes }) => nodes.map(({ node }) => [node, nodes.map((member) => member.node)] as const)),
  );
  const allBreaches = violations.length === 0 ? [] : findBreaches(events, members, requestsOf({ ...input, events }));
  // A trace does not say who was a member when. So if the members changed, a quorum cannot be counted, and breaches of
  // the rules about quorums are dropped.
  const changesMembers = input.faults.some(({ kind }) => kind.startsWith("member-"));
  const breaches = allBreaches.filter(({ rule }) => {
    // All rules except the invariants are checked against the states and writes of nodes, which an opaque trace lacks.
    if (isOpaque) return rule === "an invariant";
    return !changesMembers || !quorumRules.includes(rule);
  });

  const causalTrace = causalTraceOf({ ...input, events, breaches, groups: members, isOpaque });
  const { fromNs, toNs } = causalTrace ?? defaultWindow(input);
  // The steps of an opaque trace can span a whole run, from a write to the final read. So the events near each step
  // are kept, and not those of the whole span.
  const moments = isOpaque ? (causalTrace?.steps ?? []).map(({ timeNs }) => timeNs) : [];
  const kept = selectEvents(events, fromNs, toNs, violations.length === 0 ? maxEventsOfValidRun : maxEvents, moments);

  const nodes = [...new Set(events.flatMap(({ node }) => node ?? []))].toSorted(byName);
  const leftOut = trace.header.dropped + events.length - kept.length;
  return { nodes, events: kept, causalTrace, fromNs, toNs, leftOut };
}

/**
 * The span that the diagram shows at first if there is no violation: around the first fault, or else the first
 * operation. A long trace may have lost its early events to save space, so the span never begins before the trace does.
 */
function defaultWindow({ faults, operations, trace }: DiagramInput): Pick<Diagram, "fromNs" | "toNs"> {
  const beginNs = trace.events[0]?.time_ns ?? 0;
  const firstFault = faults.find(
    ({ state, confirmedOnNs }) => state === "confirmed" && (confirmedOnNs ?? 0) >= beginNs,
  );
  const centreNs = Math.max(firstFault?.confirmedOnNs ?? operations[0]?.call.time ?? 0, beginNs + 10e6);
  return { fromNs: centreNs - 10e6, toNs: centreNs + 50e6 };
}

/**
 * Keeps at most `max` events, in their order: those nearest to the span, or to `moments` if there are any.
 * Heartbeats are kept only if fewer than `max` other events remain.
 */
export function selectEvents(
  events: readonly TraceEvent[],
  fromNs: number,
  toNs: number,
  max: number,
  moments: readonly number[] = [],
): readonly TraceEvent[] {
  const distance = ({ time_ns: ns }: TraceEvent): number =>
    moments.length > 0
      ? Math.min(...moments.map((momentNs) => Math.abs(momentNs - ns)))
      : Math.max(0, fromNs - ns, ns - toNs);

  const others = events.filter((event) => !isHeartbeat(event));
  const important = nearest(others, max, distance);
  const heartbeats = nearest(events.filter(isHeartbeat), Math.min(maxHeartbeats, max - important.length), distance);
  const kept = new Set([...important, ...heartbeats]);
  return events.filter((event) => kept.has(event));
}
