// Explains why a group of replicas stayed unavailable after all faults had ended: what each node waited for, and which
// messages it repeated without success. The result is a list of steps, the numbered sentences of `causal-trace.ts`.
import type { TraceEvent } from "../../../cluster/index.js";
import { plural } from "../../../common/index.js";
import type { Membership } from "./quorums.js";
import { compareBallots } from "./replicas.js";
import { step, type TraceEventOf, type TraceStep } from "./steps.js";

/** A message counts as unsuccessful if it is sent this often. */
const minRepeats = 5;
/** At most this many waiting nodes get a step, those that have waited longest. */
const maxNodes = 4;
/** A message that arrived at most this long before a node's state changed counts as the cause of that change. */
const maxReactionNs = 1e6;

/** The last state of a node that is up at the end of the trace. */
interface FinalState {
  readonly event: TraceEventOf<"state">;
  /** When the node's role, phase, promised ballot or leader last changed. */
  readonly sinceNs: number;
}

/**
 * The steps that explain an unavailable group, or none if all nodes seem to work. The last fault ended at
 * `quietSinceNs`.
 */
export function stuckSteps(
  events: readonly TraceEvent[],
  groups: Membership,
  quietSinceNs: number,
): readonly TraceStep[] {
  const finalStates = lastStates(events);
  // The phases are those of Paxos. A follower that is in sync with its leader is in the phase `accept`. A follower in
  // any other phase is waiting.
  const waiting = [...finalStates.values()].filter(
    ({ event: { state } }) => state.role !== "leader" && state.phase !== "accept",
  );
  // The node that has waited longest also gets a step for the message after which it began to wait.
  const steps = waiting
    .toSorted((a, b) => a.sinceNs - b.sinceNs)
    .slice(0, maxNodes)
    .flatMap((finalState, index) => [
      ...(index === 0 ? triggerStep(events, finalState) : []),
      waitingStep(events, finalState, quietSinceNs),
    ]);

  const leaders = [...finalStates.values()].filter(({ event: { state } }) => state.role === "leader");
  return [...steps, ...leaders.flatMap((leader) => stalledLeaderStep(leader, events, groups))];
}

function lastStates(events: readonly TraceEvent[]): ReadonlyMap<string, FinalState> {
  const last = new Map<string, FinalState>();
  for (const event of events) {
    if (event.what === "crash" && event.node !== null) last.delete(event.node);
    if (event.what !== "state" || event.node === null) continue;

    const before = last.get(event.node);
    const { role, phase, promised, leader } = event.state;
    const stateBefore = before?.event.state;
    const isUnchanged =
      stateBefore?.role === role &&
      stateBefore.phase === phase &&
      stateBefore.promised === promised &&
      stateBefore.leader === leader;
    last.set(event.node, { event, sinceNs: isUnchanged && before !== undefined ? before.sinceNs : event.time_ns });
  }
  return last;
}

/** A step for the message after which a node began to wait, if there is one. */
function triggerStep(events: readonly TraceEvent[], { event, sinceNs }: FinalState): readonly TraceStep[] {
  const received = events.findLast(
    (candidate): candidate is TraceEventOf<"receive"> =>
      candidate.what === "receive" &&
      candidate.node === event.node &&
      candidate.time_ns <= sinceNs &&
      candidate.time_ns > sinceNs - maxReactionNs &&
      candidate.message.topic === "agreement",
  );
  const send = events.find(
    (candidate): candidate is TraceEventOf<"send"> => candidate.what === "send" && candidate.id === received?.id,
  );
  if (received === undefined || send === undefined || event.node === null) return [];

  const { promised } = event.state;
  const isStale = send.message.ballot !== undefined && compareBallots(send.message.ballot, promised) < 0;
  const staleNote = isStale ? `, of a ballot that is over: ${event.node} has promised ${promised}` : "";
  const text = `${event.node} receives from ${received.from}: ${send.message.text}${staleNote}.`;
  return [step(received.time_ns, event.node, text, [received.id])];
}

/** A step that says in which phase a node waits, and which message it repeats most often. */
function waitingStep(events: readonly TraceEvent[], { event, sinceNs }: FinalState, quietSinceNs: number): TraceStep {
  const { node, state } = event;
  const sent = events
    .filter((candidate) => candidate.what === "send")
    .filter((send) => send.node === node && send.message.topic === "agreement")
    .filter((send) => send.time_ns >= Math.max(quietSinceNs, sinceNs));
  const byReceiverAndKind = Map.groupBy(sent, ({ to, message }) => `${to} ${message.kind}`);
  // `repeated` holds the sends of the message that the node repeated most often, if it did so often enough.
  const [repeated] = [...byReceiverAndKind.values()]
    .filter((sends) => sends.length >= minRepeats)
    .toSorted((a, b) => b.length - a.length);

  const [first] = repeated ?? [];
  let repetition = "";
  if (first !== undefined && repeated !== undefined) {
    const asksOtherNode = state.leader !== null && state.leader !== first.to;
    const leaderNote = asksOtherNode ? `, though it takes ${state.leader} for its leader` : "";
    repetition = ` It sends ${first.message.kind} to ${first.to} ${repeated.length} times without success${leaderNote}.`;
  }

  const text = `${node ?? ""} waits in phase “${state.phase}” from here to the end.${repetition}`;
  return { ...step(sinceNs, node, text, first === undefined ? [] : [first.id]), kind: "wrong" };
}

/** A step for a leader whose log ends with entries that were never decided (committed). */
function stalledLeaderStep(
  { event }: FinalState,
  events: readonly TraceEvent[],
  groups: Membership,
): readonly TraceStep[] {
  const { node, state } = event;
  if (node === null || state.decided >= state.length) return [];

  const members = groups.get(node)?.length;
  const ofMembers = members === undefined ? "" : ` of its ${members} nodes`;
  // The step is placed at the moment when the leader first held an entry that was never decided.
  const stallBegins = events.find(
    (candidate) =>
      candidate.what === "state" &&
      candidate.node === node &&
      candidate.state.promised === state.promised &&
      candidate.state.decided === state.decided &&
      candidate.state.length > state.decided,
  );

  const text =
    `${node} leads ${state.promised}: from here on its log grows to ${plural(state.length, "entry", "entries")}, but no more than ` +
    `${state.decided} are ever decided, because a majority${ofMembers} does not accept them.`;
  return [step((stallBegins ?? event).time_ns, node, text)];
}
