// Turns the events of a history into the compressed sections of a report, one event at a time. The calls of operations
// and their ends (`ok`, `fail` or `info`) go into columns (`columns.ts`), which are deflated whenever they are long
// enough. The few other events, such as faults, are only collected.
import { IntList, type History, type HistoryEvent } from "../../history/index.js";
import type { Dictionaries } from "./columns.js";
import { OperationsEncoder } from "./encode-operations.js";
import type { KeyPositions } from "./linearizations.js";
import { SectionPacker } from "./pack-sections.js";
import type { ExactTimes } from "../payload.js";

/** Sections 0 and 1 hold the JSON and the linearizations (`encode-payload.ts`). The columns follow them. */
const firstColumnSection = 2;
/** Each time that this many events have been added, the columns that are long enough are deflated. */
const eventsBetweenDrains = 1 << 10;

export interface PackedEvents {
  /** Holds the deflated columns. The caller must still add sections 0 and 1, the JSON and the linearizations. */
  readonly packer: SectionPacker;
  readonly dictionaries: Dictionaries;
  /** The events that are neither calls nor ends. */
  readonly otherEvents: readonly HistoryEvent[];
  readonly positions: KeyPositions;
  /** The time of the latest event. */
  readonly endNs: number;
}

/** Takes the events of one history in order with `add`. Then `end` returns the packed result. */
export class EventPacker {
  readonly #packer = new SectionPacker();
  readonly #encoder = new OperationsEncoder();
  readonly #columns = this.#encoder.columns();
  readonly #otherEvents: HistoryEvent[] = [];
  /** Two numbers for each operation: its key, and its position among the operations of that key. */
  readonly #keyPositions = new IntList();
  readonly #operationCountByKey: number[] = [];
  #endNs = 0;
  /** The number of events so far. */
  count = 0;

  /** Returns the index of the event's operation, or null if it belongs to none. */
  add(event: HistoryEvent): number | null {
    const { type } = event;
    if (type !== "header" && event.time > this.#endNs) this.#endNs = event.time;
    if (type !== "invoke" && type !== "ok" && type !== "fail" && type !== "info") this.#otherEvents.push(event);

    const operation = this.#encoder.add(event);
    if (type === "invoke") {
      const key = this.#encoder.lastKey;
      const position = this.#operationCountByKey[key] ?? 0;
      this.#operationCountByKey[key] = position + 1;
      this.#keyPositions.push(key);
      this.#keyPositions.push(position);
    }

    this.count++;
    if (this.count % eventsBetweenDrains === 0) this.#packer.drain(this.#columns, firstColumnSection, false);
    return operation;
  }

  /** Deflates the rest of the columns. Add no events afterwards. */
  end(): PackedEvents {
    const dictionaries = this.#encoder.end();
    this.#packer.drain(this.#columns, firstColumnSection, true);

    const positions: KeyPositions = {
      keyOf: (operation) =>
        operation >= 0 && 2 * operation < this.#keyPositions.length ? this.#keyPositions.get(2 * operation) : null,
      positionOf: (operation) => this.#keyPositions.get(2 * operation + 1),
    };
    return { packer: this.#packer, dictionaries, otherEvents: this.#otherEvents, positions, endNs: this.#endNs };
  }
}

/**
 * Packs the history of a run while the run still records it, so that little work is left at the end.
 * `end` finishes the columns, so an instance can be used for only one report.
 */
export class PackedHistory {
  readonly #packer = new EventPacker();

  constructor(readonly history: History) {}

  /** The number of events that are not packed yet. */
  get backlog(): number {
    return this.history.events.length - this.#packer.count;
  }

  /** Packs the events that were recorded since the last call. */
  catchUp(): void {
    for (;;) {
      const event = this.history.events.at(this.#packer.count);
      if (event === undefined) return;
      this.#packer.add(event);
    }
  }

  end(): PackedEvents {
    this.catchUp();
    return this.#packer.end();
  }

  /** The exact times of the operations with these indices. The columns keep only microseconds. */
  timesOf(operations: Iterable<number>): readonly ExactTimes[] {
    const { history } = this;
    return [...operations].map((operation) => {
      const endNs = history.completedNs(operation);
      return { operation, callNs: history.callNs(operation), endNs: endNs === Infinity ? null : endNs };
    });
  }
}
