// Turns the operations on registers into transactions, so that the engines of transactions can judge the models that
// span keys. A get or a put becomes a transaction of one step. An operation that saw one value and wrote another, such
// as a cas, becomes a read followed by a write.
//
// The engines find the write that a read saw by its value. So the transactions hold only what is certain:
//
// - If a value has several sources, such as two puts, or a put and the initial state, each write gets a number of its
//   own, and the reads of that value are left out. So is an answer that only excludes a value.
// - An indeterminate write is kept only if a kept read saw its value. That proves that the write happened, so it counts
//   as committed. Its return time stays Infinity, so that nothing has to follow it.
//
// An order of the operations is also an order of these transactions, so a violation among the transactions is real.
// The converse holds only if no answer was left out. A "row" is the position of an operation in operation-columns.ts.
import type { TransactionHistory } from "../../transactions/history/transaction-history.js";
import { noValue, type OperationColumns } from "./operation-columns.js";

/** What an order of the operations must respect, beside the order of each session. */
export interface OrderRules {
  /** Whether an operation that ended before a write began must precede that write. */
  readonly writesFollowRealTime: boolean;
  /** The rows of the final reads, at most one for each key. Each follows the acknowledged writes of its key. */
  readonly finalRows: readonly number[];
}

export interface AsTransactions {
  readonly history: TransactionHistory;
  /** By transaction: the row of its operation. */
  readonly rowOf: Int32Array;
  /** By row of an indeterminate write that happened: the row of an operation that saw its value. */
  readonly provedBy: ReadonlyMap<number, number>;
  /** The first row whose answer the transactions leave out. Null if they hold every answer. */
  readonly uncertainRow: number | null;
}

/** The entries of `sourcesOf` that are no row. */
const noSource = -1;
const initialSource = -2;
const severalSources = -3;

/** Takes linear time, and makes no object for an operation. */
export function asTransactions(columns: OperationColumns, rules: OrderRules): AsTransactions {
  const { saw, excluded, wrote } = columns;
  const sources = sourcesOf(columns);
  const provedBy = provedWrites(columns, sources);

  const rowOf = new Int32Array(columns.count);
  const firstStep = new Int32Array(columns.count + 1);
  const steps = new Steps(2 * columns.count);
  /** The writes of values with several sources get the numbers from `valueCount` on. This list has their values. */
  const repeatedValues: number[] = [];
  let uncertainRow: number | null = null;
  let count = 0;

  for (let row = 0; row < columns.count; row++) {
    if (!columns.isAcknowledged(row) && !provedBy.has(row)) continue;
    const key = columns.key[row] ?? 0;
    const seen = saw[row] ?? noValue;
    const written = wrote[row] ?? noValue;

    const source = seen === noValue ? undefined : sources[seen];
    const onlyExcludes = excluded[row] !== noValue && (seen === noValue || seen === excluded[row]);
    if (source === severalSources || onlyExcludes) uncertainRow ??= row;
    if (source !== undefined && source !== severalSources) steps.add(0, key, source === initialSource ? noValue : seen);

    if (written !== noValue) {
      const isRepeated = sources[written] === severalSources;
      steps.add(1, key, isRepeated ? columns.valueCount + repeatedValues.push(written) - 1 : written);
    }

    if (steps.count === firstStep[count]) continue;
    rowOf[count] = row;
    count += 1;
    firstStep[count] = steps.count;
  }

  const rows = rowOf.subarray(0, count);
  const unversioned: TransactionHistory = {
    model: "rw-register",
    count,
    process: gather(columns.session, rows),
    // All transactions are committed, and 0 is the code of `ok`.
    outcome: new Uint8Array(count),
    time: "order",
    callNs: callsOf(columns, rows, rules),
    returnNs: gather(columns.returnNs, rows),
    firstStep: firstStep.subarray(0, count + 1),
    ...steps.columns(),
    keyCount: columns.keys.length,
    valueCount: columns.valueCount + repeatedValues.length,
    version: null,
    initial: columns.initial,
    keyAt: (key) => columns.keys[key] ?? null,
    valueAt: (value) => columns.valueAt(repeatedValues[value - columns.valueCount] ?? value),
    versionAt: () => null,
    placeOf: null,
  };

  const finalValues = rules.finalRows.map((row) => saw[row] ?? 0).filter((value) => (sources[value] ?? noSource) >= 0);
  const history = { ...unversioned, version: versionsEndingWith(unversioned, new Set(finalValues)) };
  uncertainRow ??= finalReadOfReplacedInitial(columns, sources, rules.finalRows);
  return { history, rowOf: rows, provedBy, uncertainRow };
}

/**
 * The row of a final read that returned the initial value of a key with an acknowledged write, or null. Version numbers
 * cannot say that the initial value stands last.
 */
