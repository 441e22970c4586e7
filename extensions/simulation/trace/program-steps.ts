// Finds the steps of a causal trace, the numbered sentences that explain a violation (`causal-trace.ts`), for a program
// that was written for Jepsen's Maelstrom. Minos knows nothing of that program's protocol, so it cannot check rules. It
// tells only what any trace of messages shows: which nodes took part in an answer, which messages are rare (those of an
// election, say), which came late, and what the nodes logged.
import { quantile } from "../../../checker/index.js";
import type { TraceEvent } from "../../../cluster/index.js";
import { byName, nearest } from "../../../reports/index.js";
import { step, type TraceEventOf, type TraceStep } from "./steps.js";

type Send = TraceEventOf<"send">;

/** A causal trace has at most this many steps for log lines. */
const maxLogs = 8;
const maxRareMessages = 10;
/** Whatever a node does within this time counts as its reaction to one event. */
const reactionNs = 1e6;
/** A message counts as a heartbeat if the same text is sent this often on its link. */
const minHeartbeatRepeats = 4;
/** A kind of message is rare if its count is below this share of the count of the most frequent kind. */
const rareShare = 0.5;
/** A message is late if it takes this many times as long as the median one. */
const lateFactor = 10;

const formatNames = (names: Iterable<string>): string =>
  new Intl.ListFormat("en-GB").format([...names].toSorted(byName));

/** Returns a function that says how many of the items have the same key as a given item. */
function occurrenceCounter<T>(items: readonly T[], keyOf: (item: T) => string): (item: T) => number {
  const counts = new Map<string, number>();
  for (const key of items.map(keyOf)) counts.set(key, (counts.get(key) ?? 0) + 1);
  return (item) => counts.get(keyOf(item)) ?? 0;
}

/** Writes the JSON in a text as `{term: 2, ok: true}`, so that a line can break in it. */
export const spaceJson = (text: string): string =>
  text.replaceAll(/(,?)"(\w+)":/g, (_, comma: string, name: string) => `${comma && ", "}${name}: `);

/** Matches the commas that removing a field leaves behind: after `{`, after another comma, or before `}`. */
const strayCommas = /(?<=[{,]),+|,+(?=\})/g;

/** A message in short, such as `vote {term: 2}`. The diagram's arrows show what answers what, so ids are left out. */
function briefOf({ message: { kind, text } }: Send): string {
  const fields = text
    .replace(`"type":${JSON.stringify(kind)}`, "")
    .replaceAll(/"(?:msg_id|in_reply_to)":\d+/g, "")
    .replaceAll(strayCommas, "");
  return fields === "{}" ? kind : `${kind} ${spaceJson(fields)}`;
}

/**
 * Marks messages as heartbeats (topic `liveness`), which the diagram hides at first. If the same message is sent often
 * on one link, all copies except the first are marked.
 */
export function withHeartbeats(events: readonly TraceEvent[]): readonly TraceEvent[] {
  const idsByContent = new Map<string, number[]>();
  for (const event of events) {
    if (event.what !== "send") continue;
    const key = `${event.node} ${event.to} ${event.fate} ${briefOf(event)}`;
    idsByContent.getOrInsert(key, []).push(event.id);
  }

  const repeatedIds = new Set(
    [...idsByContent.values()].flatMap((ids) => (ids.length < minHeartbeatRepeats ? [] : ids.slice(1))),
  );
  return events.map((event) =>
    "message" in event && repeatedIds.has(event.id)
      ? { ...event, message: { ...event.message, topic: "liveness" } }
      : event,
  );
}

/** Leaves out the messages that were still under way at the end of the run, as the diagram would show them as lost. */
export function withoutInFlight(events: readonly TraceEvent[]): readonly TraceEvent[] {
  const arrived = new Set(events.flatMap((event) => (event.what === "receive" ? event.id : [])));
  return events.filter((event) => event.what !== "send" || event.fate !== "sent" || arrived.has(event.id));
}

/**
 * Steps for the lines that the nodes wrote to standard error. If there are too many, lines that resemble few others
 * are preferred, and among those the latest.
 */
