// Joins all that writers and watchers have learnt about one key into one sequence of changes.
// It takes calls and answers in the order of the history, and no later answer can undo a mistake that it finds.
//
// Each answer of a watcher covers a range of revisions, and must show each change in it. So a change is missed if
// an answer goes past it, or if it becomes known only after an answer has covered its revision.
import { getOrCreate } from "../../checker/index.js";
import type { EntryBefore, Events, WatchEvent } from "../../cluster/index.js";
import { countWhile } from "../../common/index.js";
import { type JsonValue, type Operation } from "../../history/index.js";
import { changesOf, type EntryChange, type WatcherInput } from "./calls.js";
import type { Mistake, Observation, Progress, Received } from "./mistakes.js";

interface Entry {
  /** The answer to its write, or else its first event. */
  seen: Observation;
  isDelivered: boolean;
  /** The different things that events have said about the entry before this change. */
  claims: readonly { readonly told: EntryBefore; readonly by: number }[];
}

/** One revision. */
export interface Change {
  readonly revision: number;
  readonly firstSeenNs: number;
  readonly firstSeen: Observation;
  /** Those that certainly changed. A transaction may also ask to delete an entry that does not exist. */
  readonly entries: Entry[];
  /** Null while only events of deletes have shown the revision. */
  write: Write | null;
  isAcknowledged: boolean;
}

interface Write {
  readonly index: number;
  readonly callNs: number;
  readonly changes: readonly EntryChange[];
  /** The newest change that was known before its call. */
  readonly after: Observation | null;
  seen: Observation | null;
  hasFailed: boolean;
}

export interface Watcher {
  readonly opened: Operation;
  /** Its last event. */
  last: Observation | null;
  /** Its last progress notification, unless an event has followed. */
  progress: Progress | null;
  nextRevision: number;
  /** It has covered all revisions from this one to before `nextRevision`. Infinity while its start is open. */
  unbrokenFrom: number;
  /** Its next event may have any revision: an answer may be lost, or it was told of a compaction. */
  isBroken: boolean;
  askedNs: number;
  /** Each answer that has covered revisions, from `from` to before `to`. */
  readonly answers: {
    readonly from: number;
    readonly to: number;
    readonly by: number;
    readonly before: Received | null;
  }[];
}

/** The history breaks a rule of the workload, so it says nothing about the system. */
export class Unjudgeable extends Error {}

export function covers({ opened }: Watcher, entry: string): boolean {
  const { name, prefix } = opened.input as WatcherInput;
  return entry === (name ?? entry) && entry.startsWith(prefix ?? "");
}

/** Whether a watcher has asked for a part of a change that no watcher has received. */
export function waitsFor(watcher: Watcher, { revision, write, entries }: Change): boolean {
  const { from = null } = watcher.opened.input as WatcherInput;
  const isLater = from === null && (write?.callNs ?? 0) > (watcher.opened.returnNs ?? 0);
  const isDue = isLater || revision >= (from ?? watcher.unbrokenFrom);
  return isDue && entries.some((one) => !one.isDelivered && covers(watcher, one.seen.name));
}

export const isDelivered = ({ entries }: Change): boolean =>
  entries.length > 0 && entries.every((one) => one.isDelivered);

const asksFor = ({ changes }: Write, { name, value }: Observation): boolean =>
  changes.some((change) => change[0] === name && change[1] === value);

const noClaims: Entry["claims"] = [];

export class ChangeLog {
  /** Ascending by revision. */
  readonly changes: Change[] = [];
  readonly watchers = new Map<number, Watcher>();
  readonly counts = { events: 0, compacted: 0 };
  /** Watchers were told that a compaction has removed the revisions below this one. */
  oldest = 1;
  /** The first one. Later ones mostly follow from it. */
  mistake: Mistake | null = null;
  /** The write of each value. */
  readonly puts = new Map<JsonValue, Write>();
  /** By their index: writes without a definite answer, and transactions whose deletes may have found nothing. */
  readonly unsure = new Map<number, Write>();
  /** No watcher has covered this revision, or a higher one. */
  #frontier = 0;

