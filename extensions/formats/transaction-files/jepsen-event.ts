// One event of a Jepsen history of transactions, with its steps as numbers.
//
// A file may have millions of steps, so they never become objects. The scanner parses the file into integers, called
// cells (see edn/cells.ts, also for "form" and "leaf"). This file converts them into atoms: the integers that stand for
// keys and values in the builder (see transactions/interning.ts). The reader fills the same `JepsenEvent` each time.
import {
  ednToJson,
  endOf,
  isList,
  isVersion,
  kindOf,
  nilCell,
  untagged,
  type Leaves,
  type Version,
} from "../../../history/index.js";
import * as kinds from "../../../history/edn/kinds.js";
import { nameIn, type Entry } from "../jepsen/entry.js";
import { noProcess } from "../jepsen/pairing.js";
import type { TransactionHistoryBuilder } from "../../transactions/history/builder.js";
import { nullAtom, type Atom, type Atoms } from "../../transactions/history/interning.js";

/** The codes of a step's action. `readList` is a read that returns a list. */
const actions = { r: 0, readList: 1, w: 2, append: 3 } as const;

/**
 * The parts of a step in `Steps.cells`, as offsets from the step's first number, which is its action. A read of a list
 * has several values, which fill the space from `valuePart` up to the next step.
 */
const keyPart = 1;
const versionPart = 2;
const nextStepPart = 3;
const valuePart = 4;

const actionNamed = (name: string | null) => (name === "r" || name === "w" || name === "append" ? actions[name] : -1);

export class JepsenEvent {
  type: Entry["type"] = "invoke";
  process = noProcess;
  /** The event's `:index`, or -1 if it has none. */
  index = -1;
  line = 1;
  hasTime = false;
  /** The time in two parts, because nanoseconds since 1970 do not fit one number. Both have the sign of the time. */
  seconds = 0;
  nanoseconds = 0;
  /** Set if the event marks its transaction as a final read. `node` is the event's `:node`. */
  finalRead: { readonly node: string | null } | null = null;
  steps = new Steps();
}

/** Converts the cells of a file's forms into atoms and actions. Each leaf is converted only once. */
export class CellAtoms {
  /** Both caches are by the index of a leaf. */
  readonly #atoms: (Atom | null)[] = [];
  readonly #actions: (number | undefined)[] = [];

  constructor(
    private readonly leaves: Leaves,
    readonly atoms: Atoms,
  ) {}

  /** The atom of the form that begins at `cells[index]`. */
  at(cells: Int32Array, index: number): Atom {
    const cell = cells[index] ?? 0;
    if (cell >= 0) return cell;
    if (kindOf(cell) !== kinds.leaf) return this.atoms.of(ednToJson(this.leaves.formAt(cells, index)));

    const leaf = ~cell >> 3;
    while (this.#atoms.length <= leaf) this.#atoms.push(null);
    const known = this.#atoms[leaf] ?? null;
    if (known !== null) return known;
    const atom = this.atoms.of(ednToJson(this.leaves.formAt(cells, index)));
    this.#atoms[leaf] = atom;
    return atom;
  }

  /** The code of the action that the form at `cells[index]` names, or -1 if it names none. */
  actionAt(cells: Int32Array, index: number): number {
    if (kindOf(cells[index]) !== kinds.leaf) return -1;
    const leaf = ~(cells[index] ?? 0) >> 3;
    const known = this.#actions[leaf];
    if (known !== undefined) return known;
    const action = actionNamed(nameIn(this.leaves.formAt(cells, index)));
    this.#actions[leaf] = action;
    return action;
  }
}

/** The steps of one event. */
export class Steps {
  count = 0;
  /** False if the event has no list of steps, not even an empty one. */
  areRecorded = false;
  /**
   * The steps as one list of numbers (not the scanner's cells). For each step: its action, its key, its version, the
   * index at which the next step begins, and its values.
   */
  readonly cells: Atom[] = [];

  /**
   * Fills this object from the event's `:value`. `forms` are the scanner's cells, and `value` is the index at which the
   * `:value` begins in them, or -1 if the event has none. Accepts the same steps as `stepsOfEntry`.
   * Returns `areRecorded`.
   */
  read(forms: Int32Array, value: number, atoms: CellAtoms): boolean {
    const list = value < 0 ? -1 : untagged(forms, value);
    this.areRecorded = list >= 0 && isList(forms[list]);
    const end = this.areRecorded ? endOf(forms, list) : 0;

    let count = 0;
    let size = 0;
    for (let index = list + 1; index < end && this.areRecorded; index = endOf(forms, index)) {
      size = this.#readStep(forms, index, size, atoms);
      this.areRecorded = size >= 0;
      count++;
    }
    this.count = this.areRecorded ? count : 0;
    return this.areRecorded;
  }

  /**
   * Converts the form at `forms[form]`, which should be `[action key value version]`, into a step at `cells[start]`.
   * Returns where the next step begins, or -1 if the form is no step.
   */
  #readStep(forms: Int32Array, form: number, start: number, atoms: CellAtoms): number {
    const { cells } = this;
    const step = untagged(forms, form);
    const end = endOf(forms, step);
    const action = step + 2 < end && isList(forms[step]) ? atoms.actionAt(forms, step + 1) : -1;
    // The value takes the cells between `from` and `to`. A read may lack it, and any step may lack the version.
    const from = endOf(forms, step + 2);
    const to = from < end ? endOf(forms, from) : end;
    const version = to < end ? atoms.at(forms, to) : nullAtom;
    if (action < 0 || (from === end && action !== actions.r)) return -1;
    if (to < end && (action === actions.append || endOf(forms, to) < end || !isVersion(atoms.atoms.valueAt(version))))
      return -1;

