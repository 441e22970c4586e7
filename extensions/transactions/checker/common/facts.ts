// The first pass over a history of transactions. It finds all that needs no graph: which step wrote each value,
// which transactions committed, and the flaws (anomalies such as an aborted read; see flaws.ts).
//
// A step is one read or write of a transaction. Steps, transactions, keys and values are numbers, as described at
// `TransactionHistory`. The results are columns: typed arrays whose comment says what indexes them, as in "By step".
// In all columns, -1 means "none". An "own write" is a write of the reader's own transaction.
import { outcomeCodes, type TransactionHistory } from "../../history/transaction-history.js";
import type { Flaw, FlawName } from "./flaws.js";

/**
 * What a step is within its transaction. The dependencies between transactions follow from the external and repeated
 * reads, and from the final writes.
 */
export const roles = {
  /** A read of a key after an own write of it. */
  ownRead: 0,
  /** The first read of a key, before any own write of it. */
  externalRead: 1,
  /** A further read of a key, before any own write of it. */
  repeatedRead: 2,
  /** A write that the same transaction overwrites or appends to later. */
  intermediateWrite: 3,
  /** A transaction's last write of a key. */
  finalWrite: 4,
} as const;

export type Facts = Readonly<FactFinder>;

/** Indexes all writes of a history, and then checks all reads against them. */
export function factsOf(history: TransactionHistory): Facts {
  return new FactFinder(history);
}

/**
 * The facts under the assumption that every indeterminate (`info`) transaction failed.
 * Returns the same object if no read shows a write of such a transaction.
 */
export function withInfosFailed(facts: Facts): Facts {
  const { history } = facts;
  const isOk = (transaction: number): boolean => history.outcome[transaction] === outcomeCodes.ok;
  if (facts.committed.every((isCommitted, transaction) => isCommitted === 0 || isOk(transaction))) return facts;
  const committed = facts.committed.map((_, transaction) => Number(isOk(transaction)));
  return { ...facts, committed, previousInSession: sessionsOf(history, committed) };
}

/** The value of a write or of a register's read, or the last element of a list. Returns -1 for the initial value. */
export function lastValueOf({ firstValue, values }: TransactionHistory, step: number): number {
  const end = firstValue[step + 1] ?? 0;
  return end > (firstValue[step] ?? 0) ? (values[end - 1] ?? -1) : -1;
}

/** The numbers of all values of a step: one for a write, and the elements for a read of a list. */
export function valuesOf({ firstValue, values }: TransactionHistory, step: number): Int32Array {
  return values.subarray(firstValue[step], firstValue[step + 1]);
}

/** The numbers of the steps of a transaction. */
export function stepsIn({ firstStep }: TransactionHistory, transaction: number): number[] {
  const steps: number[] = [];
  for (let step = firstStep[transaction] ?? 0; step < (firstStep[transaction + 1] ?? 0); step++) steps.push(step);
  return steps;
}

/** A column that holds -1 everywhere. */
export function emptyColumn(length: number): Int32Array {
  return new Int32Array(length).fill(-1);
}

class FactFinder {
  /** By step: the number of its transaction. */
  readonly transactionOf: Int32Array;
  /** By step: one of `roles`. */
  readonly role: Uint8Array;
  /** By value: the step that wrote it. */
  readonly writeOf: Int32Array;
  /** By value: the first read that shows it. */
  readonly firstReadOf: Int32Array;
  /** By transaction: 1 if its outcome is `ok`, or if it is `info` and a read shows one of its writes. */
  readonly committed: Uint8Array;
  /**
   * By committed transaction: its predecessor, the latest earlier transaction of the same client whose outcome is `ok`.
   * An indeterminate transaction is no predecessor, because it may take effect after the client's later transactions.
   * So an indeterminate transaction and the one after it have the same predecessor.
   */
  readonly previousInSession: Int32Array;
  /** By key of a list: the step of the read that returned the most elements. */
  readonly longestRead: Int32Array;
  /** The first flaw of each name. */
  readonly flaws: Flaw[] = [];
  /** Two steps that write the same value to a key. If this is set, the other facts are unreliable. */
  writtenTwice: readonly [number, number] | null = null;

  readonly #isList: boolean;
  /** By step: the transaction's write of the same key before it. */
  readonly #ownWriteBefore: Int32Array;
  /** By key: the latest write and the latest read so far, which may belong to an earlier transaction. */
  readonly #lastWrite: Int32Array;
  readonly #lastRead: Int32Array;
  /** By key: the value that the read in `#lastRead` returned. For a list: the last element before any own appends. */
  readonly #lastSeen: Int32Array;
  /** By element: its position in the list. */
  readonly #position: Int32Array;
  /**
   * By value: the read of it by a transaction that then overwrites it. Two such reads are a lost update.
   * The initial value of a key has the index `valueCount + key`.
   */
  readonly #updatingRead: Int32Array;

