// Encodes the calls of operations and their ends (`ok`, `fail` or `info`) into the columns that `columns.ts` describes.
// Events are added one at a time, so the history need not fit in memory. An operation's "row" is its index in order of
// call.
//
// Most fields are stored relative to a prediction: a thread usually keeps its process and its node, and the thread
// that was answered last usually calls next. A correct prediction is stored as 0, which deflates to almost nothing.
// `decode-operations.ts` makes the same predictions, so the two files must change together.
//
// In a column of optional values, 0 means "absent", and every other value is stored plus one.
import {
  redacted,
  type CompleteEvent,
  type HistoryEvent,
  type InvokeEvent,
  type JsonValue,
  type TimeNs,
} from "../../history/index.js";
import { ByteWriter, signedLimit } from "./bytes.js";
import {
  byColumn,
  byteColumns,
  lagPrecision,
  numberColumns,
  outcomes,
  type ByteColumn,
  type Dictionaries,
  type NumberColumn,
} from "./columns.js";
import { TextWriter } from "./compact-values.js";
import { Dictionary } from "./dictionary.js";
import { NumberWriter } from "./numbers.js";
import { MoveToFrontList } from "./move-to-front.js";

/**
 * Returns `value` if a column can hold it, and otherwise the fallback, because a malformed history needs a report too.
 * The limit is halved, because columns store the difference of two such values.
 */
function integerOr(value: number | undefined, fallback: number): number {
  const fits = value !== undefined && Number.isSafeInteger(value) && Math.abs(value) < signedLimit / 2;
  return fits ? value : fallback;
}

const nonNegative = (value: number | undefined): number => Math.max(0, integerOr(value, 0));

/**
 * Rounds down to microseconds, because the last three digits of a time cannot be compressed and would double the file.
 * Events still keep their order, and the exact times of a violation's operations are stored in the payload's JSON.
 */
const microseconds = (ns: TimeNs): number => Math.floor(ns / 1000);

function jsonText(value: JsonValue | undefined): string | null {
  if (value === undefined) return null;
  return value === null || typeof value === "number" ? `${value}` : JSON.stringify(value);
}

/** How much later an operation was called than Minos had scheduled, or null if that was not recorded. */
function lagUsOf({ time, intended }: InvokeEvent): number | null {
  if (intended === undefined) return null;
  const callNs = integerOr(time, 0);
  return Math.max(0, Math.round((callNs - integerOr(intended, callNs)) / 1000));
}

/** An operation that was called and has not ended yet. */
interface PendingOperation {
  readonly row: number;
  readonly key: number;
  readonly thread: number;
}

export class OperationsEncoder {
  readonly #bytes: Readonly<Record<ByteColumn, ByteWriter>>;
  readonly #numbers: Readonly<Record<NumberColumn, NumberWriter>>;
  readonly #values = new TextWriter();
  readonly #errors = new TextWriter();
  readonly #functions = new Dictionary();
  readonly #keys = new Dictionary();
  /** A cache of the indices in `#keys`, which saves a `JSON.stringify` for each call on a string key. */
  readonly #stringKeyIndices = new Map<string, number>();
  readonly #nodes = new Dictionary();
  readonly #phases = new Dictionary();
  readonly #lastProcessOfThread = new Map<number, number>();
  readonly #lastNodeOfThread = new Map<number, number>();
  /** All threads, the most recently answered first. Threads that wait for an answer come last. */
  readonly #threads = new MoveToFrontList(Number.POSITIVE_INFINITY);
  /** The rows of the pending operations, in order of call. */
  readonly #pendingRows: number[] = [];
  readonly #pendingByProcess = new Map<number, PendingOperation>();
  /** The number of operations so far, which is also the row of the next one. */
  #count = 0;
  #endsSinceCall = 0;
  #lastEventUs = 0;
  #lastWasCall = false;

  /** The index of the key of the operation that was called last. */
  lastKey = 0;

  constructor() {
    // The columns for the numbers inside texts are written by the two `TextWriter`s, so their writers are used here.
    // The column `lag` gets a writer that rounds. All other columns get plain writers.
    const bytes: Partial<Record<ByteColumn, ByteWriter>> = {
      recentIndices: this.#values.recentIndices,
      errorRecentIndices: this.#errors.recentIndices,
    };
    const numbers: Partial<Record<NumberColumn, NumberWriter>> = {
      lag: new NumberWriter(lagPrecision),
      newNumbers: this.#values.newNumbers,
      errorNewNumbers: this.#errors.newNumbers,
    };
    this.#bytes = byColumn(byteColumns, (name) => bytes[name] ?? new ByteWriter());
    this.#numbers = byColumn(numberColumns, (name) => numbers[name] ?? new NumberWriter());
  }

  /** Adds an event. Returns the row of its operation, or null if it belongs to no operation. */
  add(event: HistoryEvent): number | null {
    if (event.type === "invoke") return this.#addCall(event);
    if (event.type === "ok" || event.type === "fail" || event.type === "info") return this.#addEnd(event);
    return null;
  }