function finalReadOfReplacedInitial(
  { key, saw, wrote, returnNs }: OperationColumns,
  sources: Int32Array,
  finalRows: readonly number[],
): number | null {
  const readsOfInitial = finalRows.filter((row) => sources[saw[row] ?? 0] === initialSource);
  if (readsOfInitial.length === 0) return null;

  const writtenKeys = new Set(key.filter((_, row) => wrote[row] !== noValue && returnNs[row] !== Infinity));
  return readsOfInitial.find((row) => writtenKeys.has(key[row] ?? 0)) ?? null;
}

/** By value: the row of the only operation that may have written it, or one of the three constants above. */
function sourcesOf({ count, keys, valueCount, wrote }: OperationColumns): Int32Array {
  const sources = new Int32Array(valueCount).fill(noSource).fill(initialSource, 0, keys.length);
  for (let row = 0; row < count; row++) {
    const value = wrote[row] ?? noValue;
    if (value !== noValue) sources[value] = sources[value] === noSource ? row : severalSources;
  }
  return sources;
}

/** Computes `AsTransactions.provedBy`. An indeterminate cas that happened also proves the write that it replaced. */
function provedWrites({ count, saw, returnNs }: OperationColumns, sources: Int32Array): ReadonlyMap<number, number> {
  const provedBy = new Map<number, number>();
  for (let row = 0; row < count; row++) {
    if (returnNs[row] === Infinity) continue;

    let reader = row;
    while (saw[reader] !== noValue) {
      const writer = sources[saw[reader] ?? 0] ?? noSource;
      if (writer < 0 || returnNs[writer] !== Infinity || provedBy.has(writer)) break;
      provedBy.set(writer, reader);
      reader = writer;
    }
  }
  return provedBy;
}

/**
 * The times of the calls. Under strict serializability, a transaction follows all that ended before its call. If only
 * writes shall do so, each read counts as called before the history began.
 */
function callsOf(columns: OperationColumns, rows: Int32Array, rules: OrderRules): Float64Array {
  const callNs = gather(columns.callNs, rows);
  if (!rules.writesFollowRealTime) return callNs;

  for (let transaction = 0; transaction < rows.length; transaction++)
    if (columns.wrote[rows[transaction] ?? 0] === noValue) callNs[transaction] = -Infinity;
  return callNs;
}

/**
 * Tells the engines that the final values stand last, by version numbers. A final value gets the version 1, and each
 * session's last acknowledged write of that key gets the version 0. The session's earlier writes precede that one anyway.
 */
function versionsEndingWith(history: TransactionHistory, finalValues: ReadonlySet<number>): Float64Array | null {
  if (finalValues.size === 0) return null;

  const { firstStep, isWrite, key, firstValue, values, process, returnNs } = history;
  const version = new Float64Array(history.valueCount).fill(NaN);
  /** By key: the value of each session's last acknowledged write. */
  const lastValues = Array.from({ length: history.keyCount }, () => new Map<number | undefined, number>());
  const keysWithFinalValue: number[] = [];

  for (let transaction = 0; transaction < history.count; transaction++) {
    const lastStep = (firstStep[transaction + 1] ?? 0) - 1;
    if (isWrite[lastStep] === 0) continue;

    const value = values[firstValue[lastStep] ?? 0] ?? 0;
    if (finalValues.has(value)) keysWithFinalValue.push(key[lastStep] ?? 0);
    if (returnNs[transaction] !== Infinity) lastValues[key[lastStep] ?? 0]?.set(process[transaction], value);
  }

  for (const keyNumber of keysWithFinalValue)
    for (const value of lastValues[keyNumber]?.values() ?? []) version[value] = 0;
  for (const value of finalValues) version[value] = 1;
  return version;
}

function gather(column: Float64Array, rows: Int32Array): Float64Array {
  const entries = new Float64Array(rows.length);
  for (let index = 0; index < rows.length; index++) entries[index] = column[rows[index] ?? 0] ?? 0;
  return entries;
}

/** Collects the columns of a `TransactionHistory` that have an entry for each step. */
class Steps {
  count = 0;
  readonly #isWrite: Uint8Array;
  readonly #key: Int32Array;
  readonly #firstValue: Int32Array;
  readonly #values: Int32Array;
  #valueCount = 0;

  constructor(maxSteps: number) {
    this.#isWrite = new Uint8Array(maxSteps);
    this.#key = new Int32Array(maxSteps);
    this.#firstValue = new Int32Array(maxSteps + 1);
    this.#values = new Int32Array(maxSteps);
  }

  /** A read of the initial value has `noValue`. */
  add(isWrite: 0 | 1, key: number, value: number): void {
    this.#isWrite[this.count] = isWrite;
    this.#key[this.count] = key;
    if (value !== noValue) this.#values[this.#valueCount++] = value;
    this.count += 1;
    this.#firstValue[this.count] = this.#valueCount;
  }

  columns(): Pick<TransactionHistory, "isWrite" | "key" | "firstValue" | "values"> {
    return {
      isWrite: this.#isWrite.subarray(0, this.count),
      key: this.#key.subarray(0, this.count),
      firstValue: this.#firstValue.subarray(0, this.count + 1),
      values: this.#values.subarray(0, this.#valueCount),
    };
  }
}
