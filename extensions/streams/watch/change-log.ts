// Joins all that writers and watchers have learnt about one key into one sequence of changes, the key's "change log".
// A writer learns the revision of its own change, and a watcher receives an event for each change. All must agree.
//
// Each answer of a watcher covers a range of revisions, and must show each change in that range. Revisions may have
// holes, so a jump from 4 to 6 is no anomaly by itself. The watcher has missed an event only if a change with the
// revision 5 is known. That change may become known before the answer or after it, and both cases are checked.
//
// The log takes calls and answers in the order of the history. No later answer can undo an anomaly that it finds, so it
// also judges a history that is still growing. change-records.ts has the data that it keeps.
import type { EntryBefore, Events, WatchEvent } from "./watching.js";
import { countWhile } from "../../../common/index.js";
import type { JsonValue, Operation } from "../../../history/index.js";
import { changesOf, type WatcherInput } from "./calls.js";
import { asksFor, covers, type Change, type Entry, type Watcher, type Write } from "./change-records.js";
import { shapeOf, type Anomaly, type Observation } from "./anomalies.js";

/** Thrown if the history breaks a rule of the workload, and so says nothing about the system. */
export class Unjudgeable extends Error {}

/**
 * A "claim" is what an event says about its entry before the change. Most entries get none, and share this empty list.
 */
const noClaims: Entry["claims"] = [];

export class ChangeLog {
  /** The known changes, in the order of their revisions. */
  readonly changes: Change[] = [];
  /** By the number that the workload gave to each watcher. */
  readonly watchers = new Map<number, Watcher>();
  /** How many events the watchers received, and how many answers told of a compaction. */
  readonly counts = { events: 0, compacted: 0 };
  /** Watchers were told that a compaction has removed the revisions below this one. */
  oldest = 1;
  /** The first anomaly of each shape, in the order in which they have shown. */
  readonly anomalies: Anomaly[] = [];
  /** The write of each value. Values are unique within a key. */
  readonly puts = new Map<JsonValue, Write>();
  /**
   * The writes whose effect is uncertain, by the index of their operation: those without a definite answer, and
   * transactions whose deletes may have found nothing.
   */
  readonly uncertainWrites = new Map<number, Write>();
  /** No watcher has covered this revision, or a higher one. So no earlier answer can have missed a change there. */
  #frontier = 0;
  /** The watchers that have had an anomaly, by the operation that opened each. Their further answers are not judged. */
  readonly #wrongWatchers = new Set<number>();
  /** Whether the changes themselves contradict each other. Any further anomaly could follow from that. */
  #isContradictory = false;

  /** Takes the call of an operation. Throws Unjudgeable. */
  readCall(operation: Operation): void {
    const { index, callNs } = operation;
    const changes = changesOf(operation);
    if (changes.length === 0) return;

    // The newest change that was known before this call. The write must get a higher revision than that.
    const after = this.changes.findLast(({ firstSeenNs }) => firstSeenNs < callNs)?.firstSeen ?? null;
    const write = { index, callNs, changes, after, seen: null, hasFailed: false };
    this.uncertainWrites.set(index, write);

    for (const [, value] of changes) {
      if (this.puts.has(value)) throw new Unjudgeable("each put-entry of a key needs a value of its own");
      if (value !== null) this.puts.set(value, write);
    }
  }

