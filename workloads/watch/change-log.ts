// Joins all that writers and watchers have learnt about one key into one sequence of changes.
// It takes calls and answers in the order of the history, and no later answer can undo a mistake that it finds.
import { grouped } from "../../checker/index.js";
import type { EntryInput, Events, WatchEvent, WatchInput } from "../../cluster/index.js";
import { countWhile, type JsonValue, type Operation } from "../../history/index.js";

/** What an answer has said about a revision. Operations are named by their index. */
export interface Observation {
  readonly revision: number;
  readonly name: string;
  /** Null: the entry was deleted. */
  readonly value: JsonValue;
  readonly by: number;
}

/** A watcher receives an event. `before` is the event that it received last. */
export interface Delivery {
  readonly opened: number;
  readonly before: Observation | null;
  readonly event: Observation;
  /** The lowest revision that the watcher still had to receive. */
  readonly nextRevision: number;
}

export type Mistake =
  | { readonly kind: "missed event"; readonly delivery: Delivery; readonly missed: Observation }
  | { readonly kind: "watch goes back" | "early event"; readonly delivery: Delivery }
  | {
      readonly kind: "revision conflict" | "duplicated write";
      readonly first: Observation;
      readonly second: Observation;
    }
  | {
      readonly kind: "revision falls";
      readonly first: Observation;
      readonly second: Observation;
      readonly write: number;
    }
  | { readonly kind: "read of a failed write"; readonly event: Observation; readonly write: number }
  | { readonly kind: "value from nowhere"; readonly event: Observation };

interface Change {
  /** The answer to its write, or else its first event. */
  seen: Observation;
  readonly firstSeenNs: number;
  readonly firstSeen: Observation;
  isAcknowledged: boolean;
  isDelivered: boolean;
  /** Of all deliveries of this change, the one that passed over the most revisions. */
  widest: Delivery | null;
}

interface Write {
  readonly index: number;
  readonly name: string;
  /** The newest change that was known before its call. */
  readonly after: Observation | null;
  seen: Observation | null;
  hasFailed: boolean;
}

export interface Watcher {
  readonly opened: Operation;
  last: Observation | null;
  nextRevision: number;
  /** An answer with events may have been lost, or the watcher was told of a compaction. */
  isBroken: boolean;
  askedNs: number;
}

/** The history breaks a rule of the workload, so it says nothing about the system. */
export class Unjudgeable extends Error {}

export class ChangeLog {
  /** Ascending by revision. */
  readonly changes: Change[] = [];
  readonly watchers = new Map<number, Watcher>();
  readonly counts = { events: 0, compacted: 0 };
  /** Watchers were told that a compaction has removed the revisions below this one. */
  oldest = 1;
  /** The first one. Later ones mostly follow from it. */
  mistake: Mistake | null = null;
  readonly #puts = new Map<JsonValue, Write>();
  /** Deletes without a definite answer, by their index. */
  readonly #deletes = new Map<number, Write>();

