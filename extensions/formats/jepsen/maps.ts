// Reads events that are maps, like {:type :invoke, :process 0, :f :read}. JSON has strings instead of keywords.
//
// Checking the names and values of a map's fields is slow. But a file has only a few different *map shapes*, that is,
// combinations of a type, a function and field names (see `Shape`). So the reader keeps a trie whose paths are the keys
// of a map, and the values of its `:type`, `:f` and `:process`. If a map's path ends at a node that has a shape
// already, the map gets that shape without a check.
//
// The maps are read as the scanner leaves them: as integers, called cells. edn/cells.ts describes these, and the terms
// "form" (one EDN value) and "leaf" (a form without parts, such as a keyword).
import {
  endOf,
  kindOf,
  MalformedHistory,
  ownHistoryHint,
  plainName,
  printEdn,
  untagged,
  type Edn,
  type FieldMeaning,
} from "../../../history/index.js";
import * as kinds from "../../../history/edn/kinds.js";
import type { FormReader } from "../edn/forms.js";
import {
  functionNamed,
  isEntryType,
  nameIn,
  noUnit,
  ScannedEvent,
  shapeOf,
  excerptOf,
  untag,
  type Shape,
} from "./entry.js";
import { isTransaction } from "./keyed.js";
import { noProcess } from "./pairing.js";

/** A node of the trie. */
interface Branch {
  /** The shape of the maps that end here, once one of them has been examined. */
  shape: Shape | null;
  /** "type", "f" or "process" if the last key has that name, so that its value is the next part of the path. */
  readonly name: string | null;
  /**
   * The children. The child for a leaf, such as a keyword, is at that leaf's index in `Leaves` (edn/cells.ts) plus 1.
   * Index 0 has the child for a `:process` that is an integer, whichever it is.
   */
  readonly next: (Branch | undefined)[];
}

const newBranch = (name: string | null = null): Branch => ({ shape: null, name, next: [] });

/** The child of a branch at an index of `Branch.next`. A missing child is made. */
function childOf(branch: Branch, index: number): Branch {
  const known = branch.next[index];
  if (known !== undefined) return known;
  const child = newBranch();
  branch.next[index] = child;
  return child;
}

/** The current event of a file. Each shape is examined only once. */
export class ScannedMap extends ScannedEvent {
  /** The event's `:index`, or -1 if it has none. */
  index = -1;
  readonly #root = newBranch();

  /**
   * `meanings` are the user's renamings of fields. With `holdsTransactions`, an event may omit :process and :f, as
   * Elle's examples do.
   */
  constructor(
    private readonly forms: FormReader,
    private readonly meanings: ReadonlyMap<string, FieldMeaning>,
    private readonly holdsTransactions = false,
  ) {
    super();
  }

  /** Fills this object from the current form of the file. Throws MalformedHistory. */
  read(): void {
    const { cells } = this.forms.scanner;
    const { starts } = this;
    const head = untagged(cells, 0);
    if (kindOf(cells[head]) !== kinds.map)
      throw this.#malformed(
        `expected a map like {:type :invoke, :process 0, :f :read, …}, found ${excerptOf(this.forms.form())}`,
      );

    // Note where each value begins, and follow the trie. `branch` becomes null for a map that the trie cannot hold.
    // `key` is the index of a key's first cell, and `index` that of its value's first cell.
    let branch: Branch | null = this.#root;
    let count = 0;
    const end = endOf(cells, head);
    for (let key = head + 1; key < end;) {
      const index = endOf(cells, key);
      starts[count++] = index;
      const name = cells[key] ?? 0;
      branch = branch === null || kindOf(name) !== kinds.leaf ? null : this.#childForKey(branch, name, key);
      key = endOf(cells, index);
      if (branch === null || branch.name === null) continue;

      // The value of `:type`, `:f` or `:process` is part of the path too. All processes that are integers take the same
      // path, provided that they are below 10^15, and so are exact as a double.
      const cell = cells[index] ?? 0;
      const isInteger = cell >= 0 || (kindOf(cell) === kinds.long && Math.abs(cells[index + 1] ?? 0) < 1e6);
      if (isInteger && branch.name === "process") branch = childOf(branch, 0);
      else branch = kindOf(cell) === kinds.leaf ? childOf(branch, 1 + (~cell >> 3)) : null;
    }