  constructor(readonly history: TransactionHistory) {
    const { count, keyCount, valueCount } = history;
    const steps = history.firstStep[count] ?? 0;
    this.#isList = history.model === "list-append";
    this.transactionOf = new Int32Array(steps);
    this.role = new Uint8Array(steps);
    this.writeOf = emptyColumn(valueCount);
    this.firstReadOf = emptyColumn(valueCount);
    this.committed = new Uint8Array(count);
    this.longestRead = emptyColumn(keyCount);
    this.#ownWriteBefore = emptyColumn(steps);
    this.#lastWrite = emptyColumn(keyCount);
    this.#lastRead = emptyColumn(keyCount);
    this.#lastSeen = emptyColumn(keyCount);
    this.#position = emptyColumn(this.#isList ? valueCount : 0);
    this.#updatingRead = emptyColumn(valueCount + keyCount);

    for (let transaction = 0; transaction < count; transaction++) this.#indexWrites(transaction);
    this.#lastWrite.fill(-1);
    for (let transaction = 0; transaction < count; transaction++) this.#checkReads(transaction);
    this.previousInSession = sessionsOf(history, this.committed);
  }

  /** Fills `transactionOf`, `writeOf`, `#ownWriteBefore` and the roles of the writes for one transaction. */
  #indexWrites(transaction: number): void {
    const { firstStep, isWrite, key, firstValue, values } = this.history;
    const first = firstStep[transaction] ?? 0;
    for (let step = first, end = firstStep[transaction + 1] ?? 0; step < end; step++) {
      this.transactionOf[step] = transaction;
      const before = this.#lastWrite[key[step] ?? 0] ?? -1;
      if (before >= first) this.#ownWriteBefore[step] = before;
      if (isWrite[step] === 0) continue;

      if (before >= first) this.role[before] = roles.intermediateWrite;
      this.role[step] = roles.finalWrite;
      this.#lastWrite[key[step] ?? 0] = step;

      const value = values[firstValue[step] ?? 0] ?? 0;
      const earlierWrite = this.writeOf[value] ?? -1;
      if (earlierWrite >= 0) this.writtenTwice ??= [earlierWrite, step];
      this.writeOf[value] = step;
    }
  }

  /** Checks the reads of one transaction. Only an `ok` transaction has reads. */
  #checkReads(transaction: number): void {
    const { firstStep, isWrite, key, outcome } = this.history;
    if (outcome[transaction] !== outcomeCodes.ok) return;
    this.committed[transaction] = 1;

    const first = firstStep[transaction] ?? 0;
    const end = firstStep[transaction + 1] ?? 0;
    for (let step = first; step < end; step++) if (isWrite[step] === 1) this.#lastWrite[key[step] ?? 0] = step;
    for (let step = first; step < end; step++) if (isWrite[step] === 0) this.#checkRead(step, first);
  }

  /** Checks one read. `firstStep` is the first step of its transaction, so a smaller step belongs to another one. */
  #checkRead(read: number, firstStep: number): void {
    const key = this.history.key[read] ?? 0;
    const finalWrite = this.#lastWrite[key] ?? -1;
    const previousRead = this.#lastRead[key] ?? -1;
    const hasWritten = (this.#ownWriteBefore[read] ?? -1) >= 0;

    let seen = lastValueOf(this.history, read);
    if (this.#isList) this.#checkList(read, key);
    else if (seen >= 0) this.#checkValue(read, seen);
    if (finalWrite > read) this.#checkFuture(read, finalWrite);

    if (hasWritten) {
      seen = this.#checkOwnWrites(read);
      if (!this.#isList) return;
    } else {
      this.role[read] = previousRead < firstStep ? roles.externalRead : roles.repeatedRead;
      const write = seen < 0 ? -1 : (this.writeOf[seen] ?? -1);
      if (write >= 0 && this.role[write] === roles.intermediateWrite)
        this.#addFlaw("intermediate read", read, write, this.#nextWrite(write));
      if (previousRead < firstStep && finalWrite > read)
        this.#checkUpdate(read, seen < 0 ? this.history.valueCount + key : seen);
    }

    // Two reads of a key in one transaction must show the same writes of other transactions.
    const seenBefore = this.#lastSeen[key] ?? -1;
    if (previousRead >= firstStep && seenBefore !== seen) {
      const hasShrunk = seen < 0 || (this.#position[seen] ?? 0) < (this.#position[seenBefore] ?? 0);
      this.#addFlaw("non-repeatable read", previousRead, read, this.writeOf[hasShrunk ? seenBefore : seen] ?? -1);
    }

    this.#lastRead[key] = read;
    this.#lastSeen[key] = seen;
  }

  /**
   * Compares a read of a list with the longest read of its key so far. One must be a prefix of the other. The elements
   * of the common prefix have been checked before, so only the further ones are checked here.
   */
  #checkList(read: number, key: number): void {
    const { firstValue, values } = this.history;
    const longest = this.longestRead[key] ?? -1;
    const start = firstValue[read] ?? 0;
    const length = (firstValue[read + 1] ?? 0) - start;
    const longestStart = longest < 0 ? 0 : (firstValue[longest] ?? 0);
    const commonLength = Math.min(length, (firstValue[longest + 1] ?? 0) - longestStart);

    let index = 0;
    while (index < commonLength && values[start + index] === values[longestStart + index]) index++;
    if (index < commonLength) {
      const writeInLongest = this.writeOf[values[longestStart + index] ?? 0] ?? -1;
      this.#addFlaw(
        "incompatible orders",
        longest,
        read,
        writeInLongest,
        this.writeOf[values[start + index] ?? 0] ?? -1,
      );
    }

    if (index < length) this.longestRead[key] = read;
    for (; index < length; index++) {
      const element = values[start + index] ?? 0;
      const write = this.#checkValue(read, element);
      if (this.#showsBefore(start, index, element)) this.#addFlaw("duplicate append", read, write);
      else this.#position[element] = index;

      // If the writer appended to this key before in the same transaction, that element must come earlier in the list.
      if (write < 0 || this.committed[this.transactionOf[write] ?? 0] === 0) continue;
      const before = this.#ownWriteBefore[write] ?? -1;
      if (before >= 0 && !this.#showsBefore(start, index, lastValueOf(this.history, before)))
        this.#addFlaw(`appends out of order${this.#isOk(write) ? "" : " or aborted"}`, read, write, before);
    }
  }

  #isOk(step: number): boolean {
    return this.history.outcome[this.transactionOf[step] ?? 0] === outcomeCodes.ok;
  }

  /** Whether the list that begins at `values[start]` has `element` within its first `index` elements. */
  #showsBefore(start: number, index: number, element: number): boolean {
    const position = this.#position[element] ?? -1;
    return position >= 0 && position < index && this.history.values[start + position] === element;
  }

  /**
   * Checks that a value was written by a transaction that did not fail, and marks that transaction as committed.
   * Returns the step that wrote the value, or -1.
   */
  #checkValue(read: number, value: number): number {
    const write = this.writeOf[value] ?? -1;
    if (this.firstReadOf[value] !== -1) return write;
    this.firstReadOf[value] = read;

    if (write < 0) this.#addFlaw("value from nowhere", read);
    else if (this.history.outcome[this.transactionOf[write] ?? 0] === outcomeCodes.fail)
      this.#addFlaw("aborted read", read, write);
    else this.committed[this.transactionOf[write] ?? 0] = 1;
    return write;
  }

  /** A read must not show a value that its own transaction writes only later. */
  #checkFuture(read: number, finalWrite: number): void {
    const { firstValue, values } = this.history;
    for (let index = firstValue[read] ?? 0, end = firstValue[read + 1] ?? 0; index < end; index++) {
      const write = this.writeOf[values[index] ?? 0] ?? -1;
      if (write > read && write <= finalWrite) this.#addFlaw("future read", read, write);
    }
  }

  /**
   * Checks a read after an own write. A register must return that write, and a list must end with all own appends so
   * far. Returns the element of the list before those appends, or -1.
   */
  #checkOwnWrites(read: number): number {
    const { firstValue, values } = this.history;
    const start = firstValue[read] ?? 0;
    let index = (firstValue[read + 1] ?? 0) - 1;
    for (let ownWrite = this.#ownWriteBefore[read] ?? -1; ownWrite >= 0; index--) {
      const shown = index < start ? -1 : (this.writeOf[values[index] ?? 0] ?? -1);
      if (shown !== ownWrite) {
        this.#addFlaw("own write unseen", read, ownWrite, shown);
        break;
      }
      ownWrite = this.#isList ? (this.#ownWriteBefore[ownWrite] ?? -1) : -1;
    }
    return index < start ? -1 : (values[index] ?? -1);
  }

  /**
   * Notes the read of a transaction that goes on to overwrite what it has read. `version` is an index of
   * `#updatingRead`. A second transaction that overwrites the same version is a lost update.
   */
  #checkUpdate(read: number, version: number): void {
    const rivalRead = this.#updatingRead[version] ?? -1;
    if (rivalRead >= 0)
      this.#addFlaw("lost update", rivalRead, this.#nextWrite(rivalRead), read, this.#nextWrite(read));
    this.#updatingRead[version] = read;
  }

  /** The next write of a step's key. The step's transaction must have one. */
  #nextWrite(step: number): number {
    const { isWrite, key } = this.history;
    let next = step + 1;
    while (next < key.length && (isWrite[next] === 0 || key[next] !== key[step])) next++;
    return next;
  }

  #addFlaw(name: FlawName, ...steps: readonly number[]): void {
    if (!this.flaws.some((flaw) => flaw.name === name))
      this.flaws.push({ name, steps: steps.filter((step) => step >= 0) });
  }
}

/** Computes `previousInSession`. */
function sessionsOf({ count, process, returnNs }: TransactionHistory, committed: Uint8Array): Int32Array {
  const previous = emptyColumn(count);
  const latest = new Map<number, number>();
  for (let transaction = 0; transaction < count; transaction++) {
    if (committed[transaction] === 0) continue;
    previous[transaction] = latest.get(process[transaction] ?? 0) ?? -1;
    if (returnNs[transaction] !== Infinity) latest.set(process[transaction] ?? 0, transaction);
  }
  return previous;
}
