// Decodes the columns of `columns.ts` into typed arrays. The decoder goes through the calls and ends (`ok`, `fail` or
// `info`) in their original order. Most fields are stored relative to a prediction, such as that a thread keeps its
// node. So the decoder makes the same predictions as `encode-operations.ts`, which explains them.
import { ByteReader } from "./bytes.js";
import {
  byColumn,
  byteColumns,
  emptyColumns,
  lagPrecision,
  numberColumns,
  type ByteColumn,
  type Dictionaries,
  type NumberColumn,
  type OperationColumns,
  type Operations,
} from "./columns.js";
import { NumberReader } from "./numbers.js";
import { MoveToFrontList } from "./move-to-front.js";
import { TextReader, textColumn, type TextColumn } from "./compact-values.js";

/** Reads all operations in its constructor. The results are in the public fields. */
class OperationsDecoder {
  readonly columns: OperationColumns;
  /** Reads the texts of inputs and outputs, which share their templates. */
  readonly values: TextReader;
  readonly errors: TextReader;
  readonly input: TextColumn;
  readonly output: TextColumn;
  readonly error: TextColumn;
  readonly #bytes: Readonly<Record<ByteColumn, ByteReader>>;
  readonly #numbers: Readonly<Record<NumberColumn, NumberReader>>;
  readonly #lastProcessOfThread = new Map<number, number>();
  readonly #lastNodeOfThread = new Map<number, number>();
  /** All threads, the most recently answered first. Threads that wait for an answer come last. */
  readonly #threads = new MoveToFrontList(Number.POSITIVE_INFINITY);
  /** The rows (indices) of the operations that were called and have not ended, in order of call. */
  readonly #pendingRows: number[] = [];
  /** The time of the event that was read last. Each event is stored with the time since the one before it. */
  #timeUs = 0;
  #eventCount = 0;
  #lastWasCall = false;

  constructor(sections: readonly Uint8Array[], dictionaries: Dictionaries) {
    const { count } = dictionaries;
    const section = (index: number): Uint8Array => {
      const found = sections[index];
      if (found === undefined) throw new RangeError(`the report's data is damaged: it has no section ${index}`);
      return found;
    };
    this.#bytes = byColumn(byteColumns, (_, index) => new ByteReader(section(index)));
    this.#numbers = byColumn(numberColumns, (name, index) => {
      // Each column of numbers takes two sections: one for the magnitudes, and one for the low bits (`numbers.ts`).
      const first = byteColumns.length + 2 * index;
      return new NumberReader(section(first), section(first + 1), name === "lag" ? lagPrecision : undefined);
    });

    const { templates, numbers, errorTemplates, errorNumbers } = dictionaries;
    const { newNumbers, errorNewNumbers } = this.#numbers;
    this.values = new TextReader(templates, numbers, this.#bytes.recentIndices, newNumbers);
    this.errors = new TextReader(errorTemplates, errorNumbers, this.#bytes.errorRecentIndices, errorNewNumbers);
    this.columns = emptyColumns(count);
    this.input = textColumn(count);
    this.output = textColumn(count);
    this.error = textColumn(count);

    for (let row = 0; row < count; row++) {
      this.#readEnds();
      this.#readCall(row);
    }
    this.#readEnds();

    const readers = [...Object.values(this.#bytes), ...Object.values(this.#numbers)];
    if (!readers.every((reader) => reader.atEnd))
      throw new RangeError("the report's data is damaged: a column has more entries than there are operations");
  }

  #readCall(row: number): void {
    const { columns } = this;
    const bytes = this.#bytes;
    const numbers = this.#numbers;
    this.#timeUs += (this.#lastWasCall ? numbers.callAfterCall : numbers.callAfterEnd).read();
    this.#lastWasCall = true;
    columns.callNs[row] = this.#timeUs * 1000;
    columns.callPosition[row] = this.#eventCount++;

    // The thread is stored as its index in `#threads`. The index after the last one announces a new thread, which
    // `add` puts at index 0.
    const threadIndex = bytes.thread.unsigned();
    const isNewThread = threadIndex === this.#threads.length;
    if (isNewThread) this.#threads.add(numbers.newThread.read());
    const thread = this.#threads.at(isNewThread ? 0 : threadIndex);
    this.#threads.moveToBack(isNewThread ? 0 : threadIndex);
    columns.thread[row] = thread;

    // The process and the node are stored as differences from those of the thread's previous call.
    const process = (this.#lastProcessOfThread.get(thread) ?? thread) + bytes.process.signed();
    this.#lastProcessOfThread.set(thread, process);
    columns.process[row] = process;

    const node = (this.#lastNodeOfThread.get(thread) ?? 0) + bytes.node.signed();
    this.#lastNodeOfThread.set(thread, node);
    // Optional fields (node, lag and phase) are stored plus one, so that 0 can mean "absent".
    columns.node[row] = node - 1;

    columns.function[row] = bytes.function.unsigned();
    const key = bytes.key.unsigned();
    columns.key[row] = key;
    columns.lagUs[row] = Math.max(0, numbers.lag.read() - 1);
    columns.phase[row] = bytes.phase.unsigned() - 1;
    this.values.readRow(bytes.input, this.input, row, key);

    this.#pendingRows.push(row);
  }

  /** Reads the ends that lie before the next call. */
  #readEnds(): void {
    const count = this.#bytes.endsBeforeCall.unsigned();
    for (let index = 0; index < count; index++) this.#readEnd();
  }

  #readEnd(): void {
    const { columns } = this;
    const bytes = this.#bytes;
    const numbers = this.#numbers;
    this.#timeUs += (this.#lastWasCall ? numbers.endAfterCall : numbers.endAfterEnd).read();
    this.#lastWasCall = false;

    const [row] = this.#pendingRows.splice(bytes.pendingIndex.unsigned(), 1);
    if (row === undefined)
      throw new RangeError("the report's data is damaged: it holds the answer to an operation that was not called");
    columns.endNs[row] = this.#timeUs * 1000;
    columns.endPosition[row] = this.#eventCount++;
    this.#threads.moveToFront(this.#threads.indexOf(columns.thread[row] ?? 0));

    columns.outcome[row] = bytes.outcome.unsigned();
    const key = columns.key[row] ?? 0;
    this.values.readRow(bytes.output, this.output, row, key);
    this.errors.readRow(bytes.error, this.error, row, key);
    columns.attempts[row] = bytes.attempts.unsigned() - 1;
    const systemIndex = numbers.systemIndex.read() - 1;
    if (systemIndex >= 0) columns.systemIndex[row] = systemIndex;
  }
}

/** Decodes all operations. Throws a RangeError if the sections do not match the dictionaries. */
export function decodeOperations(sections: readonly Uint8Array[], dictionaries: Dictionaries): Operations {
  const { columns, values, errors, input, output, error } = new OperationsDecoder(sections, dictionaries);
  return {
    ...dictionaries,
    ...columns,
    input: (row) => values.text(input, row),
    output: (row) => values.text(output, row),
    error: (row) => errors.text(error, row),
  };
}
