// What the answers say about one log. It names operations by their index, and keeps none of them.
import { ByValue } from "../../checker/index.js";
import { countWhile } from "../../common/index.js";
import { type JsonValue, type Operation } from "../../history/index.js";

/** An answer that puts a value at an offset. */
export interface Observation {
  readonly offset: number;
  readonly value: JsonValue;
  readonly by: number;
}

export interface Send {
  readonly index: number;
  readonly callNs: number;
  isRefused: boolean;
  /** The first answer that placed its value. */
  seen: Observation | null;
}

/** The first sighting of an offset, and what later answers add to it. */
export interface LogRecord extends Observation {
  readonly send: Send;
  isAcknowledged: boolean;
  /** A poll says that no record lies between this offset and the record's own. Infinity before any poll. */
  gapFrom: number;
  /** That poll. */
  gapBy: number;
}

/** A committed message whose offset no answer gives. */
export interface Unplaced {
  readonly value: JsonValue;
  readonly send: Operation;
  /** It was in the log by this time. */
  readonly doneNs: number;
}

export const isPolled = ({ gapFrom }: LogRecord): boolean => gapFrom !== Infinity;

export class Log {
  readonly sends = new ByValue<Send>();
  /** In the order of their offsets. */
  readonly records: LogRecord[] = [];
  /** By offset: an acknowledged send that found another value there. */
  readonly rivals = new Map<number, Observation>();
  /** By process: its last acknowledged send. */
  readonly lastSent = new Map<number, Observation>();
  readonly unplaced: Unplaced[] = [];

  constructor(readonly key: JsonValue) {}

  /** The number of records below an offset. A right `guess` saves the search. */
  placeOf(offset: number, guess = this.records.length): number {
    if ((guess === 0 || this.#offsetAt(guess - 1) < offset) && offset <= this.#offsetAt(guess)) return guess;
    return countWhile(this.records.length, (place) => this.#offsetAt(place) < offset);
  }

  /** The first record at or after an offset. */
  from(offset: number): LogRecord | undefined {
    return this.records[this.placeOf(offset)];
  }

  #offsetAt(place: number): number {
    return this.records[place]?.offset ?? Infinity;
  }
}
