// Stores the events of a Jepsen file in about 45 bytes each.
//
// What an event means depends on the whole file: for example, on whether its values are `[key value]` pairs. So the
// reader first collects all events in an `EntryTable`, as columns of numbers and the cells of their values. (Cells are
// the integers that stand for parsed EDN values, or forms; see edn/cells.ts.) The reader then passes over the events
// several times through `Entries`, and makes an `Entry` object (see entry.ts) only where it needs one.
import {
  ednToJson,
  endOf,
  guardLimits,
  PackedValues,
  type Edn,
  type JsonValue,
  type Scanner,
} from "../../../history/index.js";
import { entryOf, type Entry, type ScannedEvent, type Shape } from "./entry.js";

/** Each column has one number for each event. */
type Columns = {
  /** The time, in two parts as in `ScannedEvent`. */
  seconds: Float64Array;
  nanoseconds: Int32Array;
  /** The index in `EntryTable.shapes` of the event's `Shape`: its type, its function and the names of its fields. */
  shape: Int32Array;
  /** The process, encoded as one integer by `EntryTable.processes`. */
  process: Int32Array;
  line: Int32Array;
  /**
   * The address of the event's first cell. Cells are stored in arrays called *pages*. The address has the page's number
   * in its upper bits, and the cell's index in that page in its lower `pageBits` bits.
   */
  cells: Int32Array;
  /** How many characters stand before the event on its line. Empty as long as every event begins its line. */
  indent: Int32Array;
  /** The packed `Entry.steps`, or 0. Empty unless the history is one of Kafka-style logs; see log.ts. */
  steps: Int32Array;
};

type Fill = (to: Float64Array | Int32Array, from: ArrayLike<number>) => void;

/**
 * Returns columns of another length. `fill` copies from each old column into the new one. With `isInPlace`, the new
 * columns share the memory of the old ones, so they must not be longer. An empty column stays empty.
 */
function resized(columns: Columns, length: number, fill: Fill, isInPlace = false): Columns {
  const copies = Object.entries(columns).map(([name, from]) => {
    const List = name === "seconds" ? Float64Array : Int32Array;
    const to = isInPlace || from.length === 0 ? from.subarray(0, length) : new List(length);
    fill(to, from);
    return [name, to];
  });
  return Object.fromEntries(copies) as Columns;
}

const newColumn = (length = 64) => new Int32Array(length);
/** A page of cells has 2^pageBits of them, unless a single event needs more. */
const pageBits = 15;

/** Collects the events that a scanner finds. */
export class EntryTable {
  length = 0;
  columns: Columns = {
    seconds: new Float64Array(64),
    nanoseconds: newColumn(),
    shape: newColumn(),
    process: newColumn(),
    line: newColumn(),
    cells: newColumn(),
    indent: newColumn(0),
    steps: newColumn(0),
  };
  readonly shapes: Shape[] = [];
  readonly processes = new PackedValues();
  /** The cells of all events. The cells of one event follow each other within one page. */
  readonly #pages: Int32Array[] = [];
  /** The page that is being written or read, and the index of its next cell. */
  #page: Int32Array = new Int32Array(0);
  #nextCell = 0;

  constructor(
    readonly scanner: Scanner,
    /** Estimates the size of the whole file as a multiple of the part that has been read. */
    private readonly growth: () => number,
  ) {}

