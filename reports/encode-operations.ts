// Encodes client events into columns, one at a time, so that the history need not fit in memory.
// Only a few bytes remain for each operation.
import type { CompleteEvent, HistoryEvent, InvokeEvent, JsonValue, TimeNs } from "../history/index.js";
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
import { NumberWriter } from "./numbers.js";
import { Recent, Dictionary } from "./recent.js";
import { TextWriter } from "./compact-values.js";

/** The value if it is a safe integer, else the fallback. Malformed histories need a report too. */
function safe(value: number | undefined, fallback: number): number {
  return Number.isSafeInteger(value) && Math.abs(value ?? 0) < signedLimit / 2 ? (value ?? fallback) : fallback;
}

const natural = (value: number | undefined): number => Math.max(0, safe(value, 0));

/**
 * Rounds down to microseconds. Nanoseconds are incompressible noise and would double the file.
 * Events keep their order, and the operations of a violation keep their exact times separately.
 */
const microseconds = (ns: TimeNs): number => Math.floor(ns / 1000);

function jsonText(value: JsonValue | undefined): string | null {
  return value === undefined ? null : value === null || typeof value === "number" ? `${value}` : JSON.stringify(value);
}

interface Open {
  readonly operation: number;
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
  readonly #textKeys = new Map<string, number>();
  readonly #nodes = new Dictionary();
  readonly #phases = new Dictionary();
  readonly #lastProcess = new Map<number, number>();
  readonly #lastNode = new Map<number, number>();
  /** Threads, the most recently answered first. Threads that wait for an answer come last. */
  readonly #idle = new Recent(Number.POSITIVE_INFINITY);
  /** Operations under way in order of call, and which of them each process waits for. */
  readonly #under: number[] = [];
  readonly #openOf = new Map<number, Open>();
  #count = 0;
  #endsSinceCall = 0;
  #lastUs = 0;
  #lastWasCall = false;

  constructor() {
    const { places, fresh } = this.#values;
    const bytes: Partial<Record<ByteColumn, ByteWriter>> = { places, errorPlaces: this.#errors.places };
    const lag = new NumberWriter(lagPrecision);
    const numbers: Partial<Record<NumberColumn, NumberWriter>> = { lag, fresh, errorFresh: this.#errors.fresh };
    this.#bytes = byColumn(byteColumns, (name) => bytes[name] ?? new ByteWriter());
    this.#numbers = byColumn(numberColumns, (name) => numbers[name] ?? new NumberWriter());
  }

  /** The index of the key of the operation that was called last. */
  lastKey = 0;

  /** Adds an event and returns its operation's index; null if it belongs to no operation. */
  add(event: HistoryEvent): number | null {
    if (event.type === "invoke") return this.#call(event);
    if (event.type === "ok" || event.type === "fail" || event.type === "info") return this.#end(event);
    return null;
  }

  #gap(ns: TimeNs, after: { readonly call: NumberWriter; readonly end: NumberWriter }): void {
    const us = microseconds(safe(ns, this.#lastUs * 1000));
    (this.#lastWasCall ? after.call : after.end).write(us - this.#lastUs);
    this.#lastUs = us;
  }

  #keyOf(key: JsonValue): number {
    const known = typeof key === "string" ? this.#textKeys.get(key) : undefined;
    if (known !== undefined) return known;
    const number = this.#keys.of(JSON.stringify(key));
    if (typeof key === "string") this.#textKeys.set(key, number);
    return number;
  }

  #call(call: InvokeEvent): number {
    const bytes = this.#bytes;
    const numbers = this.#numbers;
    bytes.ends.unsigned(this.#endsSinceCall);
    this.#endsSinceCall = 0;
    this.#gap(call.time, { call: numbers.callAfterCall, end: numbers.callAfterEnd });
    this.#lastWasCall = true;
    const thread = natural(call.thread);
    const place = this.#idle.placeOf(thread);
    bytes.thread.unsigned(place === -1 ? this.#idle.length : place);
    if (place === -1) {
      numbers.newThread.write(thread);
      this.#idle.add(thread);
    }
    this.#idle.last(Math.max(0, place));
    const process = safe(call.process, thread);
    bytes.process.signed(process - (this.#lastProcess.get(thread) ?? thread));
    this.#lastProcess.set(thread, process);
    const node = call.node === null ? 0 : this.#nodes.of(call.node) + 1;
    bytes.node.signed(node - (this.#lastNode.get(thread) ?? 0));
    this.#lastNode.set(thread, node);
    bytes.function.unsigned(this.#functions.of(call.function));
    const key = this.#keyOf(call.key);
    bytes.key.unsigned(key);
    this.lastKey = key;
    const lagNs = call.intended === undefined ? null : safe(call.time, 0) - safe(call.intended, safe(call.time, 0));
    numbers.lag.write(lagNs === null ? 0 : Math.max(0, Math.round(lagNs / 1000)) + 1);
    bytes.phase.unsigned(call.phase === undefined ? 0 : this.#phases.of(call.phase) + 1);
    this.#values.write(bytes.input, jsonText(call.input), key);
    this.#under.push(this.#count);
    this.#openOf.set(call.process, { operation: this.#count, key, thread });
    return this.#count++;
  }

  #end(end: CompleteEvent): number | null {
    const open = this.#openOf.get(end.process);
    if (open === undefined) return null;
    this.#openOf.delete(end.process);
    const bytes = this.#bytes;
    const numbers = this.#numbers;
    this.#endsSinceCall++;
    this.#gap(end.time, { call: numbers.endAfterCall, end: numbers.endAfterEnd });
    this.#lastWasCall = false;
    const place = this.#under.indexOf(open.operation);
    this.#under.splice(place, 1);
    bytes.endOf.unsigned(place);
    this.#idle.first(this.#idle.placeOf(open.thread));
    bytes.outcome.unsigned(outcomes.indexOf(end.type));
    const { key } = open;
    this.#values.write(bytes.output, end.type === "info" ? null : jsonText(end.output), key);
    this.#errors.write(bytes.error, jsonText(end.error), key);
    bytes.attempts.unsigned(end.attempts === undefined ? 0 : natural(end.attempts) + 1);
    numbers.systemIndex.write(end.systemIndex === undefined ? 0 : natural(end.systemIndex) + 1);
    return open.operation;
  }

  /** The writers of all columns. They lack the bits that do not yet fill a byte. */
  columns(): readonly ByteWriter[] {
    return [
      ...byteColumns.map((name) => this.#bytes[name]),
      ...numberColumns.flatMap((name) => [this.#numbers[name].symbols, this.#numbers[name].bits.bytes]),
    ];
  }

  /** Finishes the columns and returns their dictionaries. Add no events afterwards. */
  end(): Dictionaries {
    this.#bytes.ends.unsigned(this.#endsSinceCall);
    for (const name of numberColumns) this.#numbers[name].bits.end();
    return {
      count: this.#count,
      numbers: this.#values.numbers,
      errorNumbers: this.#errors.numbers,
      functions: this.#functions.list,
      keys: this.#keys.list,
      nodes: this.#nodes.list,
      phases: this.#phases.list,
      templates: this.#values.templates.list,
      errorTemplates: this.#errors.templates.list,
    };
  }
}
