// Judges watches, as etcd has them. Each change of a key gets a rising revision, and a watcher receives an event for
// each change. The promises are that events are ordered, unique, complete and atomic, that progress notifications are
// true, and that all clients see the same revisions.
//
// change-log.ts finds the answers that contradict each other, and previous-state.ts checks what events say about the
// state before their change. This file feeds both, and decides whether the watchers saw enough for a valid result.
//
// Source of the promises: https://etcd.io/docs/v3.5/learning/api_guarantees/#watch-apis
import {
  ByValue,
  listsOf,
  show,
  startOfPhase,
  unknownReason,
  withModel,
  type Recorded,
  type Result,
  type UnknownReason,
} from "../../../checker/index.js";
import { plural } from "../../../common/index.js";
import { itemAt, type JsonValue, type Operation, type ReadonlyList } from "../../../history/index.js";
import { judgedFunctions, problemOfInput, problemOfAnswer } from "./calls.js";
import { reach } from "./directory.js";
import { explain } from "./explain.js";
import { ChangeLog, Unjudgeable } from "./change-log.js";
import { isDelivered, waitsFor, type Change } from "./change-records.js";
import { findWrongPreviousState } from "./previous-state.js";

/** The change log of one key. */
interface LogOfKey {
  readonly key: JsonValue;
  readonly changeLog: ChangeLog;
}

/** Hands each call and each answer of a growing history to the change log of its key, once and in their order. */
class HistoryReader {
  readonly keys = new ByValue<LogOfKey>();
  /** Why the history cannot be judged, or null if it can. */
  problem: string | null = null;
  #callsRead = 0;
  /** The indices of the operations whose call has been read, and that had no answer yet. */
  #open: readonly number[] = [];

  constructor(readonly operations: ReadonlyList<Operation>) {}

  /** Reads the calls and answers that the history has gained since the previous `catchUp`. */
  catchUp(): this {
    const stillOpen: number[] = [];
    // The operations whose answer is yet to be read, sorted so that `pop` gives the earliest answer.
    const pending: Operation[] = [];

    const queueAnswer = (operation: Operation): void => {
      const { returnEvent, index } = operation;
      if (returnEvent === null) {
        stillOpen.push(index);
        return;
      }
      const lastLater = pending.findLastIndex((queued) => Number(queued.returnEvent) > returnEvent);
      pending.splice(lastLater + 1, 0, operation);
    };

    const readAnswersBefore = (eventIndex: number): void => {
      for (let next = pending.at(-1); next !== undefined; next = pending.at(-1)) {
        if (Number(next.returnEvent) >= eventIndex) return;
        this.#read(next, "readAnswer");
        pending.pop();
      }
    };

    for (const index of this.#open) {
      const operation = this.operations.at(index);
      if (operation !== undefined) queueAnswer(operation);
    }
    for (; this.#callsRead < this.operations.length; this.#callsRead += 1) {
      const operation = itemAt(this.operations, this.#callsRead);
      readAnswersBefore(operation.callEvent);
      this.#read(operation, "readCall");
      queueAnswer(operation);
    }
    readAnswersBefore(Infinity);

    this.#open = stillOpen;
    return this;
  }

  #read(operation: Operation, step: "readCall" | "readAnswer"): void {
    if (this.problem !== null) return;

    const { key, function: name, input, process } = operation;
    try {
      const problem = step === "readCall" ? problemOfInput(name, input) : problemOfAnswer(operation);
      if (problem !== null) throw new Unjudgeable(problem);

      const { changeLog } = this.keys.get(key) ?? this.keys.set(key, { key, changeLog: new ChangeLog() });
      changeLog[step](operation);
    } catch (error) {
      if (!(error instanceof Unjudgeable)) throw error;
      this.problem = `${name} ${show(input)} by process ${process}: ${error.message}`;
    }
  }

  /** The result if the history so far has a violation or is malformed, and otherwise null. */
  get failure(): Result | null {
    const anomalies = this.keys.values().flatMap(({ changeLog }) => changeLog.anomalies);
    const violations = anomalies.map((anomaly) => explain(anomaly, this.operations));

    if (violations.length > 0) return { valid: false, violations };
    if (this.problem === null) return null;
    return { valid: "unknown", unknown: [{ code: "malformed", message: this.problem }] };
  }
}

/**
 * Says why the watchers of a key have not seen enough for a valid result, or returns null. A missing event shows only
 * when a later one arrives, so a history proves nothing beyond the last events of its watchers.
 */