  /** Throws Unjudgeable. */
  called({ function: called, input, index, callNs }: Operation): void {
    if (called !== "put-entry" && called !== "delete-entry") return;
    const { name, value = null } = input as EntryInput;
    const after = this.changes.findLast(({ firstSeenNs }) => firstSeenNs < callNs)?.firstSeen ?? null;
    const write = { index, name, after, seen: null, hasFailed: false };
    if (called === "delete-entry") this.#deletes.set(index, write);
    else if (this.#puts.has(value)) throw new Unjudgeable("each put-entry of a key needs a value of its own");
    else this.#puts.set(value, write);
  }

  /** Throws Unjudgeable. */
  answered(operation: Operation): void {
    if (operation.function === "watch") this.#opened(operation);
    else this.mistake ??= operation.function === "events" ? this.#received(operation) : this.#written(operation);
  }

  /** A delete has no value that tells it from others. So each unacknowledged one needs an indeterminate call. */
  finish(): void {
    const calls = new Map(
      [...grouped([...this.#deletes.values()], ({ name }) => name)].map(([name, own]) => [name, own.toReversed()]),
    );
    for (const { seen, isAcknowledged } of this.changes) {
      if (isAcknowledged || seen.value !== null) continue;
      const earliest = calls.get(seen.name)?.pop();
      if (earliest === undefined || (earliest.after?.revision ?? 0) >= seen.revision)
        this.mistake ??= { kind: "value from nowhere", event: seen };
    }
  }

  #opened(opened: Operation): void {
    if (opened.outcome !== "ok") return;
    const { watcher, from } = opened.input as WatchInput;
    if (this.watchers.has(watcher)) throw new Unjudgeable("each watch of a key needs a watcher number of its own");
    this.watchers.set(watcher, { opened, last: null, nextRevision: from, isBroken: false, askedNs: opened.callNs });
  }

  #written({ function: called, input, outcome, output, index, returnNs }: Operation): Mistake | null {
    const { name, value: put = null } = input as EntryInput;
    const value = called === "put-entry" ? put : null;
    const write = value === null ? this.#deletes.get(index) : this.#puts.get(value);
    if (write === undefined || returnNs === null) return null;
    this.#deletes.delete(index);
    write.hasFailed = outcome === "fail";
    if (write.hasFailed || typeof output !== "number")
      return write.seen === null ? null : { kind: "read of a failed write", event: write.seen, write: index };
    const seen = { revision: output, name, value, by: index };
    return this.#enter(seen, returnNs, null) ?? place(write, seen);
  }

  #received({ input, outcome, output, index, process, callNs, returnNs }: Operation): Mistake | null {
    const watcher = this.watchers.get((input as WatchInput).watcher);
    if (outcome !== "ok" || returnNs === null) {
      if (watcher !== undefined) watcher.isBroken = true;
      return null;
    }
    if (watcher?.opened.process !== process) throw new Unjudgeable("its process has not opened this watcher");
    watcher.askedNs = callNs;
    const { events, oldest = null } = output as Events;
    for (const event of events.slice(this.#passKnown(watcher, events, index))) {
      const mistake = this.#deliver(watcher, event, index, returnNs);
      if (mistake !== null) return mistake;
    }
    this.counts.events += events.length;
    if (oldest !== null) {
      watcher.isBroken = true;
      this.counts.compacted += 1;
      this.oldest = Math.max(this.oldest, oldest);
    }
    return null;
  }

  /** Most events only repeat what other watchers have received. Moves the watcher past these, and counts them. */
  #passKnown(watcher: Watcher, events: readonly WatchEvent[], by: number): number {
    const first = this.#placeOf(watcher.nextRevision);
    let count = 0;
    for (const event of events) {
      const change = this.changes[first + count];
      if (change?.isDelivered !== true || event[0] !== watcher.nextRevision + count) break;
      const { revision, name, value } = change.seen;
      if (event[0] !== revision || event[1] !== name || event[2] !== value) break;
      count += 1;
    }
    const last = count === 0 ? undefined : this.changes[first + count - 1]?.seen;
    if (last !== undefined) advance(watcher, { revision: last.revision, name: last.name, value: last.value, by });
    return count;
  }

  #deliver(watcher: Watcher, [revision, name, value]: WatchEvent, by: number, timeNs: number): Mistake | null {
    const event = { revision, name, value, by };
    const nextRevision = watcher.isBroken ? Math.max(watcher.nextRevision, revision) : watcher.nextRevision;
    const delivery = { opened: watcher.opened.index, before: watcher.last, event, nextRevision };
    if (revision < nextRevision) return { kind: watcher.last === null ? "early event" : "watch goes back", delivery };
    advance(watcher, event);
    if (value === null) return this.#enter(event, timeNs, delivery);
    const write = this.#puts.get(value);
    if (write === undefined && typeof value === "string" && this.#puts.has(Number(value)))
      throw new Unjudgeable("the client has turned a number into a text; decode each value as JSON");
    if (write?.name !== name) return { kind: "value from nowhere", event };
    if (write.hasFailed) return { kind: "read of a failed write", event, write: write.index };
    return this.#enter(event, timeNs, delivery) ?? place(write, event);
  }

  /** Adds what an event says, or without `delivery` the answer to a write. */
  #enter(seen: Observation, timeNs: number, delivery: Delivery | null): Mistake | null {
    const [{ changes }, { revision }] = [this, seen];
    const at = this.#placeOf(revision);
    let change = changes[at];
    if (change?.seen.revision !== revision) {
      const over = change?.widest ?? null;
      if (over !== null && over.nextRevision <= revision) return { kind: "missed event", delivery: over, missed: seen };
      change = { seen, firstSeen: seen, firstSeenNs: timeNs, isAcknowledged: false, isDelivered: false, widest: null };
      changes.splice(at, 0, change);
    }
    const first = change.seen;
    if (first.name !== seen.name || first.value !== seen.value || (delivery === null && change.isAcknowledged))
      return { kind: "revision conflict", first, second: seen };
    if (delivery === null) {
      [change.seen, change.isAcknowledged] = [seen, true];
      return null;
    }
    change.isDelivered = true;
    if (delivery.nextRevision >= (change.widest?.nextRevision ?? revision)) return null;
    change.widest = delivery;
    const missed = changes[this.#placeOf(delivery.nextRevision)] ?? change;
    return missed === change ? null : { kind: "missed event", delivery, missed: missed.seen };
  }

  /** The place of the first change at or above a revision. Without holes, its distance from the newest one tells. */
  #placeOf(revision: number): number {
    const { changes } = this;
    const guess = changes.length - 1 - ((changes.at(-1)?.seen.revision ?? 0) - revision);
    if (guess >= changes.length) return changes.length;
    if (guess >= 0 && changes[guess]?.seen.revision === revision) return guess;
    // Holes only move the place towards the end.
    const min = Math.max(0, guess);
    return min + countWhile(changes.length - min, (at) => (changes[min + at]?.seen.revision ?? revision) < revision);
  }
}

function advance(watcher: Watcher, event: Observation): void {
  watcher.last = event;
  watcher.nextRevision = event.revision + 1;
  watcher.isBroken = false;
}

/** Gives a write its revision. */
function place(write: Write, second: Observation): Mistake | null {
  const { after, seen } = write;
  if (seen !== null)
    return seen.revision === second.revision ? null : { kind: "duplicated write", first: seen, second };
  write.seen = second;
  if (after === null || after.revision < second.revision) return null;
  return { kind: "revision falls", first: after, second, write: write.index };
}