export function logSteps(events: readonly TraceEvent[]): readonly TraceStep[] {
  const logEvents = events.filter((event) => event.what === "log");
  // Of a stack trace, only the first frame is kept.
  const isStackFrame = (index: number): boolean => /^\s+at /.test(logEvents[index]?.text ?? "");
  // The lines are reversed, the latest first, because `nearest` below prefers the earlier item in a tie.
  const lines = logEvents.filter((_, index) => !(isStackFrame(index) && isStackFrame(index - 1))).toReversed();

  // Lines have the same form if they differ only in numbers or in trailing JSON.
  const countOfForm = occurrenceCounter(lines, ({ text }) => text.replaceAll(/\d+|[{[].*/g, ""));
  // Very frequent forms are dropped entirely. They usually come from a library that logs each message, and the diagram
  // shows the messages anyway.
  const candidates = lines.filter((line) => countOfForm(line) <= 2 * maxLogs);
  return nearest(candidates, maxLogs, countOfForm)
    .toReversed()
    .map(({ time_ns: ns, node, text }) => ({ ...step(ns, node, `${node} logs: ${text}`), kind: "log" }));
}

/**
 * Steps for the latest messages of rare kinds since `fromNs`, such as those of an election.
 * Equal messages in a row, such as a broadcast or the replies to it, share one step.
 */
export function rareMessageSteps(events: readonly TraceEvent[], fromNs: number): readonly TraceStep[] {
  const sends = events.filter((event) => event.what === "send");
  // Only messages that arrive are counted. A lost request gets no reply, so counting it would make replies seem rare.
  const arriving = sends.filter((send) => !isLost(send));
  const countOfKind = occurrenceCounter(arriving, ({ message }) => message.kind);
  const highestCount = sends.reduce((count, send) => Math.max(count, countOfKind(send)), 0);
  // If the run has only a few messages, all of them count as rare.
  const isRare = (send: Send): boolean =>
    sends.length <= 2 * maxRareMessages || countOfKind(send) < highestCount * rareShare;

  const groups: [Send, ...Send[]][] = [];
  for (const send of sends) {
    if (send.time_ns < fromNs || send.message.topic === "liveness" || !isRare(send)) continue;
    const last = groups.at(-1);
    if (last?.every((earlier) => shareStep(earlier, send)) === true) last.push(send);
    else groups.push([send]);
  }

  // If there are too many groups, those whose messages were all lost are dropped first, because a node that is cut off
  // may ask in vain again and again. Among the others, the latest are kept.
  const shown = nearest(groups.toReversed(), maxRareMessages, (group) => Number(group.every(isLost))).toReversed();
  // Each group becomes one step, which says "again" if an earlier step has the same message on the same link.
  return shown.map((group, index) => {
    const [first] = group;
    const isAgain = shown
      .slice(0, index)
      .some(
        ([earlier]) => earlier.node === first.node && earlier.to === first.to && briefOf(earlier) === briefOf(first),
      );
    return messageStep(group, isAgain);
  });
}

/** Whether two messages have the same content, and either leave one node at once or go to the same node. */
function shareStep(earlier: Send, later: Send): boolean {
  if (briefOf(earlier) !== briefOf(later)) return false;
  return earlier.node === later.node ? later.time_ns - earlier.time_ns < reactionNs : earlier.to === later.to;
}

const isLost = ({ fate }: Send): boolean => fate !== "sent" && fate !== "held by a cut";

/**
 * A step for the arrival of each message that took far longer than most, and was overtaken on its link.
 * Only the messages with an id in `shownMessages`, those that other steps mention, are considered.
 */
export function lateSteps(events: readonly TraceEvent[], shownMessages: ReadonlySet<number>): readonly TraceStep[] {
  const sends = new Map(events.filter((event) => event.what === "send").map((send) => [send.id, send]));
  // One trip for each message that arrived, in order of arrival.
  const trips = events.flatMap((event) => {
    const send = event.what === "receive" ? sends.get(event.id) : undefined;
    return send === undefined ? [] : { send, arrivedNs: event.time_ns, tookNs: event.time_ns - send.time_ns };
  });
  const timesNs = Float64Array.from(trips, ({ tookNs }) => tookNs);
  const medianNs = quantile(timesNs, 0.5) ?? 0;

  // A message was overtaken if one that was sent later on its link comes before it in `trips`.
  const isOvertaken = ({ node, to, time_ns: sentNs }: Send, index: number): boolean =>
    trips.slice(0, index).some(({ send }) => send.node === node && send.to === to && send.time_ns > sentNs);
  return trips.flatMap(({ send, arrivedNs, tookNs }, index) => {
    if (!shownMessages.has(send.id) || tookNs <= lateFactor * medianNs || !isOvertaken(send, index)) return [];
    const text = `${send.to} only now gets what ${send.node} sent ${Math.round(tookNs / 1e6)} ms ago: ${briefOf(send)}`;
    return step(arrivedNs, send.to, text);
  });
}

/** One step for equal messages from one node, or to one node: `n1 → n2 and n3: vote {term: 2} (lost to n3)`. */
export function messageStep(sends: readonly [Send, ...Send[]], isAgain = false): TraceStep {
  const [first] = sends;
  const from = new Set(sends.map(({ node }) => node ?? ""));
  const to = new Set(sends.map((send) => send.to));
  const lost = sends.filter(isLost).map((send) => (from.size > 1 ? `from ${send.node}` : `to ${send.to}`));
  let fate = "";
  if (lost.length === sends.length) fate = " (lost)";
  else if (lost.length > 0) fate = ` (lost ${formatNames(lost)})`;

  const again = isAgain ? ", again" : "";
  const text = `${formatNames(from)} → ${formatNames(to)}${again}: ${briefOf(first)}${fate}`;
  const ids = sends.map(({ id }) => id);
  return step(first.time_ns, first.node, text, ids);
}

/**
 * The nodes that can have taken part in the answer of the node `asked`, which is the node that got the request. Such a
 * node was reached from `asked` by a chain of messages, and another chain led back (Lamport's happened-before, 1978).
 * `between` holds the events from the request to the answer.
 */
function roundTripsOf(asked: string, between: readonly TraceEvent[]): readonly string[] {
  /** For each node that news of the request has reached, the nodes through which that news has passed. */
  const reachedBy = new Map<string | null, ReadonlySet<string>>([[asked, new Set([asked])]]);
  /** For each message's id, its sender's entry in `reachedBy` at the time of sending. */
  const reachedByMessage = new Map<number, ReadonlySet<string> | undefined>();
  for (const event of between) {
    if (event.what === "send") reachedByMessage.set(event.id, reachedBy.get(event.node));
    const nodesInMessage = event.what === "receive" ? reachedByMessage.get(event.id) : undefined;
    if (nodesInMessage !== undefined)
      reachedBy.set(event.node, new Set([event.node ?? "", ...nodesInMessage, ...(reachedBy.get(event.node) ?? [])]));
  }
  return [...(reachedBy.get(asked) ?? [])].filter((node) => node !== asked);
}

/**
 * Detects that `asked` forwarded the request to exactly one node, and that this node replied with the message `last`
 * without consulting any other. Returns that node, or null.
 */
function soleDelegateOf(asked: string, between: readonly TraceEvent[], last: Send): string | null {
  const untilNs = (between[0]?.time_ns ?? 0) + reactionNs;
  const [first, ...otherSends] = between
    .filter((event) => event.what === "send")
    .filter(({ node, time_ns: ns }) => node === asked && ns < untilNs);
  if (first === undefined || first.to !== last.node || otherSends.length > 0) return null;
  // Nodes are named n1, n2 and so on. Any other receiver is one of Maelstrom's services, such as `lin-kv`. A service
  // always answers without consulting others, so that is not worth a sentence.
  const isNode = /^n\d/.test(first.to);
  if (!isNode) return null;

  const arrivalIndex = between.findIndex((event) => event.what === "receive" && event.id === first.id);
  const delegateEvents = arrivalIndex < 0 ? [] : between.slice(arrivalIndex, between.indexOf(last));
  return delegateEvents.length > 0 && roundTripsOf(first.to, delegateEvents).length === 0 ? first.to : null;
}

/**
 * A sentence on which nodes can have taken part in an answer. `asked` is the node that got the request, `between` holds
 * the events from the request to the answer, and `last` is the message that led straight to the answer.
 */
export function describeParticipants(asked: string, between: readonly TraceEvent[], last?: Send): string {
  const delegate = last === undefined ? null : soleDelegateOf(asked, between, last);
  if (delegate !== null)
    return `${asked} turned to ${delegate}, which answered alone, without a round trip to another node.`;
  const others = roundTripsOf(asked, between);
  return others.length === 0
    ? `${asked} answered alone, without a round trip to another node.`
    : `${asked} answered after a round trip to ${formatNames(others)}.`;
}

/**
 * The messages that led straight to an answer, the last one first: each arrived just before the next one left.
 * `between` holds the events from the request to the answer.
 */
export function chainTo(answer: Pick<TraceStep, "node" | "timeNs">, between: readonly TraceEvent[]): readonly Send[] {
  const chain: Send[] = [];
  // The events are read backwards. `node` and `timeNs` are where the chain begins so far, and `messageId` is the
  // message that arrived there just before, whose `send` event is looked for next.
  let { node, timeNs } = answer;
  let messageId: number | null = null;
  for (const event of between.toReversed()) {
    if (event.what === "receive" && event.node === node && timeNs - event.time_ns < reactionNs) messageId ??= event.id;
    if (event.what !== "send" || event.id !== messageId) continue;
    chain.push(event);
    node = event.node;
    timeNs = event.time_ns;
    messageId = null;
  }
  return chain;
}
