// Cuts an excerpt out of a history of transactions: the few steps (single reads or writes) that a counterexample shows.
// An order that explains the history also explains the excerpt, whichever steps are kept. So an excerpt that breaks an
// isolation level proves that the history does.
import { outcomeCodes, type TransactionHistory } from "../history/transaction-history.js";
import type { Definition } from "./definitions.js";

/** Maps each transaction to the steps of it that are kept. Both are given by their numbers in the history. */
export type KeptSteps = ReadonlyMap<number, readonly number[]>;

/** A read or a write. All three fields are numbers that the history assigns. */
export interface KeyAccess {
  readonly step: number;
  readonly transaction: number;
  readonly key: number;
}

export interface Write extends KeyAccess {
  /** Whether this is its transaction's last write of the key. For a list, only the kept appends count. */
  readonly isFinal: boolean;
  /** The version number that the database gave a final write, or NaN if there is none. */
  readonly version: number;
}

export interface Read extends KeyAccess {
  /** The kept writes whose values the read returned: at most one for a register, and in order for a list. */
  readonly shows: readonly Write[];
}

export interface Excerpt {
  readonly history: TransactionHistory;
  readonly isList: boolean;
  /** The transactions that must have committed. Like the steps, they are in the order of the history. */
  readonly committed: ReadonlySet<number>;
  readonly writes: readonly Write[];
  /**
   * The kept reads. A read of a list loses the elements whose appends are not kept. A read of a register is dropped if
   * the write of its value is not kept.
   */
  readonly reads: readonly Read[];
  /** Whether a kept read shows a value that no step of the whole history writes. */
  readonly hasGarbage: boolean;
}

/**
 * Builds the excerpt. `hasDirtyReads` says that the level allows reads of uncommitted writes. If it does not, an
 * indeterminate transaction counts as committed if a read shows its write.
 * Returns null if the history writes a value twice, because a read then has no certain source.
 */
export function excerptOf(history: TransactionHistory, kept: KeptSteps, hasDirtyReads: boolean): Excerpt | null {
  const { firstStep, firstValue, values, isWrite, outcome } = history;
  const isList = history.model === "list-append";
  const isWritten = writtenValues(history);
  if (isWritten === null) return null;

  const transactions = [...kept.keys()].sort((one, other) => one - other);
  /** The kept write of each value. */
  const writeOf = new Map<number, Write>();
  /** The kept reads, each with the values that it returned. */
  const answers: (KeyAccess & { answer: number[] })[] = [];
  for (const transaction of transactions) {
    const first = firstStep[transaction] ?? 0;
    const all = Array.from(history.key.subarray(first, firstStep[transaction + 1]), (key, offset) => ({
      step: first + offset,
      transaction,
      key,
    }));
    const keptSteps = all.filter(({ step }) => kept.get(transaction)?.includes(step) === true);

    for (const keptStep of keptSteps) {
      const answer = [...values.subarray(firstValue[keptStep.step], firstValue[keptStep.step + 1])];
      const [value = 0] = answer;
      // The steps among which a write must be the last one of its key to be final.
      const rivals = isList ? keptSteps : all;
      const isFinal = keptStep === rivals.findLast(({ step, key }) => isWrite[step] === 1 && key === keptStep.key);
      if (isWrite[keptStep.step] === 0) answers.push({ ...keptStep, answer });
      else writeOf.set(value, { ...keptStep, isFinal, version: isFinal ? (history.version?.[value] ?? NaN) : NaN });
    }
  }

  const reads = answers
    .map((read) => ({ ...read, shows: read.answer.flatMap((value) => writeOf.get(value) ?? []) }))
    .filter(({ answer, shows }) => isList || shows.length === answer.length);
  const shown = new Set(reads.flatMap(({ shows }) => shows.map(({ transaction }) => transaction)));
  const commits = (transaction: number): boolean =>
    outcome[transaction] === outcomeCodes.ok ||
    (outcome[transaction] === outcomeCodes.info && shown.has(transaction) && !hasDirtyReads);

  return {
    history,
    isList,
    committed: new Set(transactions.filter(commits)),
    writes: [...writeOf.values()],
    reads,
    hasGarbage: answers.some(({ answer }) => answer.some((value) => isWritten[value] === 0)),
  };
}

/** For each value, 1 if some step writes it. Null if a value is written twice. */
function writtenValues({ valueCount, isWrite, firstValue, values }: TransactionHistory): Uint8Array | null {
  const isWritten = new Uint8Array(valueCount);
  for (let step = 0; step < isWrite.length; step++) {
    if (isWrite[step] === 0) continue;
    const value = values[firstValue[step] ?? 0] ?? 0;
    if (isWritten[value] === 1) return null;
    isWritten[value] = 1;
  }
  return isWritten;
}

export function committedWrites({ writes, committed }: Excerpt, key: number): Write[] {
  return writes.filter((write) => write.key === key && committed.has(write.transaction));
}

/** The pairs of committed writes whose order a list or the version numbers show. */
export function* shownOrders(excerpt: Excerpt): Generator<readonly [Write, Write]> {
  for (const key of new Set(excerpt.writes.map((write) => write.key))) {
    const writes = committedWrites(excerpt, key);
    const list = [...new Set(excerpt.reads.flatMap((read) => (read.key === key ? read.shows : [])))];
    // An append that no read shows ranks after all that are shown. A missing version is NaN, which orders nothing.
    const ranks = writes.map((write) => (excerpt.isList ? [...list, write].indexOf(write) : write.version));
    for (const [firstIndex, first] of writes.entries())
      for (const [secondIndex, second] of writes.entries())
        if ((ranks[firstIndex] ?? NaN) < (ranks[secondIndex] ?? NaN)) yield [first, second];
  }
}

/** Whether one transaction must precede another by the order of their session, or by real time if `follows` says so. */
export function precedes(
  history: TransactionHistory,
  earlier: number,
  later: number,
  follows: Definition["follows"],
): boolean {
  const { process, time, returnNs, callNs } = history;
  if (returnNs[earlier] === Infinity) return false;
  if (follows !== undefined && earlier < later && process[earlier] === process[later]) return true;
  return follows === "real time" && time !== "none" && (returnNs[earlier] ?? 0) < (callNs[later] ?? 0);
}
