// Judges the final reads of a recorded history of transactions.
//
// An isolation level without real time allows a database to lose every commit, because it may order all readers before
// all writers:
//
//   client 0   append 1 to x
//   client 1                    read x = []      serializable, in the order client 1, client 0
//
// So the verdict also asks the final reads, which common/final-reads.ts chooses. Only a transaction that writes nothing
// can be one. A final read of a list must show each acknowledged append. A final read of a register must not show a
// value that an acknowledged write has certainly replaced, and the final reads of a register must agree.
//
// A run of Minos does not wait for its replicas before the final reads of transactions, so checkers/durability.ts
// judges those by a more careful rule. Steps, transactions, keys and values are numbers (see `TransactionHistory`).
import { outcomeCodes, type TransactionHistory } from "../history/transaction-history.js";
import {
  FinalReadRule,
  implies,
  reasonOfDoubt,
  resultOf,
  show,
  systemViolation,
  unansweredFinalReads,
  writeBetweenReads,
  type CheckerResult,
  type Doubt,
  type EndOfKey,
  type FinalReadFacts,
  type IsolationLevel,
  type Read,
  type UnknownReason,
  type Violation,
} from "../../../checker/index.js";
import { isMinimalExample } from "./assumptions.js";
import { emptyColumn, lastValueOf, valuesOf } from "./common/facts.js";
import { allowsDirtyReads, levelRules } from "./common/levels.js";

const checkerName = "durability";
/** A total loss shows on every key, and a few of them say it all. */
const maxKeysShown = 5;

/** What is known about a history beside its transactions. */
export type FinalReadOptions = Pick<FinalReadFacts, "others" | "format" | "convergence" | "onlyLeaderServes">;

/** One step of a committed transaction that writes nothing. */
interface StepRead extends Read {
  readonly step: number;
}

/** What is wrong with the final reads of one key. */
interface Finding {
  readonly name: "lost write" | "replica divergence";
  /** A clause that says what the reads show. */
  readonly text: string;
  readonly steps: readonly number[];
  readonly doubt: Doubt | null;
}

/** Returns null if the final reads are right, or need no check of their own. `level` must hold in the history. */
export function judgeFinalReads(
  history: TransactionHistory,
  level: IsolationLevel,
  options: FinalReadOptions,
): CheckerResult | null {
  // At a level with real time, every read shows the writes that were acknowledged before it.
  if (levelRules[level].precedence === "realtime" || options.convergence === "off") return null;
  if (isMinimalExample(history)) return null;

  const marked = [...(history.finalReads?.keys() ?? [])];
  const hasMarks = marked.length > 0;
  const showsSomeWrite = history.isWrite.some((writes, step) => writes === 0 && lastValueOf(history, step) >= 0);
  const rule = new FinalReadRule({ ...options, hasMarks, showsSomeWrite });
  if (rule.isRunOfMinos) return null;

  const violations: Violation[] = [];
  const unknown: UnknownReason[] = [];
  // The columns keep no reads of a transaction that got no answer, so this cannot be told for each key.
  if (hasMarks && marked.every((transaction) => history.outcome[transaction] !== outcomeCodes.ok))
    unknown.push(unansweredFinalReads);

  const ends = new KeyEnds(history, level);
  for (let key = 0; key < history.keyCount; key++) {
    const finding = ends.findingOf(key, rule);
    if (finding === null) continue;

    const { name, text, steps, doubt } = finding;
    if (doubt !== null) {
      if (unknown.length < maxKeysShown) unknown.push(reasonOfDoubt(doubt, `${level} holds, and ${text}`));
    } else if (violations.length < maxKeysShown) {
      const operations = steps.map((step) => ends.transactionOf[step] ?? 0);
      const timeNs = history.time === "nanoseconds" ? (history.returnNs[operations.at(-1) ?? 0] ?? null) : null;
      const message = `The level ${level} holds, but ${text}.`;
      const violation = systemViolation(name, checkerName, "final reads", timeNs, message);
      violations.push({ ...violation, key: history.keyAt(key), operations });
    }
  }
  return violations.length + unknown.length === 0 ? null : resultOf(checkerName, violations, undefined, unknown);
}