  /** Throws Unjudgeable. */
  called(operation: Operation): void {
    const { index, callNs } = operation;
    const changes = changesOf(operation);
    if (changes.length === 0) return;
    const after = this.changes.findLast(({ firstSeenNs }) => firstSeenNs < callNs)?.firstSeen ?? null;
    const write = { index, callNs, changes, after, seen: null, hasFailed: false };
    this.unsure.set(index, write);
    for (const [, value] of changes) {
      if (this.puts.has(value)) throw new Unjudgeable("each put-entry of a key needs a value of its own");
      if (value !== null) this.puts.set(value, write);
    }
  }

  /** Throws Unjudgeable. */
  answered(operation: Operation): void {
    if (operation.function === "watch") this.#opened(operation);
    else this.mistake ??= operation.function === "events" ? this.#received(operation) : this.#written(operation);
  }

  /** A delete has no value that tells it from others. So each unacknowledged one needs an indeterminate call. */
  finish(): void {
    const calls = new Map<string, Write[]>();
    for (const write of [...this.unsure.values()].reverse())
      for (const [name, value] of write.changes)
        if (value === null && write.seen === null) getOrCreate(calls, name, () => []).push(write);
    for (const { seen } of this.changes.flatMap(({ write, entries }) => (write === null ? entries : []))) {
      const earliest = calls.get(seen.name)?.pop();
      if (earliest === undefined || (earliest.after?.revision ?? 0) >= seen.revision)
        this.mistake ??= { kind: "value from nowhere", event: seen };
    }
  }

