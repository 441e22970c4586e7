// Judges watches: events are ordered, unique, complete and atomic, progress notifications are true, and
// all clients see the same rising revisions.
// Source of the promises: https://etcd.io/docs/v3.5/learning/api_guarantees/#watch-apis
import {
  ByValue,
  getOrCreate,
  sequencesOf,
  show,
  startOfPhase,
  unknownReason,
  withModel,
  type Recorded,
  type Result,
  type UnknownReason,
} from "../../checker/index.js";
import { plural } from "../../common/index.js";
import { type JsonValue, type Operation, type Sequence } from "../../history/index.js";
import { judgedFunctions, problemOfInput, problemOfAnswer } from "./calls.js";
import { reach } from "./directory.js";
import { explain } from "./explain.js";
import { ChangeLog, covers, isDelivered, Unjudgeable, waitsFor, type Change } from "./change-log.js";
import type { EntryBefore } from "../../cluster/index.js";
import type { Mistake, Observation } from "./mistakes.js";

/** Hands each call and each answer of a growing history to the change log of its key, once. */
class Reading {
  readonly keys = new ByValue<{ readonly key: JsonValue; readonly changeLog: ChangeLog }>();
  problem: string | null = null;
  #called = 0;
  #open: readonly number[] = [];

  constructor(readonly operations: Sequence<Operation>) {}