  /** Takes the answer to an operation. Throws Unjudgeable. */
  readAnswer(operation: Operation): void {
    if (operation.function === "watch") this.#readWatch(operation);
    else if (!this.#isContradictory)
      this.note(operation.function === "events" ? this.#readEvents(operation) : this.#readWrite(operation));
  }

  /** An anomaly of one watcher says nothing about the others. They are still judged, so that one bug hides no other. */
  note(anomaly: Anomaly | null): void {
    if (anomaly === null) return;

    if ("opened" in anomaly) this.#wrongWatchers.add(anomaly.opened);
    else this.#isContradictory = true;

    const isKnown = this.anomalies.some((known) => known.kind === anomaly.kind && shapeOf(known) === shapeOf(anomaly));
    if (!isKnown) this.anomalies.push(anomaly);
  }

  /**
   * Checks, at the end of the history, the deletes that only events have shown. A put is identified by its value, but a
   * delete has none. So each such delete needs a call that explains it, and no call may explain two. That call is an
   * indeterminate write that asked to delete the entry, and was called before the delete's revision was known.
   */
  finish(): void {
    // Reversed so that `pop` gives the earliest call.
    const deletesByName = new Map<string, Write[]>();
    for (const write of [...this.uncertainWrites.values()].reverse()) {
      for (const [name, value] of write.changes) {
        if (value === null && write.seen === null) deletesByName.getOrInsert(name, []).push(write);
      }
    }

    const unexplained = this.changes.filter(({ write }) => write === null).flatMap(({ entries }) => entries);
    for (const { seen } of unexplained) {
      const earliest = deletesByName.get(seen.name)?.pop();
      if (earliest === undefined || (earliest.after?.revision ?? 0) >= seen.revision)
        this.note({ kind: "value from nowhere", event: seen });
    }
  }

  #readWatch(opened: Operation): void {
    if (opened.outcome !== "ok") return;
    const { watcher, from = null } = opened.input as WatcherInput;
    if (this.watchers.has(watcher)) throw new Unjudgeable("each watch of a key needs a watcher number of its own");

    this.watchers.set(watcher, {
      opened,
      last: null,
      progress: null,
      nextRevision: from ?? 1,
      unbrokenFrom: from ?? Infinity,
      isBroken: false,
      hasFailed: false,
      askedNs: opened.callNs,
      answers: [],
    });
  }

  #readWrite({ outcome, output, index, returnNs }: Operation): Anomaly | null {
    const write = this.uncertainWrites.get(index);
    const [name, value] = write?.changes[0] ?? [];
    if (write === undefined || name === undefined || returnNs === null) return null;

    write.hasFailed = outcome === "fail";
    const revision = !write.hasFailed && typeof output === "number" ? output : null;
    if (revision === null || changesAllEntries(write)) this.uncertainWrites.delete(index);

    // Without a revision the write has changed nothing, so no event may have shown it.
    if (revision === null)
      return write.seen === null ? null : { kind: "read of a failed write", event: write.seen, write: index };
    return this.#recordChange({ revision, name, value: value ?? null, operationIndex: index }, returnNs, write, true);
  }

  #readEvents({ input, outcome, output, index, process, session, callNs, returnNs }: Operation): Anomaly | null {
    const watcher = this.watchers.get((input as WatcherInput).watcher);
    if (outcome !== "ok" || returnNs === null) {
      // A call that failed took no event. So if its watcher goes on, it must do so where it stood.
      if (watcher !== undefined && outcome === "fail") watcher.hasFailed = true;
      else if (watcher !== undefined) watcher.isBroken = true;
      return null;
    }

    // A watcher outlives a time-out if its session does. Its process may also fetch it in a later session: the end of a
    // node ends the session, but the client still holds the events that it had received until then.
    const isOfSession = (watcher?.opened.session ?? watcher?.opened.process) === (session ?? process);
    if (watcher === undefined || (!isOfSession && watcher.opened.process !== process))
      throw new Unjudgeable("its process has not opened this watcher");

    if (this.#wrongWatchers.has(watcher.opened.index)) return null;

    watcher.askedNs = callNs;
    watcher.hasFailed = false;
    const { events, oldest = null, progress = null } = output as Events;
    this.counts.events += events.length;
    const isEmpty = events.length === 0 && progress === null;
    const anomaly = isEmpty ? null : this.#advanceWatcher(watcher, events, progress, index, returnNs);

    if (oldest !== null) {
      watcher.isBroken = true;
      this.counts.compacted += 1;
      this.oldest = Math.max(this.oldest, oldest);
    }
    return anomaly;
  }

