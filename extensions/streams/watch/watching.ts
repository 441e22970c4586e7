// The client's side of the workload `watch` (docs/models.md). A system pushes events to a watcher as a stream, but a
// history has only requests and answers. So the operation `watch` opens the stream, the client collects what arrives,
// and each operation `events` fetches what has been collected since the last one.
//
// The workload's keys are directories. Each holds named entries, and each change of an entry has a revision number.
import type { JsonValue } from "../../../history/index.js";
import { storedValue, type Connection } from "../../../cluster/index.js";

/** The functions of the workload that change nothing. */
export const watchReads = ["watch", "events"];
/** All functions of the workload. */
export const watchFunctions = ["put-entry", "delete-entry", ...watchReads];

/** What an event may say about its entry before the change. A field is null or absent if the event does not say. */
export type EntryBefore = {
  /** The entry's last revision and value before the change. */
  readonly previous?: readonly [revision: number, value: JsonValue] | null;
  /** The entry did not exist before. */
  readonly created?: boolean | null;
};
/** One change of an entry. The value is null if the entry was deleted. */
export type WatchEvent =
  | readonly [revision: number, name: string, value: JsonValue]
  | readonly [revision: number, name: string, value: JsonValue, before: EntryBefore];
/** The input of `put-entry`, or of `delete-entry` if there is no `value`. */
export type EntryInput = { readonly name: string; readonly value?: JsonValue };
/** `watcher` is the watcher's id, and `from` the revision at which it begins. */
export type WatchInput = { readonly watcher: number; readonly from: number };
/** The output of the operation `events`. */
export type Events = {
  readonly events: readonly WatchEvent[];
  /** After these events, the node said that it has sent all events up to this revision. */
  readonly progress?: number | null;
  /** Present if a compaction has ended the watcher: the oldest revision at which a new watcher can start. */
  readonly oldest?: number | null;
};

/** Receives what a stream delivers. Everything after the first call of `end` is ignored. */
export interface EventSink {
  event(event: WatchEvent): void;
  /** The node has sent all events up to this revision. */
  progress(revision: number): void;
  /** The stream has failed, or a compaction has removed the revisions before `oldest`. */
  end(reason: Error | { readonly oldest: number }): void;
  /** Aborts when the stream is to be closed. */
  readonly closed: AbortSignal;
}

/** What a system implements for this workload, on a connection to one node. */
export interface Directories {
  /** Puts an entry, or deletes it if `value` is absent. Resolves with the revision, or null if nothing has changed. */
  change(key: JsonValue, entry: EntryInput, timeoutMs: number): Promise<number | null>;
  /**
   * Sends to `sink` all changes in the directory `key`, from the revision `from` on. Resolves when the node accepts.
   */
  watch(key: JsonValue, from: number, sink: EventSink): Promise<void>;
}

const maxEventsPerAnswer = 1_000;
/** A watcher ends with an error once this many of its events wait to be fetched, which bounds the memory. */
const maxUnfetched = 200_000;

/**
 * The index of the progress notification with which an answer ends, or -1 if there is none. An answer has room for only
 * one. A node may send them faster than the load fetches answers, and the watcher would then fall ever further behind.
 * So a notification is skipped if it fits its neighbours, because the next one then says all that it did.
 */
function indexOfReportedProgress(stream: readonly (WatchEvent | number)[]): number {
  let progressIndex = -1;
  let progress = -Infinity;
  let lastRevision = -Infinity;

  for (const [index, item] of stream.entries()) {
    const isProgress = typeof item === "number";
    const revision = isProgress ? item : item[0];
    const contradictsProgress = isProgress ? revision < progress : revision <= progress;
    if (contradictsProgress) break;

    if (isProgress) {
      progressIndex = index;
      progress = revision;
      if (revision < lastRevision) break;
    }
    lastRevision = revision;
  }
  return progressIndex;
}

/** Collects the events of one watcher until they are fetched. */
class Inbox implements EventSink {
  readonly #closing = new AbortController();
  readonly closed = this.#closing.signal;
  /** The events in order. An element that is a number is a progress notification with that revision. */
  readonly #events: (WatchEvent | number)[] = [];
  /** Why the stream has ended. Null while it is open. */
  #end: Error | { readonly oldest: number } | null = null;

  constructor(readonly watcher: number) {}

  get hasEvents(): boolean {
    return this.#events.length > 0;
  }

  progress(revision: number): void {
    this.event(revision);
  }

  event(event: WatchEvent | number): void {
    if (this.#end !== null) return;
    this.#events.push(event);
    if (this.#events.length >= maxUnfetched)
      this.end(new Error("the watcher has received too many events that nobody has fetched"));
  }

  end(reason: Error | { readonly oldest: number } = new Error("the watcher was closed")): void {
    this.#end ??= reason;
    this.#closing.abort();
  }

  /**
   * Removes and returns the events up to a progress notification, if there is one. The end of the stream is reported only after
   * all events have been fetched, so that the checker sees the last events before a crash, which are the likeliest to
   * be wrong.
   */
  fetch(): Events {
    const progressIndex = indexOfReportedProgress(this.#events.slice(0, maxEventsPerAnswer));
    const fetched = this.#events.splice(0, progressIndex < 0 ? maxEventsPerAnswer : progressIndex);
    const events = fetched.filter((event) => typeof event !== "number");
    if (progressIndex >= 0) return { events, progress: this.#events.shift() as number };

    if (events.length > 0 || this.#end === null) return { events };
    if (this.#end instanceof Error) throw this.#end;
    return { events, ...this.#end };
  }
}

/**
 * Adds the functions of the workload `watch` to a connection. A connection has at most one watcher, which ends with it.
 */
export function withWatches(connection: Connection, directories: Directories): Connection {
  // The inbox of the connection's watcher, or null before the first `watch`.
  let inbox: Inbox | null = null;

  async function watch(key: JsonValue, { watcher, from }: WatchInput): Promise<null> {
    inbox?.end();
    inbox = new Inbox(watcher);
    await directories.watch(key, from, inbox);
    return null;
  }

  async function events({ watcher }: WatchInput): Promise<Events> {
    if (inbox?.watcher !== watcher) throw new Error("the watcher has ended with its connection");
    return inbox.fetch();
  }

  return {
    perform(invocation, signal) {
      const { function: name, key, input, timeoutMs } = invocation;
      if (name === "watch") return watch(key, input as WatchInput);
      if (name === "events") return events(input as WatchInput);
      if (name === "put-entry" || name === "delete-entry")
        return directories.change(key, input as EntryInput, timeoutMs);
      return connection.perform(invocation, signal);
    },
    sessionToken: () => connection.sessionToken?.() ?? null,
    // A broken connection counts as open until its events are fetched, because a new connection would lose them.
    isOpen: () => inbox?.hasEvents === true || (connection.isOpen?.() ?? true),
    close() {
      inbox?.end();
      connection.close();
    },
  };
}

/**
 * Builds the event for a change of the key `path`, which is the directory's `prefix` followed by the entry's name.
 * `json` is the new value, or null for a delete. A path without that prefix is kept whole as the name, so that the
 * checker sees an event that does not belong to the directory.
 */
export function eventOf(
  revision: number,
  path: string,
  prefix: string,
  json: string | null,
  before?: EntryBefore,
): WatchEvent {
  const name = path.startsWith(prefix) ? path.slice(prefix.length) : path;
  const value = storedValue(json ?? "null");
  return before === undefined ? [revision, name, value] : [revision, name, value, before];
}
