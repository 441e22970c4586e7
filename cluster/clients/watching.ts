// The client's side of the workload `watch`: turns a stream of events into requests and answers (docs/models.md).
import type { JsonValue } from "../../history/index.js";
import type { Connection } from "./library-client.js";
import { storedValue } from "./stored-value.js";

export const watchReads = ["watch", "events"];
export const watchFunctions = ["put-entry", "delete-entry", ...watchReads];

/** What an event may say about its entry before the change. Null or absent: it does not say. */
export type EntryBefore = {
  readonly previous?: readonly [revision: number, value: JsonValue] | null;
  readonly created?: boolean | null;
};
/** The value of a delete is null. */
export type WatchEvent =
  | readonly [revision: number, name: string, value: JsonValue]
  | readonly [revision: number, name: string, value: JsonValue, before: EntryBefore];
export type EntryInput = { readonly name: string; readonly value?: JsonValue };
export type WatchInput = { readonly watcher: number; readonly from: number };
export type Events = {
  readonly events: readonly WatchEvent[];
  /** After these events, the node said that it has sent all events up to this revision. */
  readonly progress?: number | null;
  /** A compaction has ended the watcher. This is the oldest revision at which one can start. */
  readonly oldest?: number | null;
};

/** Gets what a stream delivers. It ignores all that follows the first end. */
export interface EventSink {
  event(event: WatchEvent): void;
  /** The node has sent all events up to this revision. */
  progress(revision: number): void;
  end(why: Error | { readonly oldest: number }): void;
  /** Aborts when the stream is to be closed. */
  readonly closed: AbortSignal;
}

/** The directories of a system, through one node. */
export interface Directories {
  /** Puts an entry, or deletes it if `value` is absent. Resolves with the revision, or null if nothing has changed. */
  change(key: JsonValue, entry: EntryInput, timeoutMs: number): Promise<number | null>;
  /** Resolves when the node has accepted the watcher. */
  watch(key: JsonValue, from: number, sink: EventSink): Promise<void>;
}

const maxInAnswer = 1_000;
const maxUnfetched = 200_000;

class Inbox implements EventSink {
  readonly #closing = new AbortController();
  readonly closed = this.#closing.signal;
  /** A number is a progress notification. */
  readonly #events: (WatchEvent | number)[] = [];
  #end: Error | { readonly oldest: number } | null = null;

  constructor(readonly watcher: number) {}

  get hasEvents(): boolean {
    return this.#events.length > 0;
  }

  progress(revision: number): void {
    this.event(revision);
  }

  event(event: WatchEvent | number): void {
    if (this.#end === null && this.#events.push(event) >= maxUnfetched)
      this.end(new Error("too many unfetched events"));
  }

  end(why: Error | { readonly oldest: number } = new Error("the watcher was closed")): void {
    this.#end ??= why;
    this.#closing.abort();
  }

  /** The events come before the end, because the last ones before a crash matter most. */
  fetch(): Events {
    const notice = this.#events.slice(0, maxInAnswer).findIndex((one) => typeof one === "number");
    const events = this.#events.splice(0, notice < 0 ? maxInAnswer : notice) as WatchEvent[];
    if (notice >= 0) return { events, progress: this.#events.shift() as number };
    if (events.length > 0 || this.#end === null) return { events };
    if (this.#end instanceof Error) throw this.#end;
    return { events, ...this.#end };
  }
}

/** Adds the functions of `watch` to a connection. It has one watcher at most, which ends with it. */
export function withWatches(connection: Connection, directories: Directories): Connection {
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
    // A new connection would lose these events.
    isOpen: () => inbox?.hasEvents === true || (connection.isOpen?.() ?? true),
    close() {
      inbox?.end();
      connection.close();
    },
  };
}

/** Decodes an event; `json` is null for a delete. A foreign path stays as it is, so that the checker sees it. */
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
