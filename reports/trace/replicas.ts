// Replays a trace and tracks each node's state, and its log in memory and on disk. It does not
// guess: anything that the trace omits is null.
import { getOrCreate } from "../../checker/index.js";
import type { TracedChange, TracedCommand, TracedState, TraceEvent } from "../../cluster/index.js";

/** A log's entries by place, from 0. Null: something that the trace does not name. */
export type TracedLog = (TracedCommand | null)[];

export interface Replica {
  readonly node: string;
  state: TracedState | null;
  /** As last written, durable or not. */
  readonly log: TracedLog;
  readonly disk: TracedLog;
  pending: { readonly write: number; readonly changes: readonly TracedChange[] } | null;
}

/** A client's thread, and the node that it asked. */
export interface Asking {
  readonly node: string | null;
  readonly thread: number;
}

const nameOf = ({ node, thread }: Asking): string => `${thread} ${node ?? ""}`;

export class Replicas {
  readonly #byName = new Map<string, Replica>();
  /** Requests by attempt id, then by client and node. Ids may repeat across connections. */
  readonly #requests = new Map<string, Map<string, TracedCommand>>();

  get all(): readonly Replica[] {
    return [...this.#byName.values()];
  }

  of(node: string): Replica {
    return getOrCreate(this.#byName, node, () => ({ node, state: null, log: [], disk: [], pending: null }));
  }

  /**
   * The request with this attempt id; null if it is unknown or ambiguous.
   * Without `between`, the id must belong to only one request.
   */
  asked(id: string | null, between: Asking | null = null): TracedCommand | null {
    const known = id === null ? undefined : this.#requests.get(id);
    if (known === undefined) return null;
    if (between !== null) return known.get(nameOf(between)) ?? null;
    const [only, ...others] = new Set([...known.values()].map(({ request, text }) => `${request ?? ""} ${text}`));
    return only === undefined || others.length > 0 ? null : ([...known.values()][0] ?? null);
  }

  follow(event: TraceEvent): void {
    if (event.node === null) return;
    const replica = this.of(event.node);
    switch (event.what) {
      case "ask":
      case "asked":
        if (event.command.id !== null)
          getOrCreate(this.#requests, event.command.id, () => new Map()).set(nameOf(event), event.command);
        return;
      case "start":
        replica.state = null;
        replica.log.splice(0, replica.log.length, ...replica.disk);
        return;
      case "state":
        replica.state = event.state;
        return;
      case "write":
        replica.pending = { write: event.write, changes: event.changes };
        apply(replica.log, event.changes);
        return;
      case "durable":
        if (replica.pending?.write === event.write) settle(replica);
        return;
      case "crash":
        replica.state = null;
        if (event.batch === "kept") settle(replica);
        replica.pending = null;
        return;
      default:
    }
  }
}

function settle(replica: Replica): void {
  apply(replica.disk, replica.pending?.changes ?? []);
  replica.pending = null;
}

function apply(log: TracedLog, changes: readonly TracedChange[]): void {
  for (const change of changes) {
    if (change.type === "truncate") log.length = Math.min(log.length, change.length);
    if (change.type !== "append") continue;
    log.length = Math.min(log.length, change.index);
    while (log.length < change.index + change.count - change.commands.length) log.push(null);
    log.push(...change.commands);
  }
}

/** Whether two log entries are the same. If one has lost its attempt id, the request decides. */
export function sameCommand(one: TracedCommand, other: TracedCommand): boolean {
  if (one.text !== other.text) return false;
  return one.id === other.id || ((one.id === null || other.id === null) && one.request === other.request);
}

/** Whether two commands belong to one request. Another client may use the same id or name. */
export function sameRequest(one: TracedCommand, other: TracedCommand): boolean {
  if (one.text !== other.text) return false;
  return (one.id !== null && one.id === other.id) || (one.request !== null && one.request === other.request);
}

/** Compares ballots in the notation of `cluster/trace.ts`. `none` is the smallest. */
export function compareBallots(left: string, right: string): number {
  const numbers = (text: string): readonly number[] => {
    const parts = text === "none" ? [] : text.split(".").map((part) => Number(part.replace(/^n/, "")));
    return parts.length === 2 ? [parts[0] ?? 0, 0, parts[1] ?? 0] : parts;
  };
  const a = numbers(left);
  const b = numbers(right);
  for (let at = 0; at < 3; at += 1) {
    const difference = (a[at] ?? 0) - (b[at] ?? 0);
    if (difference !== 0) return difference;
  }
  return 0;
}