/** The acknowledged writes and the last reads of each key. In all columns, -1 means "none". */
class KeyEnds {
  /** By step: the number of its transaction. */
  readonly transactionOf: Int32Array;
  /** By value: the step that wrote it. */
  readonly #writeOf: Int32Array;
  /** By key: its latest acknowledged write. `#previousOfKind` leads from there to the others. */
  readonly #lastWrite: Int32Array;
  /** By key: its latest read in a transaction that writes nothing. `#previousOfKind` leads to the others. */
  readonly #lastRead: Int32Array;
  /** By key: its latest read in any transaction. */
  readonly #lastReadOfAll: Int32Array;
  /** By step: the previous step in the list of `#lastWrite` or `#lastRead`. */
  readonly #previousOfKind: Int32Array;
  /** By acknowledged write: the last read of its key before it in the same transaction. */
  readonly #readBefore: Int32Array;

  constructor(
    private readonly history: TransactionHistory,
    private readonly level: IsolationLevel,
  ) {
    const { count, keyCount, valueCount, firstStep, isWrite, outcome } = history;
    this.transactionOf = new Int32Array(isWrite.length);
    this.#writeOf = emptyColumn(valueCount);
    this.#lastWrite = emptyColumn(keyCount);
    this.#lastRead = emptyColumn(keyCount);
    this.#lastReadOfAll = emptyColumn(keyCount);
    this.#previousOfKind = emptyColumn(isWrite.length);
    this.#readBefore = emptyColumn(isWrite.length);

    for (let transaction = 0; transaction < count; transaction++) {
      const from = firstStep[transaction] ?? 0;
      const to = firstStep[transaction + 1] ?? 0;
      let onlyReads = true;
      for (let step = from; step < to; step++) {
        this.transactionOf[step] = transaction;
        if (isWrite[step] === 0) continue;
        onlyReads = false;
        this.#writeOf[lastValueOf(history, step)] = step;
      }
      if (outcome[transaction] === outcomeCodes.ok) this.#addSteps(from, to, onlyReads);
    }
  }

