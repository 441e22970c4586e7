// Packs the events of a history into the sections of a report, one at a time.
import { IntList, type History, type HistoryEvent } from "../history/index.js";
import { OperationsEncoder } from "./encode-operations.js";
import type { KeyPlaces } from "./linearizations.js";
import { SectionPacker } from "./pack-sections.js";
import type { ExactTimes } from "./payload.js";

/** The sections before it hold the JSON and the linearizations. */
const firstColumn = 2;
/** Events between two checks for columns that are long enough to pack. */
const drainEvery = 1 << 10;

export class EventPacker {
  readonly #packer = new SectionPacker();
  readonly #encoder = new OperationsEncoder();
  readonly #columns = this.#encoder.columns();
  readonly #others: HistoryEvent[] = [];
  /** Two numbers for each operation: its key, and its position among the operations of that key. */
  readonly #places = new IntList();
  readonly #countOfKey: number[] = [];
  #endNs = 0;
  /** The number of events so far. */
  count = 0;

  /** Returns the index of the event's operation; null if it belongs to none. */
  add(event: HistoryEvent): number | null {
    const { type } = event;
    if (type !== "header" && event.time > this.#endNs) this.#endNs = event.time;
    if (type !== "invoke" && type !== "ok" && type !== "fail" && type !== "info") this.#others.push(event);
    const operation = this.#encoder.add(event);
    if (type === "invoke") {
      const key = this.#encoder.lastKey;
      const place = this.#countOfKey[key] ?? 0;
      this.#countOfKey[key] = place + 1;
      this.#places.push(key);
      this.#places.push(place);
    }
    if (++this.count % drainEvery === 0) this.#packer.drain(this.#columns, firstColumn, false);
    return operation;
  }

  /** Add no events afterwards. */
  end() {
    const dictionaries = this.#encoder.end();
    this.#packer.drain(this.#columns, firstColumn, true);
    const places: KeyPlaces = {
      keyOf: (operation) =>
        operation >= 0 && 2 * operation < this.#places.length ? this.#places.get(2 * operation) : null,
      placeOf: (operation) => this.#places.get(2 * operation + 1),
    };
    return { packer: this.#packer, dictionaries, others: this.#others, places, endNs: this.#endNs };
  }
}

/** Packs a history while it grows. It serves for one report. */
export class PackedHistory {
  readonly #packer = new EventPacker();

  constructor(private readonly history: History) {}

  /** The number of events that are not packed yet. */
  get backlog(): number {
    return this.history.events.length - this.#packer.count;
  }

  catchUp(): void {
    for (let event; (event = this.history.events.at(this.#packer.count)) !== undefined;) this.#packer.add(event);
  }

  end(): ReturnType<EventPacker["end"]> {
    this.catchUp();
    return this.#packer.end();
  }

  timesOf(operations: Iterable<number>): readonly ExactTimes[] {
    const { history } = this;
    return [...operations].map((operation) => {
      const endNs = history.completedNs(operation);
      return { operation, callNs: history.callNs(operation), endNs: endNs === Infinity ? null : endNs };
    });
  }
}