  /** Writes the time since the previous event. */
  #writeGap(timeNs: TimeNs, column: NumberWriter): void {
    const timeUs = microseconds(integerOr(timeNs, this.#lastEventUs * 1000));
    column.write(timeUs - this.#lastEventUs);
    this.#lastEventUs = timeUs;
  }

  /** Writes a thread as its index in `#threads`. The index after the last one announces a new thread. */
  #writeThread(thread: number): void {
    const index = this.#threads.indexOf(thread);
    this.#bytes.thread.unsigned(index === -1 ? this.#threads.length : index);
    if (index === -1) {
      this.#numbers.newThread.write(thread);
      this.#threads.add(thread);
    }
    // The thread now waits for an answer, so it is the least likely to call next. A new thread is at index 0.
    this.#threads.moveToBack(Math.max(0, index));
  }

  #internKey(key: JsonValue): number {
    const cached = typeof key === "string" ? this.#stringKeyIndices.get(key) : undefined;
    if (cached !== undefined) return cached;

    const index = this.#keys.intern(JSON.stringify(key));
    if (typeof key === "string") this.#stringKeyIndices.set(key, index);
    return index;
  }

  #addCall(call: InvokeEvent): number {
    const bytes = this.#bytes;
    const numbers = this.#numbers;
    bytes.endsBeforeCall.unsigned(this.#endsSinceCall);
    this.#endsSinceCall = 0;
    this.#writeGap(call.time, this.#lastWasCall ? numbers.callAfterCall : numbers.callAfterEnd);
    this.#lastWasCall = true;

    const thread = nonNegative(call.thread);
    this.#writeThread(thread);

    const process = integerOr(call.process, thread);
    bytes.process.signed(process - (this.#lastProcessOfThread.get(thread) ?? thread));
    this.#lastProcessOfThread.set(thread, process);

    const node = call.node === null ? 0 : this.#nodes.intern(call.node) + 1;
    bytes.node.signed(node - (this.#lastNodeOfThread.get(thread) ?? 0));
    this.#lastNodeOfThread.set(thread, node);

    bytes.function.unsigned(this.#functions.intern(call.function));
    const key = this.#internKey(call.key);
    bytes.key.unsigned(key);
    this.lastKey = key;

    const lagUs = lagUsOf(call);
    numbers.lag.write(lagUs === null ? 0 : lagUs + 1);
    bytes.phase.unsigned(call.phase === undefined ? 0 : this.#phases.intern(call.phase) + 1);
    this.#values.write(bytes.input, jsonText(call.input), key);

    const row = this.#count++;
    this.#pendingRows.push(row);
    this.#pendingByProcess.set(call.process, { row, key, thread });
    return row;
  }

  #addEnd(end: CompleteEvent): number | null {
    const pending = this.#pendingByProcess.get(end.process);
    if (pending === undefined) return null;
    this.#pendingByProcess.delete(end.process);

    const bytes = this.#bytes;
    const numbers = this.#numbers;
    this.#endsSinceCall++;
    this.#writeGap(end.time, this.#lastWasCall ? numbers.endAfterCall : numbers.endAfterEnd);
    this.#lastWasCall = false;

    const pendingIndex = this.#pendingRows.indexOf(pending.row);
    this.#pendingRows.splice(pendingIndex, 1);
    bytes.pendingIndex.unsigned(pendingIndex);
    this.#threads.moveToFront(this.#threads.indexOf(pending.thread));

    bytes.outcome.unsigned(outcomes.indexOf(end.type));
    this.#values.write(bytes.output, end.type === "info" ? null : jsonText(end.output), pending.key);
    // An error is redacted before its numbers are taken out, because a secret could not be found in the pieces.
    const error = typeof end.error === "string" ? redacted(end.error) : end.error;
    this.#errors.write(bytes.error, jsonText(error), pending.key);
    bytes.attempts.unsigned(end.attempts === undefined ? 0 : nonNegative(end.attempts) + 1);
    numbers.systemIndex.write(end.systemIndex === undefined ? 0 : nonNegative(end.systemIndex) + 1);
    return pending.row;
  }

  /**
   * The writers that hold the bytes of the columns, in the order of the payload's sections. A column of numbers has two
   * writers. The last few bits of such a column, which do not fill a byte, reach its writer only when `end` is called.
   */
  columns(): readonly ByteWriter[] {
    return [
      ...byteColumns.map((name) => this.#bytes[name]),
      ...numberColumns.flatMap((name) => [this.#numbers[name].symbols, this.#numbers[name].bits.bytes]),
    ];
  }

  /** Finishes the columns and returns their dictionaries. Add no events afterwards. */
  end(): Dictionaries {
    this.#bytes.endsBeforeCall.unsigned(this.#endsSinceCall);
    for (const name of numberColumns) this.#numbers[name].bits.end();

    return {
      count: this.#count,
      numbers: this.#values.numberCount,
      errorNumbers: this.#errors.numberCount,
      functions: this.#functions.list,
      keys: this.#keys.list,
      nodes: this.#nodes.list,
      phases: this.#phases.list,
      templates: this.#values.templates.list,
      errorTemplates: this.#errors.templates.list,
    };
  }
}
