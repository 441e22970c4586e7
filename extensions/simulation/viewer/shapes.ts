// Turns the events of a trace into the shapes of the diagram. A send and its receive become one message, a write and
// its fsync become one line, and the states of a node become stretches along its lane. A lane is the vertical line of
// one node or client. The shapes have times and lanes, and `picture.tsx` converts those into pixels.
import type { TraceEvent, TracedState } from "../../../cluster/index.js";
import type { Diagram } from "../trace/diagram.js";
import { isClientEvent, type TraceEventOf } from "../trace/steps.js";
import { changesText } from "../trace/text.js";
import { duration } from "../../../reports/viewer/src/format.js";

/** An event by its lane and time. */
export interface Moment {
  readonly lane: string;
  readonly timeNs: number;
}

/** A selectable shape. `key` is unique. */
export interface Item {
  readonly key: string;
  readonly timeNs: number;
  /** `title` and `text` describe the shape below the diagram while it is selected. */
  readonly title: string;
  readonly text: string;
  /** Where the shape begins. Its effects are traced from here. */
  readonly began: Moment;
  /** Where the shape ends. Its causes are traced from here. */
  readonly ended: Moment;
}

/** A message between two nodes, or between a client and its node. */
export interface DrawnMessage extends Item {
  readonly from: string;
  readonly to: string;
  readonly sentNs: number;
  /** Null if the trace shows no arrival. */
  readonly receivedNs: number | null;
  /** The label of the arrow: the kind of a node's message, or the text of a client's request or answer. */
  readonly kind: string;
  /** What the message serves, or `clients` for a client's request or its answer. */
  readonly topic: string;
  /** What the network did with the message: `sent` if nothing special, or for example `held by a cut` (a partition). */
  readonly fate: string;
  /** Whether a later message on the same link arrived before this one. */
  readonly overtaken: boolean;
  /** The number, from 1, of the sentence in the violation's explanation that mentions this message, or null. */
  readonly step: number | null;
}

/** Name of a client's lane. */
export const clientLane = (thread: number): string => `client ${thread}`;

/** A time span in which a node keeps the same status and the same promised ballot (Paxos' name for Raft's term). */
export interface LaneStretch {
  readonly node: string;
  readonly fromNs: number;
  readonly toNs: number;
  readonly status: "down" | "paused" | "follower" | "candidate" | "leader" | "unknown";
  readonly ballot: string;
}

export interface DrawnWrite extends Item {
  readonly node: string;
  /** When the fsync returned or the node crashed, or null if neither happened. */
  readonly toNs: number | null;
  /** How the write ended. A crash before the fsync leaves all of it (`kept`), a part (`torn`) or nothing (`lost`). */
  readonly end: "durable" | "kept" | "lost" | "torn" | "under way";
}

/** A point event on a lane. */
export interface DrawnMark extends Item {
  readonly node: string;
  /** The node has promised a ballot, decided (committed) entries, crashed, started, broken an invariant, or logged. */
  readonly what: "promised" | "decided" | "crash" | "start" | "wrong" | "log";
  readonly label: string;
}

export interface Shapes {
  /** The messages between nodes. */
  readonly messages: readonly DrawnMessage[];
  readonly stretches: readonly LaneStretch[];
  readonly writes: readonly DrawnWrite[];
  readonly marks: readonly DrawnMark[];
  /** The requests of the clients that take part in the violation, and the answers to them. */
  readonly requests: readonly DrawnMessage[];
}

export function shapesOf({ events, causalTrace, nodes }: Diagram): Shapes {
  const stepOfMessage = new Map<number, number>();
  for (const [index, { messages }] of (causalTrace?.steps ?? []).entries())
    for (const id of messages) if (!stepOfMessage.has(id)) stepOfMessage.set(id, index + 1);
  const threads = new Set(causalTrace?.threads ?? []);
  return {
    messages: messagesOf(events, stepOfMessage),
    stretches: nodes.flatMap((node) => stretchesOf(node, events)),
    writes: nodes.flatMap((node) => writesOf(node, events)),
    marks: nodes.flatMap((node) => marksOf(node, events)),
    requests: requestsOf(events, threads),
  };
}