    const hasList = action === actions.r && from < end && isList(forms[from]);
    let size = start;
    cells[size++] = hasList ? actions.readList : action;
    cells[size++] = atoms.at(forms, step + 2);
    cells[size++] = version;
    // The index of the next step is filled in below.
    cells[size++] = 0;
    if (from === end) cells[size++] = nullAtom;
    for (let index = hasList ? from + 1 : from; index < to; index++) {
      const cell = forms[index] ?? 0;
      // A small integer, and nil (-1), is the same number as a cell and as an atom, so it needs no conversion.
      cells[size++] = cell >= nilCell ? cell : atoms.at(forms, index);
      if (cell < nilCell) index = endOf(forms, index) - 1;
    }
    cells[start + nextStepPart] = size;
    return size;
  }

  /**
   * Whether these steps include all steps of another list, in the same order. That list must not be longer. It may have
   * nil in place of a value or of a read's key, which then matches anything. As a side effect, a version that only the
   * other list gives to a write is copied to the matching write here.
   */
  include({ count, cells: fewer }: Steps): boolean {
    const { cells } = this;
    // `found` counts the steps of the other list that have been matched, and `from` is the index of its next step.
    let found = 0;
    let from = 0;
    for (let step = 0, index = 0; step < this.count && found < count; index = cells[index + nextStepPart] ?? 0) {
      step++;
      if (!isSameStep(cells, index, fewer, from)) continue;
      if (cells[index + versionPart] === nullAtom && !isRead(cells[index]))
        cells[index + versionPart] = fewer[from + versionPart] ?? nullAtom;
      from = fewer[from + nextStepPart] ?? 0;
      found++;
    }
    return found === count;
  }

  countWrites(): number {
    const { cells } = this;
    let writes = 0;
    let index = 0;
    for (let step = 0; step < this.count; step++) {
      if (!isRead(cells[index])) writes++;
      index = cells[index + nextStepPart] ?? 0;
    }
    return writes;
  }

  /** Whether a write has the value nil, which may stand for one that the client chose later. */
  hasOpenValue(): boolean {
    const { cells } = this;
    let index = 0;
    for (let step = 0; step < this.count; step++) {
      if (!isRead(cells[index]) && cells[index + valuePart] === nullAtom) return true;
      index = cells[index + nextStepPart] ?? 0;
    }
    return false;
  }

  /**
   * Tells the builder from the writes whether the keys are registers or lists. The builder must know that before it
   * gets a read that returns a list, because a register may hold a list too.
   */
  tellModel(builder: TransactionHistoryBuilder): void {
    const { cells } = this;
    let index = 0;
    for (let step = 0; step < this.count; step++) {
      if (cells[index] === actions.w) builder.expect("rw-register");
      else if (cells[index] === actions.append) builder.expect("list-append");
      index = cells[index + nextStepPart] ?? 0;
    }
  }

  /**
   * Adds the steps to the transaction that the builder has completed last. `rank` is the transaction's position in an
   * order that the user has given. It serves as the version of each write of a register that has no version of its own.
   */
  addTo(builder: TransactionHistoryBuilder, rank?: Version): void {
    const { cells } = this;
    let index = 0;
    for (let step = 0; step < this.count; step++) {
      const action = cells[index];
      const key = cells[index + keyPart] ?? nullAtom;
      const version = cells[index + versionPart] ?? nullAtom;
      const next = cells[index + nextStepPart] ?? 0;
      if (action === actions.readList) builder.readList(key, cells, index + valuePart, next);
      else if (action === actions.r) builder.read(key, cells[index + valuePart] ?? nullAtom);
      else
        builder.write(action === actions.w ? "rw-register" : "list-append", key, cells[index + valuePart] ?? nullAtom);

      if (version !== nullAtom) builder.setVersion(builder.atoms.valueAt(version) as Version);
      else if (rank !== undefined && action === actions.w) builder.setVersion(rank);
      index = next;
    }
  }
}

const isRead = (action: Atom | undefined): boolean => action === actions.r || action === actions.readList;

/** Whether `atom` matches `pattern`: the two are equal, or `pattern` is nil, which matches anything. */
const fits = (atom: Atom | undefined, pattern: Atom | undefined): boolean => atom === pattern || pattern === nullAtom;

/**
 * Whether the step at `cells[index]` matches the one at `fewer[from]`, in which nil matches anything; see `include`.
 */
function isSameStep(cells: readonly Atom[], index: number, fewer: readonly Atom[], from: number): boolean {
  if (isRead(fewer[from])) return isRead(cells[index]) && fits(cells[index + keyPart], fewer[from + keyPart]);
  if (cells[index] !== fewer[from] || cells[index + keyPart] !== fewer[from + keyPart]) return false;
  if (!fits(cells[index + valuePart], fewer[from + valuePart])) return false;
  return cells[index + versionPart] === nullAtom || fits(cells[index + versionPart], fewer[from + versionPart]);
}
