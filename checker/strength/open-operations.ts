import { countWhile, type HistoryEvent, type Operation, type TimeNs } from "../../history/index.js";

/**
 * Counts the operations that are open at a time or overlap an interval.
 * An unknown operation is open until its client gives up. Without a completion it stays open.
 */
export class OpenOperations {
  readonly #calls: readonly TimeNs[];
  readonly #ends: readonly TimeNs[];
  constructor(operations: readonly Operation[], events: readonly HistoryEvent[]) {
    this.#calls = operations.map(({ callNs }) => callNs).sort((left, right) => left - right);
    this.#ends = operations
      .flatMap(({ returnEvent }) => {
        const event = returnEvent === null ? undefined : events[returnEvent];
        return event === undefined || event.type === "header" ? [] : [event.time];
      })
      .sort((left, right) => left - right);
  }
  countAt(time: TimeNs): number {
    return this.countBetween(time, time);
  }
  countBetween(from: TimeNs, until: TimeNs): number {
    const called = countWhile(this.#calls.length, (place) => (this.#calls[place] ?? Infinity) <= until);
    return called - countWhile(this.#ends.length, (place) => (this.#ends[place] ?? Infinity) < from);
  }
}
