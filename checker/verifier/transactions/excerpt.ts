// Cuts some steps out of a history. An order that explains the history also explains the excerpt,
// whichever steps are kept. So an excerpt that breaks a level proves that the history does.
import { outcomeCodes, type TransactionHistory } from "../../../history/index.js";

/** By transaction: the steps to keep. Both have their numbers in the history. */
export type KeptSteps = ReadonlyMap<number, readonly number[]>;

export interface Step {
  readonly step: number;
  readonly transaction: number;
  readonly key: number;
}

export interface Write extends Step {
  /** Whether its transaction does not write the key again. Of a list, only kept appends count. */
  readonly isFinal: boolean;
  /** The database's number of a final write, or NaN. */
  readonly version: number;
}

export interface Read extends Step {
  readonly shows: readonly Write[];
}

export interface Excerpt {
  readonly history: TransactionHistory;
  readonly isList: boolean;
  /** Those that must have committed. Like the steps, they are in the order of the history. */
  readonly committed: ReadonlySet<number>;
  readonly writes: readonly Write[];
  /** A list loses the elements whose appends are not kept. A register loses the whole read. */
  readonly reads: readonly Read[];
  /** Whether a kept read shows a value that no step of the whole history writes. */
  readonly hasGarbage: boolean;
}

/**
 * Without dirty reads, an `info` that a read shows has committed. Returns null if the history writes
 * a value twice, because a read then has no certain source.
 */
export function excerptOf(history: TransactionHistory, kept: KeptSteps, hasDirtyReads: boolean): Excerpt | null {
  const { firstStep, firstValue, values, isWrite, outcome } = history;
  const isList = history.model === "list-append";
  const isWritten = writtenValues(history);
  if (isWritten === null) return null;
  const transactions = [...kept.keys()].sort((one, other) => one - other);
  const writeOf = new Map<number, Write>();
  const answers: (Step & { answer: number[] })[] = [];
  for (const transaction of transactions) {
    const first = firstStep[transaction] ?? 0;
    const all = Array.from(history.key.subarray(first, firstStep[transaction + 1]), (key, at) => ({
      step: first + at,
      transaction,
      key,
    }));
    const own = all.filter(({ step }) => kept.get(transaction)?.includes(step) === true);
    for (const one of own) {
      const answer = [...values.subarray(firstValue[one.step], firstValue[one.step + 1])];
      const [value = 0] = answer;
      const isFinal = one === (isList ? own : all).findLast(({ step, key }) => isWrite[step] === 1 && key === one.key);
      if (isWrite[one.step] === 0) answers.push({ ...one, answer });
      else writeOf.set(value, { ...one, isFinal, version: isFinal ? (history.version?.[value] ?? NaN) : NaN });
    }
  }
  const reads = answers
    .map((read) => ({ ...read, shows: read.answer.flatMap((value) => writeOf.get(value) ?? []) }))
    .filter(({ answer, shows }) => isList || shows.length === answer.length);
  const shown = new Set(reads.flatMap(({ shows }) => shows.map(({ transaction }) => transaction)));
  const commits = (one: number): boolean =>
    outcome[one] === outcomeCodes.ok || (outcome[one] === outcomeCodes.info && shown.has(one) && !hasDirtyReads);
  return {
    history,
    isList,
    committed: new Set(transactions.filter(commits)),
    writes: [...writeOf.values()],
    reads,
    hasGarbage: answers.some(({ answer }) => answer.some((value) => isWritten[value] === 0)),
  };
}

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
