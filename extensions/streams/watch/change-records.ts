// The data that the change log of a key (change-log.ts) keeps about its writes, its revisions and its watchers. A key
// holds named entries. A watcher has "covered" a revision when it has received that revision or gone past it.
import type { EntryBefore } from "./watching.js";
import type { Operation } from "../../../history/index.js";
import type { EntryChange, WatcherInput } from "./calls.js";
import type { Observation, Progress, Received } from "./anomalies.js";

/** What is known of the change to one entry in one revision. */
export interface Entry {
  /** The answer to the write of this change, or else its first event. */
  seen: Observation;
  /** Whether any watcher has received an event for this change. */
  isDelivered: boolean;
  /**
   * The distinct "claims" of the events for this change. A claim is what an event says about the entry before the
   * change, such as its previous value. Each comes with the first operation that received it.
   */
  claims: readonly { readonly claim: EntryBefore; readonly operationIndex: number }[];
}

/** What is known of one revision. */
export interface Change {
  readonly revision: number;
  /** When the first answer that showed this revision arrived. */
  readonly firstSeenNs: number;
  readonly firstSeen: Observation;
  /** The entries that certainly changed. A transaction may also ask to delete an entry that does not exist. */
  readonly entries: Entry[];
  /** The write that made this revision. Null as long as only events of deletes, which name no write, have shown it. */
  write: Write | null;
  /** Whether the write has returned this revision. */
  isAcknowledged: boolean;
}

/** A call that asked to change entries. */
export interface Write {
  /** The index of the operation. */
  readonly index: number;
  readonly callNs: number;
  readonly changes: readonly EntryChange[];
  /** The newest change that was known before the call. The write must get a higher revision. */
  readonly after: Observation | null;
  /** The first observation that gave the write a revision, if any did. */
  seen: Observation | null;
  hasFailed: boolean;
}

/** An answer to `events` that has covered the revisions from `from` up to, but not including, `to`. */
interface CoveringAnswer {
  readonly from: number;
  readonly to: number;
  /** The index of the operation that got the answer. */
  readonly operationIndex: number;
  /** The last thing that the watcher had received before this answer. */
  readonly before: Received | null;
}

export interface Watcher {
  /** The `watch` operation that opened the watcher. */
  readonly opened: Operation;
  /** The last event that the watcher received. */
  last: Observation | null;
  /** The last progress notification, unless an event has followed. */
  progress: Progress | null;
  /** The lowest revision that the watcher has yet to cover. */
  nextRevision: number;
  /**
   * The watcher has covered all revisions from this one to before `nextRevision`. Infinity until its start is known.
   */
  unbrokenFrom: number;
  /**
   * If true, the next event may have any later revision. That is so after an answer was lost, or after one said that a
   * compaction has removed the revisions that the watcher was to get next.
   */
  isBroken: boolean;
  /** Whether the latest `events` of this watcher failed, which is how a client says that its watcher has ended. */
  hasFailed: boolean;
  /** When the last successful `watch` or `events` of this watcher was called. */
  askedNs: number;
  /** The ranges of revisions that the watcher's answers have covered, in ascending order. */
  readonly answers: CoveringAnswer[];
}

/** Whether a watcher has asked for the events of the entry with this name. */
export function covers({ opened }: Watcher, entryName: string): boolean {
  const { name, prefix } = opened.input as WatcherInput;
  return entryName === (name ?? entryName) && entryName.startsWith(prefix ?? "");
}

/** Whether this watcher should get an event of the change, for an entry whose event no watcher has received yet. */
export function waitsFor(watcher: Watcher, { revision, write, entries }: Change): boolean {
  const { from = null } = watcher.opened.input as WatcherInput;
  const isWrittenAfterOpening = from === null && (write?.callNs ?? 0) > (watcher.opened.returnNs ?? 0);
  const isDue = isWrittenAfterOpening || revision >= (from ?? watcher.unbrokenFrom);
  return isDue && entries.some((entry) => !entry.isDelivered && covers(watcher, entry.seen.name));
}

/** Whether watchers have received all parts of a change. */
export const isDelivered = ({ entries }: Change): boolean =>
  entries.length > 0 && entries.every((entry) => entry.isDelivered);

/** Whether a write asked for the change that was observed. */
export const asksFor = ({ changes }: Write, { name, value }: Pick<Observation, "name" | "value">): boolean =>
  changes.some((change) => change[0] === name && change[1] === value);