  readOn(): this {
    const open: number[] = [];
    // Sorted so that `pop` gives the earliest answer.
    const due: Operation[] = [];
    const expect = (operation: Operation): void => {
      const { returnEvent, index } = operation;
      if (returnEvent === null) open.push(index);
      else due.splice(due.findLastIndex((one) => Number(one.returnEvent) > returnEvent) + 1, 0, operation);
    };
    const answerUpTo = (event: number): void => {
      for (let next; (next = due.at(-1)) !== undefined && Number(next.returnEvent) < event; due.pop())
        this.#take(next, "answered");
    };
    for (const operation of this.#open.flatMap((index) => this.operations.at(index) ?? [])) expect(operation);
    for (let operation; (operation = this.operations.at(this.#called)) !== undefined; this.#called += 1) {
      answerUpTo(operation.callEvent);
      this.#take(operation, "called");
      expect(operation);
    }
    answerUpTo(Infinity);
    this.#open = open;
    return this;
  }

  #take(operation: Operation, step: "called" | "answered"): void {
    if (this.problem !== null) return;
    const { key, function: name, input, process } = operation;
    try {
      const problem = step === "called" ? problemOfInput(name, input) : problemOfAnswer(operation);
      if (problem !== null) throw new Unjudgeable(problem);
      const { changeLog } = this.keys.get(key) ?? this.keys.set(key, { key, changeLog: new ChangeLog() });
      changeLog[step](operation);
    } catch (error) {
      if (!(error instanceof Unjudgeable)) throw error;
      this.problem = `${name} ${show(input)} by process ${process}: ${error.message}`;
    }
  }

  /** Null if nothing is wrong. */
  get failure(): Result | null {
    const violations = this.keys
      .values()
      .flatMap(({ changeLog }) => (changeLog.mistake === null ? [] : explain(changeLog.mistake, this.operations)));
    if (violations.length > 0) return { valid: false, violations };
    if (this.problem === null) return null;
    return { valid: "unknown", unknown: [{ code: "malformed", message: this.problem }] };
  }
}

/** A gap shows only when a later event arrives. So a history proves nothing beyond the last events of its watchers. */
function unknownReasonOf(key: JsonValue, { changes, watchers, oldest }: ChangeLog, run: Recorded) {
  const finalNs = startOfPhase(sequencesOf(run).others, "final-read") ?? Infinity;
  const ofKey = key === null ? "" : ` of key ${show(key)}`;
  const underLoad = changes.filter((one) => one.isAcknowledged && one.firstSeenNs < finalNs);
  const newest = underLoad.at(-1)?.revision;
  if (newest === undefined) return unknownReason("no-observation", `no change${ofKey} was acknowledged`, "vacuous");
  const all = [...watchers.values()];
  // The final watchers of a run cover all changes. Those of a file need only get what they have asked for.
  const isRun = finalNs !== Infinity || (run.nodes ?? []).length > 0;
  const isRequired = (change: Change): boolean =>
    isRun || change.entries.length === 0 || all.some((watcher) => waitsFor(watcher, change));
  const lacks = (who: string): UnknownReason =>
    unknownReason("final-reads-missing", `${who} reached revision ${newest}, the last change${ofKey} under load`);
  const stuck = all.find(
    ({ askedNs, isBroken, nextRevision }) => askedNs >= finalNs && !isBroken && nextRevision <= newest,
  );
  if (stuck !== undefined) return lacks(`the watcher of process ${stuck.opened.process} got no error, but never`);
  const arrived = all.filter(
    ({ opened, last }) => (last?.revision ?? 0) >= newest && (finalNs === Infinity || opened.callNs >= finalNs),
  );
  const requiredNodes = run.onlyLeaderServes === true ? [] : (run.nodes ?? []);
  const silent = requiredNodes.filter((node) => !arrived.some(({ opened }) => opened.node === node));
  if (silent.length > 0) return lacks(`in the end, no watcher on ${silent.join(", ")}`);
  if (isRun && arrived.length === 0) return lacks("in the end, no watcher");
  if (!underLoad.some(({ entries }) => entries.some((one) => one.isDelivered)))
    return unknownReason("no-observation", `no watcher received an acknowledged change${ofKey}`, "vacuous");
  const replayedFrom = Math.max(oldest, (changes.at(-1)?.revision ?? 0) - reach.final);
  const unseen = underLoad.find((one) => !isDelivered(one) && one.revision >= replayedFrom && isRequired(one));
  const message = `no watcher covered revision ${unseen?.revision}${ofKey}, so its loss could not show`;
  return unseen === undefined ? null : unknownReason("final-reads-missing", message);
}

function check(run: Recorded): Result {
  const reading = new Reading(sequencesOf(run).operations).readOn();
  const keys = reading.keys.values();
  if (reading.problem === null)
    for (const { changeLog } of keys) {
      changeLog.finish();
      changeLog.mistake ??= wrongPrevious(changeLog);
    }
  const { failure } = reading;
  if (failure !== null) return failure;
  const unknown = keys.flatMap(({ key, changeLog }) => unknownReasonOf(key, changeLog, run) ?? []);
  const sum = (of: (changeLog: ChangeLog) => number): number =>
    keys.reduce((all, { changeLog }) => all + of(changeLog), 0);
  const counted = (of: (changeLog: ChangeLog) => number, noun: string): string => plural(sum(of), noun);
  const delivered = sum(({ changes }) => changes.filter(isDelivered).length);
  const message =
    `${counted(({ watchers }) => watchers.size, "watcher")} received ${counted(({ counts }) => counts.events, "event")}, ` +
    `which show ${delivered} of ${counted(({ changes }) => changes.length, "change")}; ` +
    `a compaction ended ${counted(({ counts }) => counts.compacted, "watcher")}.`;
  const unseen = sum(({ changes }) => changes.filter((one) => one.isAcknowledged && !isDelivered(one)).length);
  const isPartial = unseen > 0 && unknown.length === 0 && (run.nodes ?? []).length === 0;
  const warnings = [`not judged: no watcher received ${unseen} of the acknowledged changes`];
  return { valid: unknown.length === 0 || "unknown", unknown, message, ...(isPartial ? { warnings } : {}) };
}

const growing = new WeakMap<object, Reading>();

/** Checks histories of changes to entries, and of their watchers (docs/models.md). It reports the first violation of each key. */
export const orderedWatches = withModel("watch", {
  name: "watch",
  question: "whether events are ordered, unique and complete, and all nodes give the same rising revisions",
  functions: judgedFunctions,
  check,
  checkPrefix(run) {
    const { operations } = sequencesOf(run);
    const reading = getOrCreate(growing, operations, () => new Reading(operations));
    return reading.readOn().failure ?? { valid: true };
  },
});

// Judges what follows from the state of an entry before a change: what an event says of its value, its revision and
// its existence, and whether a transaction's delete must have an event.
// An indeterminate write may fill a hole in the change log, so this waits for the end of the history.

/** The first answer that does not fit the state before a change, or null. */
function wrongPrevious(changeLog: ChangeLog): Mistake | null {
  const lastOf = new Map<string, Observation>();
  for (const change of changeLog.changes) {
    const { entries, write } = change;
    for (const [name, value] of write?.changes ?? []) {
      if (value !== null || write?.seen == null || entries.some(({ seen }) => seen.name === name)) continue;
      const deleted = { ...write.seen, name, value };
      // The entry certainly existed if no put could have created it here.
      const hasExisted = contradiction(changeLog, deleted, { created: true }, lastOf.get(name) ?? null) !== undefined;
      const mistake = hasExisted ? changeLog.addEntry(change, deleted) : null;
      if (mistake !== null) return mistake;
    }
    for (const { seen, claims } of entries) {
      for (const { told, by } of claims) {
        const event = { ...seen, by };
        const against = contradiction(changeLog, event, told, lastOf.get(seen.name) ?? null);
        if (against !== undefined) return { kind: "wrong previous value", event, told, against };
      }
      lastOf.set(seen.name, seen);
    }
  }
  return null;
}

/** Returns `last`, the newest known change of the entry before the event, if the event contradicts it. Else undefined. */
function contradiction(
  changeLog: ChangeLog,
  { name, revision }: Observation,
  { previous = null, created = null }: EntryBefore,
  last: Observation | null,
): Observation | null | undefined {
  const since = last?.revision ?? 0;
  /** Whether a change of the entry that no client has seen may lie between `last` and the event. */
  const hasHole = (): boolean =>
    since + 1 < revision &&
    ![...changeLog.watchers.values()].some(
      (one) => covers(one, name) && one.unbrokenFrom <= since + 1 && one.nextRevision >= revision,
    );
  if (previous !== null) {
    const [at, value] = previous;
    const put = changeLog.puts.get(value);
    const isUnseen =
      put?.seen === null && !put.hasFailed && put.changes.some((one) => one[0] === name && one[1] === value);
    const isFree = (): boolean => !changeLog.changes.some((one) => one.revision === at && one.write !== null);
    const fits =
      at === since ? last?.value === value : since < at && at < revision && isUnseen && hasHole() && isFree();
    return fits && created !== true ? undefined : last;
  }
  if (created === null || created === ((last?.value ?? null) === null)) return undefined;
  const isPending = [...changeLog.unsure.values()].some(({ changes, seen }) =>
    changes.some(
      ([other, value]) =>
        other === name &&
        (value === null) === created &&
        (seen === null || (since < seen.revision && seen.revision < revision)),
    ),
  );
  return isPending && hasHole() ? undefined : last;
}
