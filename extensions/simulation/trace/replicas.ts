// Replays a trace, the record of a run's messages, disk writes and states, and keeps a `Replica` for each node: its
// state, its log as written, and its log as it is durable. Nothing is guessed: what the trace omits stays unnamed.
import type { TracedChange, TracedCommand, TracedState, TraceEvent } from "../../../cluster/index.js";

/** An entry whose command the trace does not name, such as one in a snapshot. No later request can be in it. */
export interface UnnamedEntry {
  readonly writtenNs: number;
}

export type LogEntry = TracedCommand | UnnamedEntry;
/** The entries of a log by index, from 0. */
export type TracedLog = LogEntry[];

/** The command of an entry, or null if there is no entry or the trace does not name it. */
export const commandOf = (entry: LogEntry | undefined): TracedCommand | null =>
  entry !== undefined && "text" in entry ? entry : null;

interface PendingWrite {
  readonly write: number;
  readonly time_ns: number;
  readonly changes: readonly TracedChange[];
}

export interface Replica {
  readonly node: string;
  /** The latest state, or null while the node is down or has not reported one since its start. */
  state: TracedState | null;
  /** The log as it was last written, whether that write is durable or not. */
  readonly log: TracedLog;
  /** The durable log, which a crash leaves. */
  readonly disk: TracedLog;
  /** The write whose fsync has not returned yet. */
  pending: PendingWrite | null;
}

/** A client's thread, and the node that it asked. */
export interface ClientConnection {
  readonly node: string | null;
  readonly thread: number;
}

const nameOf = ({ node, thread }: ClientConnection): string => `${thread} ${node ?? ""}`;

/** Names a request across its attempts. Clients may use the same ids, so the text is a part of the name. */
export const requestNameOf = ({ request, text }: TracedCommand): string => `${request ?? ""} ${text}`;

export type Holding = "yes" | "maybe" | "no";

export class Replicas {
  readonly #byName = new Map<string, Replica>();
  /**
   * The requests that clients have sent, by the id of the attempt (one try of a client to send a request), and then by
   * client and node. The second level is needed because different connections may use the same id.
   */
  readonly #requests = new Map<string, Map<string, TracedCommand>>();
  /** When a client first sent each request. */
  readonly #firstAskedNs = new Map<string, number>();

  get all(): readonly Replica[] {
    return [...this.#byName.values()];
  }

  /** The replica of a node. It is created, with an empty log, at the first call. */
  of(node: string): Replica {
    return this.#byName.getOrInsertComputed(node, () => ({ node, state: null, log: [], disk: [], pending: null }));
  }

  /**
   * The request with this attempt id, or null if it is unknown or ambiguous.
   * If `client` is null, the id must belong to only one request.
   */
  asked(id: string | null, client: ClientConnection | null = null): TracedCommand | null {
    const byClient = id === null ? undefined : this.#requests.get(id);
    if (byClient === undefined) return null;
    if (client !== null) return byClient.get(nameOf(client)) ?? null;

    const requests = [...byClient.values()];
    const distinct = new Set(requests.map(requestNameOf));
    return distinct.size === 1 ? (requests[0] ?? null) : null;
  }

  /** Whether an entry is this request (`yes`), is an unnamed one that was written after a client sent it (`maybe`), or neither. */
  isRequest(entry: LogEntry | undefined, request: TracedCommand): Holding {
    if (entry === undefined) return "no";
    if ("text" in entry) return sameRequest(entry, request) ? "yes" : "no";
    return entry.writtenNs >= (this.#firstAskedNs.get(requestNameOf(request)) ?? -Infinity) ? "maybe" : "no";
  }

  holds(log: TracedLog, request: TracedCommand): Holding {
    // A request is usually near the end of a log.
    if (log.findLastIndex((entry) => this.isRequest(entry, request) === "yes") !== -1) return "yes";
    return log.some((entry) => this.isRequest(entry, request) === "maybe") ? "maybe" : "no";
  }

  /** Processes the next event of the trace. */
  follow(event: TraceEvent): void {
    if (event.node === null) return;
    const replica = this.of(event.node);
    switch (event.what) {
      case "ask":
      case "asked":
        this.#firstAskedNs.getOrInsertComputed(requestNameOf(event.command), () => event.time_ns);
        if (event.command.id !== null)
          this.#requests.getOrInsertComputed(event.command.id, () => new Map()).set(nameOf(event), event.command);
        return;
      case "start":
        replica.state = null;
        // A node that starts has only what was on its disk.
        replica.log.splice(0, replica.log.length, ...replica.disk);
        return;
      case "state":
        replica.state = event.state;
        return;
      case "write":
        replica.pending = event;
        apply(replica.log, event);
        return;
      case "durable":
        if (replica.pending?.write === event.write) makePendingDurable(replica);
        return;
      case "crash":
        replica.state = null;
        // `kept` means that the write that was under way reached the disk despite the crash.
        if (event.batch === "kept") makePendingDurable(replica);
        if (event.batch === "torn") tearPending(replica);
        replica.pending = null;
        return;
      default:
    }
  }
}

function makePendingDurable(replica: Replica): void {
  if (replica.pending !== null) apply(replica.disk, replica.pending);
  replica.pending = null;
}

/** The trace does not say which part of a torn write has reached the disk, so all that it has changed becomes unnamed. */
function tearPending({ log, disk, pending }: Replica): void {
  const unnamed = { writtenNs: pending?.time_ns ?? 0 };
  for (let index = 0; index < Math.max(log.length, disk.length); index += 1)
    if (log[index] !== disk[index]) disk[index] = unnamed;
}

function apply(log: TracedLog, { changes, time_ns: writtenNs }: PendingWrite): void {
  const unnamed = { writtenNs };
  for (const change of changes) {
    if (change.type === "truncate") log.length = Math.min(log.length, change.length);
    if (change.type !== "append") continue;
    log.length = Math.min(log.length, change.index);
    // The trace may name only the last commands of a long append. The entries before them stay unnamed.
    while (log.length < change.index + change.count - change.commands.length) log.push(unnamed);
    log.push(...change.commands);
  }
}

/** Whether two log entries are the same. If either has no attempt id, their requests are compared instead. */
export function sameCommand(a: TracedCommand, b: TracedCommand): boolean {
  if (a.text !== b.text) return false;
  return a.id === b.id || ((a.id === null || b.id === null) && a.request === b.request);
}

/** Whether two commands belong to one request. Their texts must match too, because clients may use the same ids. */
export function sameRequest(a: TracedCommand, b: TracedCommand): boolean {
  if (a.text !== b.text) return false;
  return (a.id !== null && a.id === b.id) || (a.request !== null && a.request === b.request);
}

/**
 * Compares two ballots (Paxos' name for Raft's terms) like a sort function. A ballot is written as `3.n2` (number and
 * node), as `3.1.n2` (number, priority and node), or as `none`, which is the smallest.
 */
export function compareBallots(left: string, right: string): number {
  const parseBallot = (text: string): readonly number[] => {
    const parts = text === "none" ? [] : text.split(".").map((part) => Number(part.replace(/^n/, "")));
    return parts.length === 2 ? [parts[0] ?? 0, 0, parts[1] ?? 0] : parts;
  };

  const a = parseBallot(left);
  const b = parseBallot(right);
  for (let index = 0; index < 3; index += 1) {
    const difference = (a[index] ?? 0) - (b[index] ?? 0);
    if (difference !== 0) return difference;
  }
  return 0;
}
