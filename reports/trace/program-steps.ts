// Steps for the causal trace of a program. Minos knows nothing of its protocol, so it tells only what any trace
// shows: who took part in an answer, which messages are rare, and what the nodes logged.
import { addTo, quantile } from "../../checker/index.js";
import type { TraceEvent } from "../../cluster/index.js";
import { byName, nearest } from "../order.js";
import { step, type Of, type Step } from "./steps.js";

type Send = Of<"send">;

const maxLogs = 8;
const maxRareMessages = 10;
/** A node sends its messages for one event within this time. */
const atOnceNs = 1e6;
/** A message with the same text comes this often on its link before it counts as a heartbeat. */
const repeatsFrom = 4;
/** A kind of message is rare below this share of the most frequent one. */
const rareShare = 0.5;
/** A message is late if it takes this many times as long as the median one. */
const lateFrom = 10;

const listOf = (names: Iterable<string>): string => new Intl.ListFormat("en-GB").format([...names].toSorted(byName));

function countsOf<T>(items: readonly T[], keyOf: (item: T) => string): (item: T) => number {
  const counts = new Map<string, number>();
  for (const key of items.map(keyOf)) counts.set(key, (counts.get(key) ?? 0) + 1);
  return (item) => counts.get(keyOf(item)) ?? 0;
}

/** Writes the JSON in a text as `{term: 2, ok: true}`, so that a line can break in it. */
export const spaced = (text: string): string =>
  text.replaceAll(/(,?)"(\w+)":/g, (_, comma: string, name: string) => `${comma && ", "}${name}: `);

/** `vote {term: 2}`. The arrows say who answers what, so the ids are left out. */
function briefOf({ message: { kind, text } }: Send): string {
  const fields = text
    .replace(`"type":${JSON.stringify(kind)}`, "")
    .replaceAll(/"(?:msg_id|in_reply_to)":\d+/g, "")
    .replaceAll(/(?<=[{,]),+|,+(?=\})/g, "");
  return fields === "{}" ? kind : `${kind} ${spaced(fields)}`;
}

/** Gives a message the topic of heartbeats if it often repeats an earlier one, and has the same fate. */
export function withHeartbeats(events: readonly TraceEvent[]): readonly TraceEvent[] {
  const alike = new Map<string, number[]>();
  for (const event of events) {
    if (event.what !== "send") continue;
    const key = `${event.node} ${event.to} ${event.fate} ${briefOf(event)}`;
    addTo(alike, key, event.id);
  }
  const repeats = new Set([...alike.values()].flatMap((ids) => (ids.length < repeatsFrom ? [] : ids.slice(1))));
  return events.map((event) =>
    "message" in event && repeats.has(event.id)
      ? { ...event, message: { ...event.message, topic: "liveness" } }
      : event,
  );
}

/** Leaves out the messages that were under way at the end of the run. The diagram would show them as lost. */
export function withoutUnderWay(events: readonly TraceEvent[]): readonly TraceEvent[] {
  const arrived = new Set(events.flatMap((event) => (event.what === "receive" ? event.id : [])));
  return events.filter((event) => event.what !== "send" || event.fate !== "sent" || arrived.has(event.id));
}