    const shape = branch?.shape ?? this.#examine(head, count, branch);
    this.shape = shape;
    this.process = shape.isClient ? (this.#numberIn(shape.process) ?? noProcess) : 0;
    this.index = this.#numberIn(shape.index) ?? -1;
    this.#readTime(cells, shape);
  }

  /** The value of the field in this slot (see `Shape`), as an object. */
  readonly formOf = (slot: number): Edn => {
    const { leaves, cells } = this.forms.scanner;
    return leaves.formAt(cells, this.starts[slot] ?? 0);
  };

  /** The child of a branch for a key of the map. `cell` is the key's cell, and `key` is the index of that cell. */
  #childForKey(branch: Branch, cell: number, key: number): Branch {
    const index = 1 + (~cell >> 3);
    const known = branch.next[index];
    if (known !== undefined) return known;
    const child = newBranch(this.#shapingName(key));
    branch.next[index] = child;
    return child;
  }

  /** "type", "f" or "process" if the key at this index has that name, in any namespace. Else null. */
  #shapingName(key: number): string | null {
    const { leaves, cells } = this.forms.scanner;
    return /(?<=^|\/)(?:type|f|process)$/.exec(nameIn(leaves.formAt(cells, key)) ?? "")?.[0] ?? null;
  }

  /** The value of the field in this slot if it is a number. Null if it is none, or if the field is missing. */
  #numberIn(slot: number): number | null {
    if (slot < 0) return null;
    const cell = this.forms.scanner.cells[this.starts[slot] ?? 0] ?? 0;
    if (cell >= 0) return cell;
    const form = this.formOf(slot);
    return form.kind === "number" ? form.value : null;
  }

  /** Sets `seconds` and `nanoseconds`. An integer under `:time` is the common case, and is read from its cells. */
  #readTime(cells: Int32Array, { time: slot, otherTimes }: Shape): void {
    const index = slot < 0 ? 0 : (this.starts[slot] ?? 0);
    const cell = cells[index] ?? 0;
    // A small integer is its own cell. A long one has its billions and its rest in the next two cells, and those are
    // exactly the seconds and the nanoseconds. Without a `:time`, `cell` is the head of the map, which is no integer.
    if (cell >= 0 || kindOf(cell) === kinds.long) {
      this.nanoseconds = cell >= 0 ? cell : (cells[index + 2] ?? 0);
      const seconds = cell >= 0 ? 0 : (cells[index + 1] ?? 0);
      // Jepsen writes -1 for no time.
      this.seconds = seconds === 0 && this.nanoseconds === -1 ? NaN : seconds;
      return;
    }

    let time = slot < 0 ? null : timeIn(this.formOf(slot));
    // Without a `:time`, a field such as `:timestamp` is used. Its unit is not known, but it can still show that the
    // lines are not in the order of events.
    if (slot < 0) for (const otherSlot of otherTimes) time ??= timeIn(this.formOf(otherSlot));
    // Only an integer under `:time` is known to count nanoseconds. Any other time is stored without a unit.
    const timeNs = slot >= 0 && typeof time === "bigint" ? time : null;
    this.seconds = Number(timeNs === null ? (time ?? NaN) : timeNs / 1_000_000_000n);
    if (timeNs !== null) this.nanoseconds = Number(timeNs % 1_000_000_000n);
    else this.nanoseconds = time === null ? 0 : noUnit;
  }

  /**
   * Checks the `count` fields of the map at the cell `head`, and returns its shape. The shape is stored in `branch` for
   * later maps, unless `branch` is null or the function had to be guessed from this map's value.
   */
  #examine(head: number, count: number, branch: Branch | null): Shape {
    const { leaves, cells } = this.forms.scanner;
    const keys = this.starts.slice(0, count).map((_, slot) => {
      return leaves.formAt(cells, slot === 0 ? head + 1 : endOf(cells, this.starts[slot - 1] ?? 0));
    });
    const slots = renamed(slotsOf(keys), this.meanings);
    const field = (name: string): Edn | null => (slots.has(name) ? this.formOf(slots.get(name) ?? 0) : null);
    const malformed = (problem: string, name: string) => this.#malformed(problem, slots.get(name));

    const typeForm = field("type");
    const processForm = field("process");
    const functionForm = field("f");
    const type = nameIn(typeForm);
    if (!isEntryType(type)) {
      const found = `${excerptOf(typeForm)}${typeForm === null ? ownHistoryHint : ""}`;
      throw malformed(`:type must be one of :invoke, :ok, :fail, :info, found ${found}`, "type");
    }

    if (processForm === null && !this.holdsTransactions)
      throw this.#malformed(":process is missing: give each event the number of its client");
    // The nemesis is no client. Nor is a process with any other name, as long as its events are of the type :info.
    const isClient = nameIn(processForm) !== "nemesis" && (type !== "info" || nameIn(processForm) === null);
    if (isClient && processForm !== null && (processForm.kind !== "number" || !Number.isSafeInteger(processForm.value)))
      throw malformed(`:process must be an integer or :nemesis, found ${excerptOf(processForm)}`, "process");

    // Elle's short form omits :f, because every operation is a transaction.
    const name =
      functionForm === null && (this.holdsTransactions || isTransaction(field("value"))) ? "txn" : nameIn(functionForm);
    if (isClient && name === null) throw malformed(`:f must be a keyword, found ${excerptOf(functionForm)}`, "f");
    if (!isClient && type === "ok" && ["get", "put", "cas"].includes(functionNamed(name ?? "")))
      throw malformed(`the :process of a ${name} must be an integer, found ${excerptOf(processForm)}`, "process");

    const functionName = functionNamed(name ?? (functionForm === null ? "" : printEdn(functionForm)));
    // The `:f` of a final read stays among the fields, where `isFinal` finds it.
    if (functionName !== "get" || !/final/i.test(excerptOf(functionForm))) slots.delete("f");
    const shape = shapeOf(type, functionName, isClient, slots);
    if (branch !== null && (functionForm !== null || this.holdsTransactions)) branch.shape = shape;
    return shape;
  }

  #malformed(problem: string, slot?: number): MalformedHistory {
    const { forms } = this;
    const index = slot === undefined ? null : forms.scanner.offsets[this.starts[slot] ?? 0];
    return new MalformedHistory(problem, index === null ? forms.place : forms.placeAt(index ?? 0));
  }
}

