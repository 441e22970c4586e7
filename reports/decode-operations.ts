// Decodes the columns of a run's operations. It replays the events in order and keeps the same
// prediction state as the encoder.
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
  type Operations,
} from "./columns.js";
import { NumberReader } from "./numbers.js";
import { Recent } from "./recent.js";
import { TextReader, textColumn } from "./compact-values.js";

class OperationsDecoder {
  readonly columns: ReturnType<typeof emptyColumns>;
  readonly values: TextReader;
  readonly errors: TextReader;
  readonly input;
  readonly output;
  readonly error;
  readonly #bytes: Readonly<Record<ByteColumn, ByteReader>>;
  readonly #numbers: Readonly<Record<NumberColumn, NumberReader>>;
  readonly #lastProcess = new Map<number, number>();
  readonly #lastNode = new Map<number, number>();
  readonly #idle = new Recent(Number.POSITIVE_INFINITY);
  readonly #under: number[] = [];
  #us = 0;
  #place = 0;
  #lastWasCall = false;

  constructor(sections: readonly Uint8Array[], dictionaries: Dictionaries) {
    const { count } = dictionaries;
    const section = (place: number): Uint8Array => {
      const found = sections[place];
      if (found === undefined) throw new RangeError(`the report's data has no section ${place}`);
      return found;
    };
    this.#bytes = byColumn(byteColumns, (_, place) => new ByteReader(section(place)));
    this.#numbers = byColumn(numberColumns, (name, place) => {
      const first = byteColumns.length + 2 * place;
      return new NumberReader(section(first), section(first + 1), name === "lag" ? lagPrecision : undefined);
    });
    this.values = new TextReader(dictionaries.templates, dictionaries.numbers, this.#bytes.places, this.#numbers.fresh);
    const { errorTemplates, errorNumbers } = dictionaries;
    this.errors = new TextReader(errorTemplates, errorNumbers, this.#bytes.errorPlaces, this.#numbers.errorFresh);
    this.columns = emptyColumns(count);
    this.input = textColumn(count);
    this.output = textColumn(count);
    this.error = textColumn(count);
    for (let row = 0; row < count; row++) {
      this.#ends();
      this.#call(row);
    }
    this.#ends();
    const all = [...Object.values(this.#bytes), ...Object.values(this.#numbers)];
    if (!all.every((reader) => reader.atEnd))
      throw new RangeError("a column of the report's data is longer than its operations");
  }

  #call(row: number): void {
    const { columns } = this;
    const bytes = this.#bytes;
    const numbers = this.#numbers;
    this.#us += (this.#lastWasCall ? numbers.callAfterCall : numbers.callAfterEnd).read();
    this.#lastWasCall = true;
    columns.callNs[row] = this.#us * 1000;
    columns.callPlace[row] = this.#place++;
    const place = bytes.thread.unsigned();
    const isNew = place === this.#idle.length;
    if (isNew) this.#idle.add(numbers.newThread.read());
    const thread = this.#idle.at(isNew ? 0 : place);
    this.#idle.last(isNew ? 0 : place);
    columns.thread[row] = thread;
    const process = (this.#lastProcess.get(thread) ?? thread) + bytes.process.signed();
    this.#lastProcess.set(thread, process);
    columns.process[row] = process;
    const node = (this.#lastNode.get(thread) ?? 0) + bytes.node.signed();
    this.#lastNode.set(thread, node);
    columns.node[row] = node - 1;
    columns.function[row] = bytes.function.unsigned();
    const key = bytes.key.unsigned();
    columns.key[row] = key;
    columns.lagUs[row] = Math.max(0, numbers.lag.read() - 1);
    columns.phase[row] = bytes.phase.unsigned() - 1;
    this.values.readRow(bytes.input, this.input, row, key);
    this.#under.push(row);
  }

  #ends(): void {
    for (let left = this.#bytes.ends.unsigned(); left > 0; left--) this.#end();
  }

  #end(): void {
    const { columns } = this;
    const bytes = this.#bytes;
    const numbers = this.#numbers;
    this.#us += (this.#lastWasCall ? numbers.endAfterCall : numbers.endAfterEnd).read();
    this.#lastWasCall = false;
    const [row] = this.#under.splice(bytes.endOf.unsigned(), 1);
    if (row === undefined) throw new RangeError("the report's data ends an operation that was not called");
    columns.endNs[row] = this.#us * 1000;
    columns.endPlace[row] = this.#place++;
    this.#idle.first(this.#idle.placeOf(columns.thread[row] ?? 0));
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
