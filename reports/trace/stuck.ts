// Explains why a group stayed unavailable after all faults had ended: what each node waited for,
// and which messages it repeated without success.
import { groupBy } from "../../checker/index.js";
import type { TraceEvent } from "../../cluster/index.js";
import type { Membership } from "./quorums.js";
import { compareBallots } from "./replicas.js";
import { step, type Of, type Step } from "./steps.js";

/** A message counts as unsuccessful if it is sent this often. */
const repeatsMin = 5;
const maxNodes = 4;
/** A message that arrived this recently may have caused a change. */
const reasonNs = 1e6;

interface Last {
  readonly event: Of<"state">;
  /** The time of the latest change of role, phase, promise or leader. */
  readonly sinceNs: number;
}

/** The steps that explain an unavailable group; empty if all nodes seem to work. */
export function stuckSteps(events: readonly TraceEvent[], groups: Membership, quietSinceNs: number): readonly Step[] {
  const last = lastStates(events);
  const waiting = [...last.values()].filter(
    ({ event: { state } }) => state.role !== "leader" && state.phase !== "accept",
  );
  const steps = waiting
    .toSorted((a, b) => a.sinceNs - b.sinceNs)
    .slice(0, maxNodes)
    .flatMap((one, at) => [...(at === 0 ? reasonOf(events, one) : []), waits(events, one, quietSinceNs)]);
  const leaders = [...last.values()].filter(({ event: { state } }) => state.role === "leader");
  return [...steps, ...leaders.flatMap((one) => leads(one, events, groups))];
}

function lastStates(events: readonly TraceEvent[]): ReadonlyMap<string, Last> {
  const last = new Map<string, Last>();
  for (const event of events) {
    if (event.what === "crash" && event.node !== null) last.delete(event.node);
    if (event.what !== "state" || event.node === null) continue;
    const before = last.get(event.node);
    const { role, phase, promised, leader } = event.state;
    const old = before?.event.state;
    const same = old?.role === role && old.phase === phase && old.promised === promised && old.leader === leader;
    last.set(event.node, { event, sinceNs: same && before !== undefined ? before.sinceNs : event.time_ns });
  }
  return last;
}

/** The message after which a node began to wait. */
function reasonOf(events: readonly TraceEvent[], { event, sinceNs }: Last): readonly Step[] {
  const heard = events.findLast(
    (one): one is Of<"receive"> =>
      one.what === "receive" &&
      one.node === event.node &&
      one.time_ns <= sinceNs &&
      one.time_ns > sinceNs - reasonNs &&
      one.message.topic === "agreement",
  );
  const send = events.find((one): one is Of<"send"> => one.what === "send" && one.id === heard?.id);
  if (heard === undefined || send === undefined || event.node === null) return [];
  const { promised } = event.state;
  const over = send.message.ballot !== undefined && compareBallots(send.message.ballot, promised) < 0;
  const why = over ? `, of a ballot that is over: ${event.node} has promised ${promised}` : "";
  const text = `${event.node} receives from ${heard.from}: ${send.message.text}${why}.`;
  return [step(heard.time_ns, event.node, text, [heard.id])];
}

function waits(events: readonly TraceEvent[], { event, sinceNs }: Last, quietSinceNs: number): Step {
  const { node, state } = event;
  const sent = events
    .filter((one) => one.what === "send")
    .filter((one) => one.node === node && one.message.topic === "agreement")
    .filter((one) => one.time_ns >= Math.max(quietSinceNs, sinceNs));
  const asked = groupBy(sent, ({ to, message }) => `${to} ${message.kind}`);
  const [repeated] = [...asked.values()]
    .filter((sends) => sends.length >= repeatsMin)
    .toSorted((a, b) => b.length - a.length);
  const [first] = repeated ?? [];
  const whom =
    first === undefined || repeated === undefined
      ? ""
      : ` It sends ${first.message.kind} to ${first.to} ${repeated.length} times without success` +
        `${state.leader === null || state.leader === first.to ? "" : `, though it takes ${state.leader} for its leader`}.`;
  const text = `${node ?? ""} waits in phase “${state.phase}” from here to the end.${whom}`;
  return { ...step(sinceNs, node, text, first === undefined ? [] : [first.id]), kind: "wrong" };
}

function leads({ event }: Last, events: readonly TraceEvent[], groups: Membership): readonly Step[] {
  const { node, state } = event;
  if (node === null || state.decided >= state.length) return [];
  const members = groups.get(node)?.length;
  const of = members === undefined ? "" : ` of its ${members} nodes`;
  // Place the step at the first entry that was never decided.
  const begins = events.find(
    (one) =>
      one.what === "state" &&
      one.node === node &&
      one.state.promised === state.promised &&
      one.state.decided === state.decided &&
      one.state.length > state.decided,
  );
  const text =
    `${node} leads ${state.promised}: from here on its log grows to ${state.length} entries, but no more than ` +
    `${state.decided} are ever decided, because a majority${of} does not accept them.`;
  return [step((begins ?? event).time_ns, node, text)];
}