  #opened(opened: Operation): void {
    if (opened.outcome !== "ok") return;
    const { watcher, from = null } = opened.input as WatcherInput;
    if (this.watchers.has(watcher)) throw new Unjudgeable("each watch of a key needs a watcher number of its own");
    const start = { nextRevision: from ?? 1, unbrokenFrom: from ?? Infinity, isBroken: false };
    this.watchers.set(watcher, { opened, last: null, progress: null, ...start, askedNs: opened.callNs, answers: [] });
  }

  #written({ outcome, output, index, returnNs }: Operation): Mistake | null {
    const write = this.unsure.get(index);
    const [name, value] = write?.changes[0] ?? [];
    if (write === undefined || name === undefined || returnNs === null) return null;
    write.hasFailed = outcome === "fail";
    const revision = !write.hasFailed && typeof output === "number" ? output : null;
    if (revision === null || isCertain(write)) this.unsure.delete(index);
    if (revision === null)
      return write.seen === null ? null : { kind: "read of a failed write", event: write.seen, write: index };
    return this.#enter({ revision, name, value: value ?? null, by: index }, returnNs, write, true);
  }

  #received({ input, outcome, output, index, process, callNs, returnNs }: Operation): Mistake | null {
    const watcher = this.watchers.get((input as WatcherInput).watcher);
    if (outcome !== "ok" || returnNs === null) {
      if (watcher !== undefined) watcher.isBroken = true;
      return null;
    }
    if (watcher?.opened.process !== process) throw new Unjudgeable("its process has not opened this watcher");
    watcher.askedNs = callNs;
    const { events, oldest = null, progress = null } = output as Events;
    this.counts.events += events.length;
    const mistake =
      events.length === 0 && progress === null ? null : this.#cover(watcher, events, progress, index, returnNs);
    if (oldest !== null) {
      watcher.isBroken = true;
      this.counts.compacted += 1;
      this.oldest = Math.max(this.oldest, oldest);
    }
    return mistake;
  }

  /** Takes the events of one answer, and the progress notification that follows them. */
  #cover(
    watcher: Watcher,
    events: readonly WatchEvent[],
    progress: number | null,
    by: number,
    timeNs: number,
  ): Mistake | null {
    const opened = watcher.opened.index;
    const before = watcher.progress ?? watcher.last;
    if (watcher.isBroken || watcher.unbrokenFrom === Infinity)
      this.#resume(watcher, events[0]?.[0] ?? Number(progress) + 1);
    const from = watcher.nextRevision;
    /** The names in the newest revision of this answer. */
    let names: string[] = [];
    /** Moves the watcher to a revision, and finds a change that it has passed over. */
    const pass = (to: number): Mistake | null => {
      // The newest revision of this answer may have further entries than those in `names`.
      const first = names.length > 0 ? watcher.nextRevision - 1 : watcher.nextRevision;
      for (let at = this.#placeOf(first); (this.changes[at]?.revision ?? to) < to; at++)
        for (const { seen } of this.changes[at]?.entries ?? [])
          if (!(seen.revision === first && names.includes(seen.name)) && covers(watcher, seen.name))
            return { kind: "missed event", opened, before, by, missed: seen };
      names = [];
      watcher.nextRevision = Math.max(watcher.nextRevision, to);
      return null;
    };
    for (const [revision, name, value, told] of events) {
      const event = { revision, name, value, by };
      const { last } = watcher;
      const previous = watcher.progress ?? last;
      const isSameRevision = names.length > 0 && revision === last?.revision && !names.includes(name);
      if (!covers(watcher, name)) return { kind: "unwatched event", opened, before: previous, received: event };
      // The rest of a revision that an earlier answer has begun. Its delivery finds that answer.
      const isRest =
        revision === last?.revision && revision >= watcher.unbrokenFrom && this.#entryOf(event) === undefined;
      if (revision < watcher.nextRevision && !isSameRevision && !isRest) {
        // Before its start, a watcher may have got progress notifications.
        const kind = (previous?.revision ?? 0) < revision ? "early event" : "watch goes back";
        return { kind, opened, before: previous, received: event };
      }
      const mistake = this.#deliver(event, told, timeNs) ?? (isSameRevision ? null : pass(revision));
      if (mistake !== null) return mistake;
      names.push(name);
      watcher.last = event;
      watcher.progress = null;
      watcher.nextRevision = revision + 1;
    }
    const newest = watcher.progress ?? watcher.last;
    if (progress !== null && progress < (newest?.revision ?? 0))
      return { kind: "watch goes back", opened, before: newest, received: { revision: progress, by } };
    const mistake = pass(Math.max(watcher.nextRevision, (progress ?? 0) + 1));
    if (progress !== null) watcher.progress = { revision: progress, by };
    if (from < watcher.nextRevision) {
      watcher.answers.push({ from, to: watcher.nextRevision, by, before });
      this.#frontier = Math.max(this.#frontier, watcher.nextRevision);
    }
    return mistake;
  }

  /** Lets a watcher go on at the revision that it shows. But one without a start must get each write that began after it was open. */
  #resume(watcher: Watcher, revision: number): void {
    const openNs = watcher.opened.returnNs ?? Infinity;
    const due = watcher.isBroken ? undefined : this.changes.find(({ write }) => (write?.callNs ?? -Infinity) > openNs);
    watcher.nextRevision = Math.max(watcher.nextRevision, Math.min(revision, due?.revision ?? Infinity));
    watcher.unbrokenFrom = watcher.nextRevision;
    watcher.isBroken = false;
  }

  #deliver(event: Observation, told: EntryBefore | undefined, timeNs: number): Mistake | null {
    if (this.#isUndecoded(event.value) || this.#isUndecoded(told?.previous?.[1]))
      throw new Unjudgeable("the client has turned a number into a text; decode each value as JSON");
    let entry = this.#entryOf(event);
    // Most events only repeat what other watchers have received.
    if (entry?.isDelivered !== true || entry.seen.value !== event.value) {
      const { value } = event;
      const write = this.puts.get(value) ?? null;
      if (value !== null && (write === null || !asksFor(write, event))) return { kind: "value from nowhere", event };
      if (write?.hasFailed === true) return { kind: "read of a failed write", event, write: write.index };
      const mistake = this.#enter(event, timeNs, write, false);
      entry = this.#entryOf(event);
      if (mistake !== null || entry === undefined) return mistake;
      entry.isDelivered = true;
    }
    if (told !== undefined && !entry.claims.some((claim) => isSame(claim.told, told)))
      entry.claims = [...entry.claims, { told, by: event.by }];
    return null;
  }

  #isUndecoded(value: JsonValue | undefined): boolean {
    return typeof value === "string" && !this.puts.has(value) && this.puts.has(Number(value));
  }

  /** Adds what an event or the answer to a write says. `write` is null for the event of a delete. */
  #enter(seen: Observation, timeNs: number, write: Write | null, isAnswer: boolean): Mistake | null {
    const { changes } = this;
    const { revision } = seen;
    const at = this.#placeOf(revision);
    let change = changes[at];
    if (change?.revision !== revision) {
      change = { revision, firstSeen: seen, firstSeenNs: timeNs, entries: [], write, isAcknowledged: false };
      changes.splice(at, 0, change);
    } else if (!this.#isOneWrite(change, seen, write))
      return { kind: "revision conflict", first: change.entries[0]?.seen ?? change.firstSeen, second: seen };
    change.write ??= write;
    change.isAcknowledged ||= isAnswer;
    // One put of a transaction shows all of its puts.
    const shown = isAnswer && write?.changes.length !== 1 ? [] : [seen];
    if (write !== null && write.changes.length > 1)
      for (const [name, value] of write.changes) if (value !== null) shown.push({ ...seen, name, value });
    for (const one of shown) {
      const known = change.entries.find((entry) => entry.seen.name === one.name);
      if (known !== undefined && isAnswer) known.seen = one;
      const mistake = known === undefined ? this.addEntry(change, one) : null;
      if (mistake !== null) return mistake;
    }
    return write === null ? null : place(write, seen);
  }

  /** Whether one write can have made all that is known of a revision. */
  #isOneWrite({ write: known, entries }: Change, seen: Observation, write: Write | null): boolean {
    if (known !== null) return write === null ? asksFor(known, seen) : write === known;
    const candidates = write === null ? [...this.unsure.values()] : [write];
    return candidates.some((one) => asksFor(one, seen) && entries.every((entry) => asksFor(one, entry.seen)));
  }

  /** Notes that an entry has changed, and finds an earlier answer that should have shown that. */
  addEntry(change: Change, seen: Observation): Mistake | null {
    change.entries.push({ seen, isDelivered: false, claims: noClaims });
    if (seen.revision >= this.#frontier) return null;
    for (const watcher of this.watchers.values()) {
      const { answers } = watcher;
      const answer = answers[countWhile(answers.length, (at) => (answers[at]?.to ?? 0) <= seen.revision)];
      if (answer === undefined || answer.from > seen.revision || !covers(watcher, seen.name)) continue;
      return { kind: "missed event", opened: watcher.opened.index, before: answer.before, by: answer.by, missed: seen };
    }
    return null;
  }

  #entryOf({ revision, name }: Observation): Entry | undefined {
    const change = this.changes[this.#placeOf(revision)];
    if (change?.revision === revision) for (const entry of change.entries) if (entry.seen.name === name) return entry;
    return undefined;
  }

  /** The place of the first change at or above a revision. Without holes, its distance from the newest one tells. */
  #placeOf(revision: number): number {
    const { changes } = this;
    const guess = changes.length - 1 - ((changes.at(-1)?.revision ?? 0) - revision);
    if (guess >= changes.length) return changes.length;
    if (guess >= 0 && changes[guess]?.revision === revision) return guess;
    // Holes only move the place towards the end.
    const min = Math.max(0, guess);
    return min + countWhile(changes.length - min, (at) => (changes[min + at]?.revision ?? revision) < revision);
  }
}

/** Whether each entry of a write has changed if it got a revision. */
const isCertain = ({ changes }: Write): boolean => changes.length === 1 || changes.every(([, value]) => value !== null);

const isSame = (one: EntryBefore, other: EntryBefore): boolean =>
  one.created === other.created &&
  one.previous?.[0] === other.previous?.[0] &&
  one.previous?.[1] === other.previous?.[1];

/** Gives a write its revision. */
function place(write: Write, second: Observation): Mistake | null {
  const { after, seen } = write;
  if (seen !== null)
    return seen.revision === second.revision ? null : { kind: "duplicated write", first: seen, second };
  write.seen = second;
  if (after === null || after.revision < second.revision) return null;
  return { kind: "revision falls", first: after, second, write: write.index };
}