  /** Adds the steps of one acknowledged transaction to the lists of their keys. */
  #addSteps(from: number, to: number, onlyReads: boolean): void {
    for (let step = from; step < to; step++) {
      const key = this.history.key[step] ?? 0;
      const isWrite = this.history.isWrite[step] === 1;
      const latestRead = this.#lastReadOfAll[key] ?? -1;
      if (!isWrite) this.#lastReadOfAll[key] = step;
      else if (latestRead >= from) this.#readBefore[step] = latestRead;
      if (!isWrite && !onlyReads) continue;

      const latest = isWrite ? this.#lastWrite : this.#lastRead;
      this.#previousOfKind[step] = latest[key] ?? -1;
      latest[key] = step;
    }
  }

  findingOf(key: number, rule: FinalReadRule): Finding | null {
    if (this.#lastRead[key] === -1) return null;

    const writes = [...this.#stepsFrom(this.#lastWrite[key] ?? -1)];
    const { reads, areFinal, doubt } = rule.lastAnswersOf(this.#endOf(key, writes), false);
    const ofKey = `${areFinal ? "final" : "last"} read of ${show(this.history.keyAt(key))}`;
    // All reads of a list are prefixes of the longest, so the last value tells them apart, as it does for a register.
    const readsByValue = new Map<number, number>();
    for (const { step } of reads) readsByValue.getOrInsert(lastValueOf(this.history, step), step);

    for (const read of readsByValue.values()) {
      const missed = this.#writeMissedBy(read, writes);
      if (missed === undefined || (!areFinal && this.#isSeenByLaterWriter(missed, read))) continue;

      const value = show(this.history.valueAt(lastValueOf(this.history, missed)));
      const write = `the acknowledged ${this.history.model === "list-append" ? "append" : "write"} of ${value}`;
      const text = `the ${ofKey} by ${this.#clientOf(read)} lacks ${write} by ${this.#clientOf(missed)}`;
      return { name: "lost write", text, steps: [missed, read], doubt };
    }

    const [one, other] = readsByValue.values();
    if (one === undefined || other === undefined) return null;

    // Lists that have all acknowledged appends can differ only in indeterminate ones, so this covers them too.
    const mayChange = [...readsByValue.keys()].some((value) => this.#outcomeOfWriter(value) === outcomeCodes.info);
    if (mayChange && !areFinal) return null;
    const text = `the ${ofKey} by ${this.#clientOf(one)} differs from that by ${this.#clientOf(other)}`;
    const steps = [one, other];
    return { name: "replica divergence", text, steps, doubt: doubt ?? (mayChange ? writeBetweenReads : null) };
  }

  /** Follows `#previousOfKind`, from the latest step to the earliest. */
  *#stepsFrom(latest: number): Generator<number> {
    for (let step = latest; step >= 0; step = this.#previousOfKind[step] ?? -1) yield step;
  }

  #endOf(key: number, writes: readonly number[]): EndOfKey<StepRead> {
    const lastWrite = { callNs: -Infinity, returnNs: -Infinity };
    for (const write of writes) {
      const { callNs, returnNs } = this.#timesOf(write);
      lastWrite.callNs = Math.max(lastWrite.callNs, callNs);
      lastWrite.returnNs = Math.max(lastWrite.returnNs, returnNs);
    }

    const lastRead = this.#lastRead[key] ?? -1;
    const readsAfterWrites: StepRead[] = [];
    for (const step of this.#stepsFrom(lastRead)) {
      if (this.#timesOf(step).callNs > lastWrite.returnNs) readsAfterWrites.push(this.#readAt(step));
      // With a clock, the steps are in order of call, so all further ones are too early as well.
      else if (this.history.time !== "none") break;
    }
    return { readsAfterWrites: readsAfterWrites.reverse(), lastAnswer: this.#readAt(lastRead), lastWrite };
  }

  #readAt(step: number): StepRead {
    const { process, finalReads } = this.history;
    const transaction = this.transactionOf[step] ?? 0;
    return {
      step,
      process: process[transaction] ?? 0,
      node: finalReads?.get(transaction)?.node ?? null,
      outcome: "ok",
      isMarked: finalReads?.has(transaction) === true,
      ...this.#timesOf(step),
    };
  }

  /**
   * The times of a step's transaction. A history without a clock has no last reads, so there all other reads are put
   * before the writes, and the marked ones after them.
   */
  #timesOf(step: number): { readonly callNs: number; readonly returnNs: number } {
    const { time, callNs, returnNs, isWrite, finalReads } = this.history;
    const transaction = this.transactionOf[step] ?? 0;
    if (time !== "none") return { callNs: callNs[transaction] ?? 0, returnNs: returnNs[transaction] ?? 0 };
    if (isWrite[step] === 1) return { callNs: 1, returnNs: 1 };

    const place = finalReads?.has(transaction) === true ? 2 + transaction : 0;
    return { callNs: place, returnNs: place };
  }

  /** Finds a write that the read lacks, among those of `writes` that were acknowledged before the read began. */
  #writeMissedBy(read: number, writes: readonly number[]): number | undefined {
    const beganNs = this.history.time === "none" ? Infinity : this.#timesOf(read).callNs;
    const lacks = this.#lackOf(read);
    return writes.findLast((write) => this.#timesOf(write).returnNs < beganNs && lacks(write));
  }

  /** Whether a transaction that also writes has read the key after `read`, and shows that the write exists. */
  #isSeenByLaterWriter(write: number, read: number): boolean {
    const latest = this.#lastReadOfAll[this.history.key[read] ?? 0] ?? -1;
    return latest !== this.#lastRead[this.history.key[read] ?? 0] && !this.#lackOf(latest)(write);
  }

  /** Returns a test of whether the read shows a state of its key from before a write. */
  #lackOf(read: number): (write: number) => boolean {
    const { history } = this;
    if (history.model === "rw-register") return (write) => this.#replaces(write, lastValueOf(history, read));

    const elements = new Set(valuesOf(history, read));
    return (write) => !elements.has(lastValueOf(history, write));
  }

  /** Whether every order that the level allows has `write` after the write of `value`, which is -1 for the initial one. */
  #replaces(write: number, value: number): boolean {
    if (value < 0) return true;

    const { history, level } = this;
    const { version, process, outcome } = history;
    if (version !== null && (version[lastValueOf(history, write)] ?? NaN) > (version[value] ?? NaN)) return true;

    const writeOfValue = this.#writeOf[value] ?? -1;
    const readBefore = this.#readBefore[write] ?? -1;
    const hasReadValue = readBefore >= 0 && write !== writeOfValue && lastValueOf(history, readBefore) === value;
    if (hasReadValue && !allowsDirtyReads(level)) return true;

    // An indeterminate write may take effect after the later writes of its client.
    const writer = this.transactionOf[writeOfValue] ?? -1;
    const isLaterInSession = write > writeOfValue && process[writer] === process[this.transactionOf[write] ?? 0];
    return isLaterInSession && outcome[writer] === outcomeCodes.ok && implies(level, "monotonic-writes");
  }

  #outcomeOfWriter(value: number): number | undefined {
    return this.history.outcome[this.transactionOf[this.#writeOf[value] ?? -1] ?? -1];
  }

  /** Names the client of a step, and the place of its transaction in the file. */
  #clientOf(step: number): string {
    const { process, placeOf } = this.history;
    const transaction = this.transactionOf[step] ?? 0;
    return `client ${process[transaction] ?? 0}${placeOf === null ? "" : ` (${placeOf(transaction)})`}`;
  }
}
