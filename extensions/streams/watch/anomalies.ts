// The anomalies that the checker of watches can find, as data. change-log.ts and previous-state.ts find them, and
// explain.ts turns them into violations. All refer to operations by their index in the history.
//
// As in etcd, a key of this workload holds named "entries", and each change to them gets a rising "revision". A watcher
// receives an event for each change.
import type { EntryBefore } from "./watching.js";
import type { JsonValue } from "../../../history/index.js";

/** A progress notification, which says that the watcher has got all events up to this revision. */
export interface Progress {
  readonly revision: number;
  /** The index of the operation whose answer showed the revision. */
  readonly operationIndex: number;
}

/** What an event, or the answer to a write, says: in this revision, the entry with this name got this value. */
export interface Observation extends Progress {
  readonly name: string;
  /** The value is null if the entry was deleted. */
  readonly value: JsonValue;
}

/** What a watcher has received. */
export type Received = Observation | Progress;

/** The common fields of the anomalies in the sequence that one watcher received. */
interface OfWatcher {
  /** The index of the operation that opened the watcher. */
  readonly opened: number;
  /** The last thing that the watcher had received before the anomaly, if any. */
  readonly before: Received | null;
}

/** An answer of a watcher went past a change without showing it. */
export interface MissedEvent extends OfWatcher {
  readonly kind: "missed event";
  /** The operation that got the answer. */
  readonly operationIndex: number;
  readonly missed: Observation;
}

/**
 * A watcher received a revision that it had already passed ("watch goes back"), a revision before its start ("early
 * event"), or an event for an entry that it does not watch ("unwatched event").
 */
interface UnexpectedEvent extends OfWatcher {
  readonly kind: "watch goes back" | "early event" | "unwatched event";
  readonly received: Received;
}

/** An event is wrong about the state of its entry before the change. */
export interface WrongPrevious {
  readonly kind: "wrong previous value";
  readonly event: Observation;
  /** What the event says about that state. */
  readonly claim: EntryBefore;
  /** The last change of the entry before the event, or null if none is known. */
  readonly lastChange: Observation | null;
}

/** Two different writes have one revision ("revision conflict"), or one write has two ("duplicated write"). */
interface Conflict {
  readonly kind: "revision conflict" | "duplicated write";
  readonly first: Observation;
  readonly second: Observation;
}

/**
 * A write got a revision that is too low. `second` shows that revision. `first` shows one that is at least as high, and
 * was known before the write was called.
 */
interface FallingRevision {
  readonly kind: "revision falls";
  readonly first: Observation;
  readonly second: Observation;
  /** The index of the write's operation. */
  readonly write: number;
}

export type Anomaly =
  | MissedEvent
  | UnexpectedEvent
  | WrongPrevious
  | Conflict
  | FallingRevision
  | { readonly kind: "read of a failed write"; readonly event: Observation; readonly write: number }
  | { readonly kind: "value from nowhere"; readonly event: Observation };

/** A server finds a watcher's first event by other code than the later ones, so missing it is usually another bug. */
export const shapeOf = (anomaly: Anomaly): "first event" | "events" =>
  anomaly.kind === "missed event" && anomaly.before === null ? "first event" : "events";
