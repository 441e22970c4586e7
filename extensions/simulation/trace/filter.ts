// Filters the events of a trace by time, node and key, for printing in a terminal.
import type { TracedCommand, TraceEvent } from "../../../cluster/index.js";
import { isHeartbeat } from "./diagram.js";
import { isClientEvent } from "./steps.js";

export interface TraceFilter {
  readonly fromNs?: number;
  readonly toNs?: number;
  /** Keeps only the events of these nodes, and their messages. An empty list keeps all nodes. */
  readonly nodes?: readonly string[];
  /** Keeps only the events about commands on this key. Faults, log lines and broken invariants are kept too. */
  readonly key?: string;
  /** Also keeps the heartbeats of the failure detector and the election. */
  readonly all?: boolean;
}

export function filterTrace(events: readonly TraceEvent[], filter: TraceFilter): readonly TraceEvent[] {
  const { fromNs = Number.NEGATIVE_INFINITY, toNs = Number.POSITIVE_INFINITY, nodes = [], key, all = false } = filter;
  const passesKeyFilter = key === undefined ? () => true : concernsKey(events, key);
  return events.filter(
    (event) =>
      event.time_ns >= fromNs &&
      event.time_ns <= toNs &&
      (all || !isHeartbeat(event)) &&
      (nodes.length === 0 || nodesOf(event).some((node) => nodes.includes(node))) &&
      passesKeyFilter(event),
  );
}

function nodesOf(event: TraceEvent): readonly string[] {
  const { node } = event;
  const eventNodes = node === null ? [] : [node];
  if (event.what === "receive") return [...eventNodes, event.from];
  if ("to" in event && event.to !== undefined) return [...eventNodes, event.to];
  return eventNodes;
}

/**
 * Returns a predicate for the events that concern a key. An answer does not name its key, and neither does the arrival
 * of a message or the end of a disk write. So a first pass collects the ids by which they can be recognised.
 */
function concernsKey(events: readonly TraceEvent[], key: string): (event: TraceEvent) => boolean {
  /** The ids of the clients' attempts on the key. */
  const attemptIds = new Set<string>();
  /** The ids of the messages that carry a command on the key. */
  const messageIds = new Set<number>();
  /** The disk writes that append a command on the key, as "node write". */
  const writesOnKey = new Set<string>();
  /** The clients' events on the key. Two clients may use the same id, so this set holds events and not ids. */
  const clientEvents = new Set<TraceEvent>();
  /** Whether a client's attempt was on the key, by "thread node id". The later events of the attempt look that up. */
  const attemptIsOnKey = new Map<string, boolean>();

  const namesKey = (command: TracedCommand): boolean => (command.keys ?? [command.key]).includes(key);
  // A command that names no key, such as an answer, counts if it has the id of a request on the key.
  const isOnKey = (command: TracedCommand): boolean =>
    namesKey(command) ||
    (command.key === null && command.keys === undefined && command.id !== null && attemptIds.has(command.id));

  for (const event of events) {
    if (isClientEvent(event)) {
      const attempt = `${event.thread} ${event.node ?? ""} ${event.command.id ?? ""}`;
      if (event.what === "ask") attemptIsOnKey.set(attempt, namesKey(event.command));
      if (attemptIsOnKey.get(attempt) ?? namesKey(event.command)) clientEvents.add(event);
    }

    if (event.what === "ask" && namesKey(event.command) && event.command.id !== null) attemptIds.add(event.command.id);
    if (event.what === "send" && event.message.commands?.some(isOnKey) === true) messageIds.add(event.id);
    const appended = event.what === "write" ? event.changes.filter((change) => change.type === "append") : [];
    if (event.what === "write" && appended.some(({ commands }) => commands.some(isOnKey)))
      writesOnKey.add(`${event.node ?? ""} ${event.write}`);
  }

  return (event) => {
    if (event.what === "send" || event.what === "receive") return messageIds.has(event.id);
    if (event.what === "write" || event.what === "durable")
      return writesOnKey.has(`${event.node ?? ""} ${event.write}`);
    return isClientEvent(event) ? clientEvents.has(event) : event.what !== "state";
  };
}