/** Numbers the fields by name, and removes a namespace that all of them share. */
function slotsOf(keys: readonly Edn[]): Map<string, number> {
  const slots = new Map<string, number>();
  for (const [slot, name] of keys.map(nameIn).entries()) if (name !== null) slots.set(name, slot);
  const [first = ""] = slots.keys();
  const prefix = first.slice(0, first.indexOf("/") + 1);
  if (prefix === "" || [...slots.keys()].some((name) => !name.startsWith(prefix))) return slots;
  return new Map([...slots].map(([name, slot]) => [name.slice(prefix.length), slot]));
}

/** Gives fields the names that the user has asked for with `--field`, and drops the ignored ones. */
function renamed(slots: Map<string, number>, meanings: ReadonlyMap<string, FieldMeaning>): Map<string, number> {
  const kept = new Map([...slots].filter(([name]) => !meanings.has(plainName(name))));
  for (const [name, slot] of slots) {
    const meaning = meanings.get(plainName(name));
    if (meaning !== undefined && meaning !== "ignored") kept.set(meaning, slot);
  }
  return kept;
}

/**
 * The time in a form, or null if it has none. A bigint counts nanoseconds, and a number has no known unit. Jepsen
 * writes -1 for no time. Other negative times are real, because System.nanoTime has an arbitrary origin.
 */
function timeIn(form: Edn): bigint | number | null {
  if (form.kind === "number" && /^-?\d+N?$/.test(printEdn(form)))
    return form.value === -1 ? null : BigInt(printEdn(form).replace("N", ""));

  const plain = untag(form);
  let text = "";
  if (plain.kind === "number") text = printEdn(plain);
  else if (plain.kind === "string") text = plain.value;
  if (/^-?\d+$/.test(text)) return BigInt(text);

  // The text may be a date, a decimal or a ratio such as 1/3. `Date` keeps only milliseconds, so the further digits
  // of a date are added as a fraction.
  const [date, micros = ""] = /^\d{4}-\d\d-\d\d[T ][\d:]+(?:\.\d{3}(\d+))?/.exec(text) ?? [];
  const [numerator = NaN, denominator = 1] = text
    .split("/")
    .map((part) => (part === "" ? NaN : Number(part.replace(/M$/, ""))));
  const time = date === undefined ? numerator / denominator : Date.parse(text) + Number(`0.${micros}`);
  return Number.isFinite(time) && time !== -1 ? time : null;
}
