// Applies the writes of a history in a given order of commits, and notes when each value was written and replaced.
// verify-order.ts then checks the reads against that. A "position" is an index into the order, and a "step" is one read
// or write of a transaction. In all arrays, -1 means none.
import { outcomeCodes, type TransactionHistory } from "../history/transaction-history.js";

/** Says why an order does not prove the level. */
export class Refusal extends Error {
  constructor(transaction: number, clause: string) {
    super(`transaction ${transaction} ${clause}`);
  }
}

/** An array in which every entry is -1. */
export function column(length: number): Int32Array {
  return new Int32Array(length).fill(-1);
}

/**
 * The committed values of a key form a chain, in the order of their commits. Values are the numbers below `valueCount`
 * that the history gives them. The chain begins with the extra number `valueCount + key`, which stands for the key's
 * initial state.
 */
export class Replay {
  /**
   * For each transaction, the positions of its snapshot and its commit. They are equal at a level without snapshots.
   */
  readonly snapshotAt: Int32Array;
  readonly commitAt: Int32Array;
  /** For each value, the transaction that writes it, whether or not that commits. */
  readonly writer: Int32Array;
  /** For each value, the position of its commit, and its neighbours in the chain. */
  readonly writtenAt: Int32Array;
  readonly next: Int32Array;
  readonly previous: Int32Array;

  /**
   * `order` lists transactions. With `hasSnapshots`, each appears twice: first for its snapshot, then for its commit.
   * Throws a Refusal if the order contradicts the outcomes or the version numbers.
   */
  constructor(
    readonly history: TransactionHistory,
    readonly order: Int32Array,
    hasSnapshots: boolean,
  ) {
    const { count, keyCount, valueCount, outcome } = history;
    this.snapshotAt = column(count);
    this.commitAt = hasSnapshots ? column(count) : this.snapshotAt;
    this.writer = column(valueCount + keyCount);
    this.writtenAt = column(valueCount + keyCount);
    this.next = column(valueCount + keyCount);
    this.previous = column(valueCount);

    const latest = column(keyCount).map((_, key) => valueCount + key);
    for (let position = 0; position < order.length; position++) {
      const transaction = order[position] ?? -1;
      if (this.commitAt[transaction] !== -1) throw new Refusal(transaction, "commits twice or does not exist");
      if (outcome[transaction] === outcomeCodes.fail) throw new Refusal(transaction, "failed, but is in the order");
      if (hasSnapshots && this.snapshotAt[transaction] === -1) this.snapshotAt[transaction] = position;
      else this.#end(transaction, position, latest);
    }

    // The transactions that do not commit in the order are aborted.
    for (let transaction = 0; transaction < count; transaction++) {
      if (this.commitAt[transaction] !== -1) continue;
      if (outcome[transaction] === outcomeCodes.ok) throw new Refusal(transaction, "succeeded, but does not commit");
      this.#end(transaction, -1, latest);
    }

    if (history.version !== null) this.#checkVersions(history.version);
  }

  /**
   * The value that a step wrote or read. For a list it is the last element, and for an empty read the initial state.
   */
  valueOfStep(step: number): number {
    const { firstValue, values, valueCount, key } = this.history;
    const end = firstValue[step + 1] ?? 0;
    return end === firstValue[step] ? valueCount + (key[step] ?? 0) : (values[end - 1] ?? 0);
  }

  /** The position of the commit that replaced a value with the next of its chain, or the order's length if none did. */
  replacedAt(value: number): number {
    const next = this.next[value] ?? -1;
    return next < 0 ? this.order.length : (this.writtenAt[next] ?? -1);
  }

  /** Commits a transaction at a position, or aborts it if that is -1. `latest` has the last value of each key. */
  #end(transaction: number, position: number, latest: Int32Array): void {
    const { firstStep, isWrite, key } = this.history;
    this.commitAt[transaction] = position;
    for (let step = firstStep[transaction] ?? 0; step < (firstStep[transaction + 1] ?? 0); step++) {
      if (isWrite[step] === 0) continue;
      const value = this.valueOfStep(step);
      if (this.writer[value] !== -1) throw new Refusal(transaction, "writes a value that is not unique");
      this.writer[value] = transaction;
      if (position < 0) continue;

      const before = latest[key[step] ?? 0] ?? 0;
      if (this.writer[before] !== transaction && (this.writtenAt[before] ?? 0) > (this.snapshotAt[transaction] ?? 0))
        throw new Refusal(transaction, "writes a key that changed after its snapshot");
      this.writtenAt[value] = position;
      this.previous[value] = before;
      this.next[before] = value;
      latest[key[step] ?? 0] = value;
    }
  }

  /** The database's version numbers must not fall along a chain. A transaction's intermediate values do not count. */
  #checkVersions(version: Float64Array): void {
    // The entries of `next` from `valueCount` on are the first committed value of each key.
    for (const first of this.next.subarray(this.history.valueCount)) {
      let largest = -Infinity;
      for (let value = first; value >= 0; value = this.next[value] ?? -1) {
        const number = version[value] ?? NaN;
        if (Number.isNaN(number) || this.replacedAt(value) === this.writtenAt[value]) continue;
        if (number < largest) throw new Refusal(this.writer[value] ?? 0, "commits after a larger version number");
        largest = number;
      }
    }
  }
}