/** Completes a message with the fields of `Item` that follow from the others: time, title, beginning and end. */
function drawnMessage(message: Omit<DrawnMessage, Exclude<keyof Item, "key" | "text">>): DrawnMessage {
  const { from, to, sentNs, receivedNs } = message;
  const began = { lane: from, timeNs: sentNs };
  const ended = receivedNs === null ? began : { lane: to, timeNs: receivedNs };
  return { ...message, timeNs: sentNs, title: `${from} → ${to}, ${fateText(message)}`, began, ended };
}

function fateText(message: Pick<DrawnMessage, "sentNs" | "receivedNs" | "fate" | "overtaken">): string {
  const { sentNs, receivedNs, fate, overtaken } = message;
  const fateNote = fate === "sent" ? "" : ` (${fate})`;
  if (receivedNs === null) return `never arrived${fateNote}`;
  const overtakenNote = overtaken ? ", overtaken by a later one" : "";
  return `arrived after ${duration(receivedNs - sentNs)}${fateNote}${overtakenNote}`;
}

function messagesOf(
  events: readonly TraceEvent[],
  stepOfMessage: ReadonlyMap<number, number>,
): readonly DrawnMessage[] {
  const arrivals = new Map<number, number>();
  for (const event of events) if (event.what === "receive") arrivals.set(event.id, event.time_ns);

  // A message was overtaken if one that was sent later on its link arrived earlier. The events are read backwards, so
  // that this map can hold, for each link, the earliest arrival among the messages that were sent later.
  const earliestLaterArrival = new Map<string, number>();
  const drawn: DrawnMessage[] = [];
  for (const event of events.toReversed()) {
    if (event.what !== "send" || event.node === null) continue;
    const { id, node: from, to, time_ns: sentNs, fate, message } = event;
    const receivedNs = arrivals.get(id) ?? null;
    const link = `${from} ${to}`;
    const laterArrivalNs = earliestLaterArrival.get(link) ?? Number.POSITIVE_INFINITY;
    if (receivedNs !== null) earliestLaterArrival.set(link, Math.min(laterArrivalNs, receivedNs));

    const { kind, topic, text } = message;
    const overtaken = receivedNs !== null && receivedNs > laterArrivalNs;
    const step = stepOfMessage.get(id) ?? null;
    drawn.push(drawnMessage({ key: `m${id}`, from, to, sentNs, receivedNs, kind, topic, text, fate, overtaken, step }));
  }
  return drawn.toReversed();
}

function statusOf(state: TracedState | null): LaneStretch["status"] {
  if (state === null) return "unknown";
  if (state.role !== "leader") return "follower";
  // A node has the role of a leader as soon as it tries to lead. It has won only once it enters Paxos' phase `accept`.
  return state.phase === "accept" ? "leader" : "candidate";
}

function stretchesOf(node: string, events: readonly TraceEvent[]): readonly LaneStretch[] {
  const endNs = events.at(-1)?.time_ns ?? 0;
  const stretches: { node: string; fromNs: number; toNs: number; status: LaneStretch["status"]; ballot: string }[] = [];
  let state: TracedState | null = null;

  const beginStretch = (fromNs: number, status: LaneStretch["status"], ballot: string): void => {
    const last = stretches.at(-1);
    if (last?.status === status && last.ballot === ballot) return;
    if (last !== undefined) last.toNs = fromNs;
    stretches.push({ node, fromNs, toNs: endNs, status, ballot });
  };

  beginStretch(events[0]?.time_ns ?? 0, "unknown", "");
  for (const event of events) {
    if (event.node !== node) continue;
    if (event.what === "state") {
      ({ state } = event);
      beginStretch(event.time_ns, statusOf(state), state.promised);
    } else if (event.what === "crash") beginStretch(event.time_ns, "down", "");
    else if (event.what === "pause") beginStretch(event.time_ns, "paused", state?.promised ?? "");
    else if (event.what === "resume") beginStretch(event.time_ns, statusOf(state), state?.promised ?? "");
    else if (event.what === "start") beginStretch(event.time_ns, "unknown", "");
  }
  return stretches;
}

/** The position of a shape that begins and ends at one moment on a node's lane. */
function pointOn(node: string, timeNs: number) {
  const moment = { lane: node, timeNs };
  return { node, timeNs, began: moment, ended: moment };
}