/** Lines of standard error. Of many, it keeps those of the rarest forms, and then the latest. */
export function logSteps(events: readonly TraceEvent[]): readonly Step[] {
  const all = events.filter((event) => event.what === "log");
  // The first line of a stack says enough.
  const isFrame = (at: number): boolean => /^\s+at /.test(all[at]?.text ?? "");
  const lines = all.filter((_, at) => !(isFrame(at) && isFrame(at - 1))).toReversed();
  const alike = countsOf(lines, ({ text }) => text.replaceAll(/\d+|[{[].*/g, ""));
  // A library may log each message, which the diagram shows anyway.
  const told = lines.filter((line) => alike(line) <= 2 * maxLogs);
  return nearest(told, maxLogs, alike)
    .toReversed()
    .map(({ time_ns: ns, node, text }) => ({ ...step(ns, node, `${node} logs: ${text}`), kind: "log" }));
}

/** The latest messages of rare kinds since `fromNs`, such as those of an election. Equal ones in a row make one step. */
export function rareMessageSteps(events: readonly TraceEvent[], fromNs: number): readonly Step[] {
  const sends = events.filter((event) => event.what === "send");
  // Lost messages get no answers, which would then seem rare.
  const arriving = sends.filter((send) => !isLost(send));
  const ofKind = countsOf(arriving, ({ message }) => message.kind);
  const max = sends.reduce((count, send) => Math.max(count, ofKind(send)), 0);
  const isRare = (send: Send): boolean => sends.length <= 2 * maxRareMessages || ofKind(send) < max * rareShare;
  const groups: [Send, ...Send[]][] = [];
  for (const send of sends.filter((one) => one.time_ns >= fromNs && one.message.topic !== "liveness" && isRare(one))) {
    const last = groups.at(-1);
    const isWith = (other: Send): boolean =>
      briefOf(other) === briefOf(send) &&
      (other.node === send.node ? send.time_ns - other.time_ns < atOnceNs : other.to === send.to);
    if (last?.every(isWith) === true) last.push(send);
    else groups.push([send]);
  }
  // A node that is cut off may ask in vain again and again.
  const told = nearest(groups.toReversed(), maxRareMessages, (all) => Number(all.every(isLost))).toReversed();
  return told.map((all, at) => {
    const isAgain = told
      .slice(0, at)
      .some(([one]) => one.node === all[0].node && one.to === all[0].to && briefOf(one) === briefOf(all[0]));
    return messageStep(all, isAgain);
  });
}

const isLost = ({ fate }: Send): boolean => fate !== "sent" && fate !== "held by a cut";

/** The arrival of each message in `told` that took far longer than most, and came behind a later one of its link. */
export function lateSteps(events: readonly TraceEvent[], told: ReadonlySet<number>): readonly Step[] {
  const sends = new Map(events.filter((event) => event.what === "send").map((send) => [send.id, send]));
  const trips = events.flatMap((event) => {
    const send = event.what === "receive" ? sends.get(event.id) : undefined;
    return send === undefined ? [] : { send, arrivedNs: event.time_ns, tookNs: event.time_ns - send.time_ns };
  });
  const timesNs = Float64Array.from(trips, ({ tookNs }) => tookNs);
  const defaultNs = quantile(timesNs, 0.5) ?? 0;
  const isOvertaken = ({ node, to, time_ns: sentNs }: Send, place: number): boolean =>
    trips.slice(0, place).some(({ send }) => send.node === node && send.to === to && send.time_ns > sentNs);
  return trips.flatMap(({ send, arrivedNs, tookNs }, place) => {
    if (!told.has(send.id) || tookNs <= lateFrom * defaultNs || !isOvertaken(send, place)) return [];
    const text = `${send.to} only now gets what ${send.node} sent ${Math.round(tookNs / 1e6)} ms ago: ${briefOf(send)}`;
    return step(arrivedNs, send.to, text);
  });
}

/** The step of equal messages from one node, or to one. */
export function messageStep(all: readonly [Send, ...Send[]], isAgain = false): Step {
  const [first] = all;
  const from = new Set(all.map(({ node }) => node ?? ""));
  const to = new Set(all.map((one) => one.to));
  const lost = all.filter(isLost).map((one) => (from.size > 1 ? `from ${one.node}` : `to ${one.to}`));
  const fate = lost.length === 0 ? "" : lost.length === all.length ? " (lost)" : ` (lost ${listOf(lost)})`;
  const text = `${listOf(from)} → ${listOf(to)}${isAgain ? ", again" : ""}: ${briefOf(first)}${fate}`;
  const ids = all.map(({ id }) => id);
  return step(first.time_ns, first.node, text, ids);
}

/**
 * Who can have taken part in an answer: those that a chain of messages led to from the request, and
 * back from (Lamport's happened-before, 1978). `between` holds the events from the request to the answer.
 */
function roundTripsOf(asked: string, between: readonly TraceEvent[]): readonly string[] {
  /** For each node that the request has reached: the nodes of which it can know that. */
  const known = new Map<string | null, ReadonlySet<string>>([[asked, new Set([asked])]]);
  const carried = new Map<number, ReadonlySet<string> | undefined>();
  for (const event of between) {
    if (event.what === "send") carried.set(event.id, known.get(event.node));
    const brought = event.what === "receive" ? carried.get(event.id) : undefined;
    if (brought !== undefined)
      known.set(event.node, new Set([event.node ?? "", ...brought, ...(known.get(event.node) ?? [])]));
  }
  return [...(known.get(asked) ?? [])].filter((node) => node !== asked);
}

/** The one node that `asked` turned to at once, if that made no round trip until its message `last`. */
function loneDeputyOf(asked: string, between: readonly TraceEvent[], last: Send): string | null {
  const untilNs = (between[0]?.time_ns ?? 0) + atOnceNs;
  const [first, ...more] = between
    .filter((event) => event.what === "send")
    .filter(({ node, time_ns: ns }) => node === asked && ns < untilNs);
  // A service always answers alone.
  if (first === undefined || first.to !== last.node || more.length > 0 || !/^n\d/.test(first.to)) return null;
  const from = between.findIndex((event) => event.what === "receive" && event.id === first.id);
  const own = from < 0 ? [] : between.slice(from, between.indexOf(last));
  return own.length > 0 && roundTripsOf(first.to, own).length === 0 ? first.to : null;
}

/** Says who can have taken part in an answer. `last` is the message that led straight to it. */
export function partakersOf(asked: string, between: readonly TraceEvent[], last?: Send): string {
  const deputy = last === undefined ? null : loneDeputyOf(asked, between, last);
  if (deputy !== null)
    return `${asked} turned to ${deputy}, which answered alone, without a round trip to another node.`;
  const others = roundTripsOf(asked, between);
  return others.length === 0
    ? `${asked} answered alone, without a round trip to another node.`
    : `${asked} answered after a round trip to ${listOf(others)}.`;
}

/** The messages that led straight to an answer, the last one first: each arrived just before the next one left. */
export function chainTo(answer: Pick<Step, "node" | "timeNs">, between: readonly TraceEvent[]): readonly Send[] {
  const chain: Send[] = [];
  let { node, timeNs } = answer;
  let wanted: number | null = null;
  for (const event of between.toReversed()) {
    if (event.what === "receive" && event.node === node && timeNs - event.time_ns < atOnceNs) wanted ??= event.id;
    if (event.what !== "send" || event.id !== wanted) continue;
    chain.push(event);
    node = event.node;
    timeNs = event.time_ns;
    wanted = null;
  }
  return chain;
}