  /** Takes the events of one answer, and the progress notification that follows them. Returns the first anomaly. */
  #advanceWatcher(
    watcher: Watcher,
    events: readonly WatchEvent[],
    progress: number | null,
    operationIndex: number,
    timeNs: number,
  ): Anomaly | null {
    const opened = watcher.opened.index;
    const before = watcher.progress ?? watcher.last;
    // If it is not known where the watcher stands, it goes on at the first revision that this answer shows.
    if (watcher.isBroken || watcher.unbrokenFrom === Infinity) {
      const firstRevision = events[0]?.[0] ?? Number(progress) + 1;
      this.#resume(watcher, firstRevision);
    }

    // This answer covers the revisions from `from` up to where the watcher stands at the end of this method.
    const from = watcher.nextRevision;
    /** The names of the entries for which this answer has shown an event in its newest revision so far. */
    let shownNames: string[] = [];

    /** Moves the watcher to the revision `to`. Returns an anomaly if it has passed over a known change on the way. */
    const advanceTo = (to: number): Anomaly | null => {
      const missed = this.#firstMissedChange(watcher, to, shownNames);
      if (missed !== null) return { kind: "missed event", opened, before, operationIndex, missed };

      shownNames = [];
      watcher.nextRevision = Math.max(watcher.nextRevision, to);
      return null;
    };

    for (const [revision, name, value, claim] of events) {
      const event = { revision, name, value, operationIndex };
      const isSameRevision = shownNames.length > 0 && revision === watcher.last?.revision && !shownNames.includes(name);
      const unexpected = this.#checkExpected(watcher, event, isSameRevision);
      if (unexpected !== null) return unexpected;

      const anomaly = this.#recordEvent(event, claim, timeNs) ?? (isSameRevision ? null : advanceTo(revision));
      if (anomaly !== null) return anomaly;

      shownNames.push(name);
      watcher.last = event;
      watcher.progress = null;
      watcher.nextRevision = revision + 1;
    }

    const newest = watcher.progress ?? watcher.last;
    if (progress !== null && progress < (newest?.revision ?? 0))
      return { kind: "watch goes back", opened, before: newest, received: { revision: progress, operationIndex } };

    const anomaly = advanceTo(Math.max(watcher.nextRevision, (progress ?? 0) + 1));
    if (progress !== null) watcher.progress = { revision: progress, operationIndex };
    if (from < watcher.nextRevision) {
      watcher.answers.push({ from, to: watcher.nextRevision, operationIndex, before });
      this.#frontier = Math.max(this.#frontier, watcher.nextRevision);
    }
    return anomaly;
  }

  /**
   * Finds a known change that a watcher would pass over on its way to the revision `to`. `shownNames` has the entries
   * that the current answer has shown in the revision of its last event.
   */
  #firstMissedChange(watcher: Watcher, to: number, shownNames: readonly string[]): Observation | null {
    // The revision of the last event may have changed further entries than those shown, so it is searched too.
    const first = shownNames.length > 0 ? watcher.nextRevision - 1 : watcher.nextRevision;
    for (let position = this.#positionOf(first); (this.changes[position]?.revision ?? to) < to; position++) {
      for (const { seen } of this.changes[position]?.entries ?? []) {
        const wasShown = seen.revision === first && shownNames.includes(seen.name);
        if (!wasShown && covers(watcher, seen.name)) return seen;
      }
    }
    return null;
  }

  /**
   * Returns an anomaly if an event is for an entry that the watcher does not watch, or for a revision that it has
   * passed. `isSameRevision` says that the event shows a further entry of the revision that this answer showed last.
   */
  #checkExpected(watcher: Watcher, event: Observation, isSameRevision: boolean): Anomaly | null {
    const { revision, name } = event;
    const { last } = watcher;
    const opened = watcher.opened.index;
    const before = watcher.progress ?? last;
    if (!covers(watcher, name)) return { kind: "unwatched event", opened, before, received: event };

    // An event may belong to a revision that an earlier answer has shown only in part. That does not count as going
    // back. The mistake is in the earlier answer, and `#recordEvent` will report it for leaving the event out.
    const continuesRevision =
      revision === last?.revision && revision >= watcher.unbrokenFrom && this.#entryOf(event) === undefined;
    if (revision >= watcher.nextRevision || isSameRevision || continuesRevision) return null;

    // If the watcher has received nothing at or above this revision, the event lies before the start that it asked
    // for. Otherwise the watcher has gone back.
    const kind = (before?.revision ?? 0) < revision ? "early event" : "watch goes back";
    return { kind, opened, before, received: event };
  }

  /**
   * Sets the position of a watcher that was opened without a start, or that has lost an answer. The watcher may go on
   * at `revision`, the first that it shows. But a watcher without a start must get each write that was called after it
   * was open. If the first such write has a lower revision, the position is set to that one.
   */
  #resume(watcher: Watcher, revision: number): void {
    const openNs = watcher.opened.returnNs ?? Infinity;
    const firstDue = watcher.isBroken
      ? undefined
      : this.changes.find(({ write }) => (write?.callNs ?? -Infinity) > openNs);
    watcher.nextRevision = Math.max(watcher.nextRevision, Math.min(revision, firstDue?.revision ?? Infinity));
    watcher.unbrokenFrom = watcher.nextRevision;
    watcher.isBroken = false;
  }

  /** Records that a watcher received an event. `claim` is what the event says about the entry before the change. */
  #recordEvent(event: Observation, claim: EntryBefore | undefined, timeNs: number): Anomaly | null {
    if (this.#isUndecoded(event.value) || this.#isUndecoded(claim?.previous?.[1]))
      throw new Unjudgeable("the client has turned a number into a text; decode each value as JSON");

    let entry = this.#entryOf(event);
    // Most events only repeat what other watchers have received, and need no further check.
    if (entry?.isDelivered !== true || entry.seen.value !== event.value) {
      const { value } = event;
      const write = this.puts.get(value) ?? null;
      if (value !== null && (write === null || !asksFor(write, event))) return { kind: "value from nowhere", event };
      if (write?.hasFailed === true) return { kind: "read of a failed write", event, write: write.index };
      const anomaly = this.#recordChange(event, timeNs, write, false);
      entry = this.#entryOf(event);
      if (anomaly !== null || entry === undefined) return anomaly;
      entry.isDelivered = true;
    }

    if (claim !== undefined && !entry.claims.some((known) => isSameClaim(known.claim, claim)))
      entry.claims = [...entry.claims, { claim, operationIndex: event.operationIndex }];
    return null;
  }

  /** Whether a value is a text such as "7", although only the number 7 was written. */
  #isUndecoded(value: JsonValue | undefined): boolean {
    return typeof value === "string" && !this.puts.has(value) && this.puts.has(Number(value));
  }

  /**
   * Records what an event, or the answer to a write (`isAnswer`), says about a revision. `write` is null for the event
   * of a delete, whose call cannot be identified.
   */
  #recordChange(seen: Observation, timeNs: number, write: Write | null, isAnswer: boolean): Anomaly | null {
    const { changes } = this;
    const { revision } = seen;
    const position = this.#positionOf(revision);
    let change = changes[position];
    if (change?.revision !== revision) {
      change = { revision, firstSeen: seen, firstSeenNs: timeNs, entries: [], write, isAcknowledged: false };
      changes.splice(position, 0, change);
    } else if (!this.#isOneWrite(change, seen, write)) {
      return { kind: "revision conflict", first: change.entries[0]?.seen ?? change.firstSeen, second: seen };
    }
    change.write ??= write;
    change.isAcknowledged ||= isAnswer;

    // Collect the changes of entries that this observation proves. The answer to a transaction does not say which of
    // its deletes found an entry, so it proves none of them. But if any part of a transaction is seen, all of its puts
    // have happened.
    const shown = isAnswer && write?.changes.length !== 1 ? [] : [seen];
    if (write !== null && write.changes.length > 1) {
      for (const [name, value] of write.changes) if (value !== null) shown.push({ ...seen, name, value });
    }
    for (const observation of shown) {
      const known = change.entries.find((entry) => entry.seen.name === observation.name);
      if (known !== undefined && isAnswer) known.seen = observation;
      if (known === undefined) this.addEntry(change, observation);
    }

    return write === null ? null : assignRevision(write, seen);
  }

  /** Whether a single write can explain both the new observation `seen` and all that is known of its revision. */
  #isOneWrite({ write: known, entries }: Change, seen: Observation, write: Write | null): boolean {
    if (known !== null) return write === null ? asksFor(known, seen) : write === known;
    const candidates = write === null ? [...this.uncertainWrites.values()] : [write];
    return candidates.some(
      (candidate) => asksFor(candidate, seen) && entries.every((entry) => asksFor(candidate, entry.seen)),
    );
  }

  /** Notes that an entry has changed, and an anomaly for each earlier answer that should have shown that. */
  addEntry(change: Change, seen: Observation): void {
    change.entries.push({ seen, isDelivered: false, claims: noClaims });
    if (seen.revision >= this.#frontier) return;

    for (const watcher of this.watchers.values()) {
      const { answers } = watcher;
      const answer = answers[countWhile(answers.length, (position) => (answers[position]?.to ?? 0) <= seen.revision)];
      if (answer === undefined || answer.from > seen.revision || !covers(watcher, seen.name)) continue;

      const { before, operationIndex } = answer;
      this.note({ kind: "missed event", opened: watcher.opened.index, before, operationIndex, missed: seen });
    }
  }

  #entryOf({ revision, name }: Observation): Entry | undefined {
    const change = this.changes[this.#positionOf(revision)];
    if (change?.revision !== revision) return undefined;

    for (const entry of change.entries) if (entry.seen.name === name) return entry;
    return undefined;
  }

  /**
   * The index in `changes` of the first change at or above a revision. If revisions have no holes, the distance from
   * the newest revision gives the index without a search.
   */
  #positionOf(revision: number): number {
    const { changes } = this;
    const guess = changes.length - 1 - ((changes.at(-1)?.revision ?? 0) - revision);
    if (guess >= changes.length) return changes.length;
    if (guess >= 0 && changes[guess]?.revision === revision) return guess;

    // With holes, fewer changes lie above the revision than the guess assumes. So the true index is not below the
    // guess, and the search begins there.
    const min = Math.max(0, guess);
    return min + countWhile(changes.length - min, (offset) => (changes[min + offset]?.revision ?? revision) < revision);
  }
}

/**
 * Whether a write that got a revision has certainly changed each of its entries. That is not certain for a transaction
 * with a delete, because the deleted entry may not have existed.
 */
const changesAllEntries = ({ changes }: Write): boolean =>
  changes.length === 1 || changes.every(([, value]) => value !== null);

const isSameClaim = (one: EntryBefore, other: EntryBefore): boolean =>
  one.created === other.created &&
  one.previous?.[0] === other.previous?.[0] &&
  one.previous?.[1] === other.previous?.[1];

/**
 * Gives a write the revision that `second` shows. Returns an anomaly if the write already has another revision, or if
 * the new revision is not above all revisions that were known before the write's call.
 */
function assignRevision(write: Write, second: Observation): Anomaly | null {
  const { after, seen } = write;
  if (seen !== null)
    return seen.revision === second.revision ? null : { kind: "duplicated write", first: seen, second };
  write.seen = second;
  if (after === null || after.revision < second.revision) return null;
  return { kind: "revision falls", first: after, second, write: write.index };
}