function writesOf(node: string, events: readonly TraceEvent[]): readonly DrawnWrite[] {
  const drawn: DrawnWrite[] = [];
  let pending: TraceEventOf<"write"> | null = null;
  // Adds the shape of the write that is under way, if there is one.
  const endPendingWrite = (toNs: number | null, end: DrawnWrite["end"]): void => {
    if (pending === null) return;
    const { time_ns: timeNs, changes } = pending;
    const result = end === "durable" && toNs !== null ? `durable after ${duration(toNs - timeNs)}` : end;
    const title = `${node} writes, ${result}`;
    drawn.push({ ...pointOn(node, timeNs), key: `w${node} ${timeNs}`, toNs, end, title, text: changesText(changes) });
    pending = null;
  };

  for (const event of events) {
    if (event.node !== node) continue;
    if (event.what === "write") {
      endPendingWrite(null, "under way");
      pending = event;
    } else if (event.what === "durable") endPendingWrite(event.time_ns, "durable");
    else if (event.what === "crash") endPendingWrite(event.time_ns, event.batch ?? "lost");
  }
  endPendingWrite(null, "under way");
  return drawn;
}

/** Shortens a log line to what fits between two lanes. */
const shortLog = (text: string): string => (text.length > 20 ? `${text.slice(0, 19)}…` : text);

function marksOf(node: string, events: readonly TraceEvent[]): readonly DrawnMark[] {
  const marks: DrawnMark[] = [];
  // The ballot and the number of decided entries in the node's previous state. Only a change gets a mark.
  let promised = "";
  let decided = 0;
  for (const event of events) {
    if (event.node !== node) continue;
    const { time_ns: timeNs } = event;
    const add = (what: DrawnMark["what"], label: string, text: string): void => {
      const key = `k${node} ${timeNs} ${what} ${marks.length}`;
      marks.push({ ...pointOn(node, timeNs), key, what, label, title: node, text });
    };

    if (event.what === "crash") {
      const lost = event.batch === undefined ? "" : `; its write under way was ${event.batch}`;
      add("crash", "✕", `${node} ends (${event.text})${lost}`);
    } else if (event.what === "start") {
      add("start", "▸", `${node} starts`);
      promised = "";
    } else if (event.what === "violation") add("wrong", "!", event.text);
    else if (event.what === "log") add("log", shortLog(event.text), `${node} logs: ${event.text}`);
    else if (event.what === "state") {
      const { state } = event;
      if (state.promised !== promised) add("promised", state.promised, `${node} promises ballot ${state.promised}`);
      const progress = `${node} has decided ${state.decided} of the ${state.length} entries of its log`;
      if (state.decided > decided) add("decided", `✓${state.decided}`, progress);
      ({ promised, decided } = state);
    }
  }
  return marks;
}

/** The arrows of requests and answers between the clients with these threads and their nodes. */
function requestsOf(events: readonly TraceEvent[], threads: ReadonlySet<number>): readonly DrawnMessage[] {
  // Each arrow is first stored without an arrival, under its direction and id. The arrival event then completes it.
  const drawn = new Map<string, DrawnMessage>();
  const requestIds = new Set(
    events.flatMap((event) => (event.what === "ask" && event.command.request !== null ? [event.command.id] : [])),
  );

  for (const event of events) {
    if (!isClientEvent(event)) continue;
    const { node, thread, time_ns: ns } = event;
    const { id, text } = event.command;
    if (node === null || !threads.has(thread) || id === null || !requestIds.has(id)) continue;

    const isRequest = event.what === "ask" || event.what === "asked";
    const directionAndId = `${isRequest ? "to node" : "to client"} ${id}`;
    const sent = drawn.get(directionAndId);
    if (event.what === "asked" || event.what === "answered") {
      if (sent?.receivedNs === null) drawn.set(directionAndId, drawnMessage({ ...sent, receivedNs: ns }));
      continue;
    }
    // A request that is sent again has the same id, so its arrow replaces the earlier one in `drawn`. If the earlier
    // request has arrived, its arrow must stay, and so it is first stored again under its unique `key`.
    if (sent?.receivedNs != null) drawn.set(sent.key, sent);
    const from = isRequest ? clientLane(thread) : node;
    const to = isRequest ? node : clientLane(thread);
    const common = { kind: text, text, topic: "clients", fate: "sent", overtaken: false, step: null };
    drawn.set(
      directionAndId,
      drawnMessage({ key: `r${directionAndId} ${ns}`, from, to, sentNs: ns, receivedNs: null, ...common }),
    );
  }
  return [...drawn.values()];
}