function unknownReasonOf(key: JsonValue, changeLog: ChangeLog, run: Recorded): UnknownReason | null {
  const { changes, oldest } = changeLog;
  const watchers = [...changeLog.watchers.values()];
  const finalReadsNs = startOfPhase(listsOf(run).others, "final-read") ?? Infinity;
  // A history that Minos did not record has neither final reads nor a list of nodes.
  const isRunOfMinos = finalReadsNs !== Infinity || (run.nodes ?? []).length > 0;
  const ofKey = key === null ? "" : ` of key ${show(key)}`;

  // The acknowledged changes of the load, that is, from before the final reads.
  const underLoad = changes.filter((change) => change.isAcknowledged && change.firstSeenNs < finalReadsNs);
  const newest = underLoad.at(-1)?.revision;
  if (newest === undefined) return unknownReason("no-observation", `no change${ofKey} was acknowledged`, "vacuous");

  // The watchers must get as far as the last change of the load.
  const fallsShort = (subject: string): UnknownReason =>
    unknownReason("final-reads-missing", `${subject} reached revision ${newest}, the last change${ofKey} under load`);
  const stuck = watchers.find(
    ({ askedNs, isBroken, hasFailed, nextRevision }) =>
      askedNs >= finalReadsNs && !isBroken && !hasFailed && nextRevision <= newest,
  );
  if (stuck !== undefined) return fallsShort(`the watcher of process ${stuck.opened.process} got no error, but never`);

  const finalWatchers = watchers.filter(({ opened }) => finalReadsNs === Infinity || opened.callNs >= finalReadsNs);
  const caughtUp = finalWatchers.filter(({ last }) => (last?.revision ?? 0) >= newest);
  const requiredNodes = run.onlyLeaderServes === true ? [] : (run.nodes ?? []);
  const nodesBehind = requiredNodes.filter((node) => !caughtUp.some(({ opened }) => opened.node === node));
  if (nodesBehind.length > 0) return fallsShort(`in the end, no watcher on ${nodesBehind.join(", ")}`);
  if (isRunOfMinos && caughtUp.length === 0) return fallsShort("in the end, no watcher");

  if (!underLoad.some(({ entries }) => entries.some((entry) => entry.isDelivered)))
    return unknownReason("no-observation", `no watcher received an acknowledged change${ofKey}`, "vacuous");

  // In a run of Minos, the final watchers replay all recent changes that no compaction has removed, so each of those
  // must have been received. In other histories, a change must only have been received if some watcher asked for it.
  const replayedFrom = Math.max(oldest, (changes.at(-1)?.revision ?? 0) - reach.final);
  const isRequired = (change: Change): boolean =>
    isRunOfMinos || change.entries.length === 0 || watchers.some((watcher) => waitsFor(watcher, change));
  const unseen = underLoad.find(
    (change) => !isDelivered(change) && change.revision >= replayedFrom && isRequired(change),
  );
  if (unseen === undefined) return null;

  const message = `no watcher covered revision ${unseen.revision}${ofKey}, so its loss could not show`;
  return unknownReason("final-reads-missing", message);
}

const sumOver = (keys: readonly LogOfKey[], countOf: (changeLog: ChangeLog) => number): number =>
  keys.reduce((total, { changeLog }) => total + countOf(changeLog), 0);

/** A sentence on how much the watchers of all keys have seen. */
function summaryOf(keys: readonly LogOfKey[]): string {
  const watcherCount = sumOver(keys, ({ watchers }) => watchers.size);
  const eventCount = sumOver(keys, ({ counts }) => counts.events);
  const compactedCount = sumOver(keys, ({ counts }) => counts.compacted);
  const changeCount = sumOver(keys, ({ changes }) => changes.length);
  const deliveredCount = sumOver(keys, ({ changes }) => changes.filter(isDelivered).length);

  return (
    `${plural(watcherCount, "watcher")} received ${plural(eventCount, "event")}, ` +
    `which show ${deliveredCount} of ${plural(changeCount, "change")}; ` +
    `a compaction ended ${plural(compactedCount, "watcher")}.`
  );
}

function check(run: Recorded): Result {
  const reader = new HistoryReader(listsOf(run).operations).catchUp();
  const keys = reader.keys.values();
  if (reader.problem === null) {
    for (const { changeLog } of keys) {
      // The checks of deletes and of previous values need all changes, and a wrong watcher may have left some unknown.
      if (changeLog.anomalies.length === 0) changeLog.finish();
      if (changeLog.anomalies.length === 0) changeLog.note(findWrongPreviousState(changeLog));
    }
  }
  const { failure } = reader;
  if (failure !== null) return failure;

  const unknown = keys
    .map(({ key, changeLog }) => unknownReasonOf(key, changeLog, run))
    .filter((reason) => reason !== null);

  const message = summaryOf(keys);

  // A history from another tool can be valid although some changes reached no watcher. The user is warned of that.
  const unseen = sumOver(
    keys,
    ({ changes }) => changes.filter((change) => change.isAcknowledged && !isDelivered(change)).length,
  );
  const isPartial = unseen > 0 && unknown.length === 0 && (run.nodes ?? []).length === 0;
  const warnings = [`not judged: no watcher received ${unseen} of the acknowledged changes`];
  return { valid: unknown.length === 0 ? true : "unknown", unknown, message, ...(isPartial ? { warnings } : {}) };
}

/** The state of the check for each history that is still growing, so that each answer is read only once. */
const growing = new WeakMap<object, HistoryReader>();

/**
 * Checks histories of changes to entries, and of their watchers (docs/models.md). For each key, it reports the first
 * violation of each kind.
 */
export const orderedWatches = withModel("watch", {
  name: "watch",
  question: "whether events are ordered, unique and complete, and all nodes give the same rising revisions",
  functions: judgedFunctions,
  check,
  checkPrefix(run) {
    const { operations } = listsOf(run);
    const reader = growing.getOrInsertComputed(operations, () => new HistoryReader(operations));
    return reader.catchUp().failure ?? { valid: true };
  },
});