  /** Adds the event whose cells are in the scanner. */
  add({ shape, process, seconds, nanoseconds, starts }: ScannedEvent, line: number, column: number): void {
    const { cells, size } = this.scanner;
    // Begin a new page if the event does not fit, or if the index of its first cell would need more than `pageBits`
    // bits.
    if (this.#nextCell + size > this.#page.length || this.#nextCell >> pageBits > 0) {
      this.#page = new Int32Array(Math.max(size, 1 << pageBits));
      this.#pages.push(this.#page);
      this.#nextCell = 0;
    }
    if (shape.number < 0) shape.number = this.shapes.push(shape) - 1;

    // The columns are full. Growing them means copying them, which leaves garbage. So they grow to their expected final
    // size at once, with a margin of 15 % of their present size.
    if (this.length === this.columns.line.length) {
      const factor = Math.min(128, 0.15 + this.growth());
      this.columns = resized(this.columns, Math.ceil(this.length * factor), (to, from) => to.set(from));
    }

    const { columns } = this;
    const event = this.length++;
    columns.seconds[event] = seconds;
    columns.nanoseconds[event] = nanoseconds;
    columns.shape[event] = shape.number;
    columns.process[event] = this.processes.pack(process);
    columns.line[event] = line;
    if (column > 1 && columns.indent.length === 0) columns.indent = newColumn(columns.line.length);
    if (column > 1) columns.indent[event] = column - 1;
    columns.cells[event] = ((this.#pages.length - 1) << pageBits) + this.#nextCell;

    // Copy the cells of each field's value, in the order of `shape.slots`: the value, the key, and the other fields.
    const page = this.#page;
    for (let field = 0; field < shape.slots.length; field++)
      for (let index = starts[shape.slots[field] ?? 0] ?? 0, end = endOf(cells, index); index < end; index++)
        page[this.#nextCell++] = cells[index] ?? 0;
  }

  /** The cell that lies `offset` cells after the address `start`, which comes from `Columns.cells`. */
  cellAt(start: number, offset: number): number {
    return this.#pages[start >>> pageBits]?.[(start & ((1 << pageBits) - 1)) + offset] ?? 0;
  }

  /** Returns a function that gives one form after another, from the address `start` on. */
  formsFrom(start: number): () => Edn {
    this.#page = this.#pages[start >>> pageBits] ?? this.#page;
    this.#nextCell = start & ((1 << pageBits) - 1);
    return this.#nextForm;
  }

  readonly #nextForm = (): Edn => {
    const index = this.#nextCell;
    this.#nextCell = endOf(this.#page, index);
    return this.scanner.leaves.formAt(this.#page, index);
  };
}

const nilForm = (): Edn => ({ kind: "nil" });

/** Changes an entry that has just been made, such as by splitting off its key. May throw MalformedHistory. */
type Edit = (entry: Entry) => void;

/** A view of a finished table: some of its events, in some order. Each entry passes through `edits` when it is made. */
export class Entries {
  constructor(
    private readonly table: EntryTable,
    readonly columns = table.columns,
    readonly length = table.length,
    private readonly edits: readonly Edit[] = [],
  ) {}

  /**
   * A view of the entries with these indices, in this order. `isInPlace` saves a copy by overwriting the columns, so
   * this view must not be used afterwards, and the indices must ascend.
   */
  pick(indices: ArrayLike<number>, isInPlace = false): Entries {
    const fill: Fill = (to, from) => {
      for (let index = 0; index < to.length; index++) to[index] = from[indices[index] ?? 0] ?? 0;
    };
    return new Entries(this.table, resized(this.columns, indices.length, fill, isInPlace), indices.length, this.edits);
  }

  /** A view of the same entries with one more edit. */
  withEdit(edit: Edit): Entries {
    return new Entries(this.table, this.columns, this.length, [...this.edits, edit]);
  }

  /** Makes a new object for the entry with this index. */
  at(index: number): Entry {
    guardLimits();
    const { columns, edits } = this;
    const shape = this.shape(index);
    // The column is usually empty, and V8 is slow to read beyond the end of a typed array, so its length is checked.
    const steps = (columns.steps.length > 0 && columns.steps[index]) || null;
    // `Entry.steps` replace the value. So if the value is the event's only form, that form need not be made.
    const needsNoForms = steps !== null && shape.hasValue && shape.slots.length === 1;
    const entry = entryOf(
      shape,
      this.process(index),
      this.place(index),
      needsNoForms ? nilForm : this.table.formsFrom(columns.cells[index] ?? 0),
    );
    entry.steps = steps;
    for (let edit = 0; edit < edits.length; edit++) edits[edit]?.(entry);
    return entry;
  }

  /** The shape of an entry as the file has it, without the edits. */
  shape(index: number): Shape {
    return this.table.shapes[this.columns.shape[index] ?? 0] as Shape;
  }

  /**
   * One cell of an entry as the file has it, without the edits. `offset` counts from the entry's first cell. The cells
   * of the value come first, and then those of the key.
   */
  cell(index: number, offset: number): number {
    return this.table.cellAt(this.columns.cells[index] ?? 0, offset);
  }

  /** Whether the cell is an integer or a string. */
  isAtom(cell: number): boolean {
    return cell >= 0 || typeof this.table.scanner.leaves.at(cell) === "string";
  }

  /** The value of a cell for which `isAtom` holds. */
  atom(cell: number): JsonValue {
    return cell >= 0 ? cell : ednToJson({ kind: "string", value: this.table.scanner.leaves.at(cell) as string });
  }

  /** The process of an entry, or null for the nemesis. */
  process(index: number): number | null {
    return this.shape(index).isClient
      ? (this.table.processes.unpack(this.columns.process[index] ?? 0) as number)
      : null;
  }

  place(index: number): Entry["place"] {
    const { indent } = this.columns;
    return { line: this.line(index), column: indent.length === 0 ? 1 : (indent[index] ?? 0) + 1 };
  }

  line(index: number): number {
    return this.columns.line[index] ?? 0;
  }

  /** Whether any event of the whole table, of a client or not, has a shape that `fits`. */
  hasShape(fits: (shape: Shape) => boolean): boolean {
    return this.table.shapes.some(fits);
  }

  /** Whether some entry of a client has a shape that `fits`, and an index for which `holds` is true. */
  some(fits: (shape: Shape) => boolean, holds: (index: number) => boolean = () => true): boolean {
    const fitting = this.table.shapes.map((shape) => shape.isClient && fits(shape));
    if (!fitting.includes(true)) return false;
    for (let index = 0; index < this.length; index++)
      if (fitting[this.columns.shape[index] ?? 0] === true && holds(index)) return true;
    return false;
  }

  /**
   * Makes every entry once, so that an edit throws if it finds a mistake. All entries pass the first edit before any
   * meets the second, so the mistake of the earliest edit is the one that is reported.
   */
  requireEdits(): void {
    if (this.edits.length === 0) return;
    new Entries(this.table, this.columns, this.length, this.edits.slice(0, -1)).requireEdits();
    for (let index = 0; index < this.length; index++) this.at(index);
  }
}
