// What the answers of a history say about one log: which values were sent to it, and which value is at which offset.
// To save memory, these structures refer to operations by their index in the history. Only `Unplaced` holds the
// operation itself, because it is rare.
import { ByValue } from "../../../checker/index.js";
import { countWhile } from "../../../common/index.js";
import type { JsonValue, Operation } from "../../../history/index.js";

/** An answer, to a send or a poll, that puts a value at an offset. */
export interface Observation {
  readonly offset: number;
  readonly value: JsonValue;
  /** The index of the operation that got the answer. */
  readonly operationIndex: number;
}

/** The attempt to append one value. */
export interface Send {
  /** The index of the operation that sent the value. */
  readonly index: number;
  readonly callNs: number;
  /** Whether no poll may show the value: its send certainly failed, or its transaction was aborted. */
  isRefused: boolean;
  /** The first answer that gave the value an offset, if any did. */
  seen: Observation | null;
}

/** The first observation of an offset, and what later answers add to it. */
export interface LogRecord extends Observation {
  readonly send: Send;
  /** Whether the send of this value ended with `ok`. */
  isAcknowledged: boolean;
  /**
   * Offsets may have holes. A poll that shows this record also claims that it left nothing out before it: that there is
   * no record from some offset up to just before this one. That offset follows the poll's previous message, or is the
   * one that the poll asked for. `gapFrom` is the lowest such offset among all polls. It is Infinity as long as no poll
   * has shown the record.
   */
  gapFrom: number;
  /** The index of the poll that made the claim in `gapFrom`. */
  gapPollIndex: number;
}

/** A message that a committed transaction sent, but to which no answer gives an offset. */
export interface Unplaced {
  readonly value: JsonValue;
  readonly send: Operation;
  /** The message was in the log by this time. */
  readonly doneNs: number;
}

/** Whether any poll has shown the record. */
export const isPolled = ({ gapFrom }: LogRecord): boolean => gapFrom !== Infinity;

export class Log {
  /** By value, which is unique within a log. */
  readonly sends = new ByValue<Send>();
  /** The known records, in the order of their offsets. */
  readonly records: LogRecord[] = [];
  /**
   * By offset: a send that was acknowledged with this offset, although an earlier answer had put another value there.
   */
  readonly rivals = new Map<number, Observation>();
  /** By session: its last acknowledged send to this log; see `Logs.checkSendOrder`. */
  readonly lastSent = new Map<number, Observation>();
  readonly unplaced: Unplaced[] = [];
  /** By offset: the index of a committed transaction that has consumed the record there. */
  readonly processedBy = new Map<number, number>();

  constructor(readonly key: JsonValue) {}

  /**
   * The index in `records` of the record with this offset, or at which such a record would be inserted. If `guess` is
   * that index, the binary search is skipped.
   */
  positionOf(offset: number, guess = this.records.length): number {
    const isGuessRight = (guess === 0 || this.#offsetAt(guess - 1) < offset) && offset <= this.#offsetAt(guess);
    if (isGuessRight) return guess;
    return countWhile(this.records.length, (position) => this.#offsetAt(position) < offset);
  }

  /** The first record at or after an offset. */
  recordFrom(offset: number): LogRecord | undefined {
    return this.records[this.positionOf(offset)];
  }

  /** The records that some poll has left out, each with the index of such a poll, in the order of their offsets. */
  skippedRecords(): readonly { readonly record: LogRecord; readonly pollIndex: number }[] {
    const skipped: { record: LogRecord; pollIndex: number }[] = [];
    // Of the records after the current one, `widest` is the one whose poll claims the gap that reaches furthest back.
    let widest: LogRecord | undefined;
    for (const record of this.records.toReversed()) {
      if (widest !== undefined && widest.gapFrom <= record.offset)
        skipped.push({ record, pollIndex: widest.gapPollIndex });
      if (record.gapFrom < (widest?.gapFrom ?? Infinity)) widest = record;
    }
    return skipped.reverse();
  }

  #offsetAt(position: number): number {
    return this.records[position]?.offset ?? Infinity;
  }
}
