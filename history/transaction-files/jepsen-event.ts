// One event of a Jepsen history of transactions. A reader fills the same object again and again.
import type { Entry } from "../jepsen/entry.js";
import { noProcess } from "../jepsen/pairing.js";
import type { TransactionHistoryBuilder } from "../transactions/builder.js";
import { nullAtom, type Atom, type Atoms } from "../transactions/interning.js";
import type { JsonValue } from "../operation.js";
import type { MicroOperation, Version } from "../transactions/micro-operation.js";

export const actions = { r: 0, readList: 1, w: 2, append: 3 } as const;

export class JepsenEvent {
  type: Entry["type"] = "invoke";
  process = noProcess;
  /** -1: none. */
  index = -1;
  line = 1;
  hasTime = false;
  /** Nanoseconds since 1970 do not fit one number. Both parts have the sign of the time. */
  seconds = 0;
  nanoseconds = 0;
  steps = new Steps();
}

export class Steps {
  count = 0;
  /** False if the event has no list of steps, not even an empty one. */
  areRecorded = false;
  /** For each step: its action, key and version, where the next step begins, and its values. */
  readonly cells: Atom[] = [];

  set(steps: readonly MicroOperation[] | null, atoms: Atoms): void {
    const { cells } = this;
    this.count = steps?.length ?? 0;
    this.areRecorded = steps !== null;
    cells.length = 0;
    for (const [action, key, value, version = null] of steps ?? []) {
      const isList = action === "r" && Array.isArray(value);
      const values = isList ? (value as readonly JsonValue[]) : [value];
      cells.push(
        actions[isList ? "readList" : action],
        atoms.of(key),
        atoms.of(version),
        cells.length + 4 + values.length,
      );
      for (const one of values) cells.push(atoms.of(one));
    }
  }

  /**
   * Whether these steps include the `fewer` ones in their order. Those may leave a value, or the key
   * of a read, open. A version that only they have is copied.
   */
  include({ count, cells: fewer }: Steps): boolean {
    const { cells } = this;
    let found = 0;
    for (let step = 0, at = 0, from = 0; step < this.count && found < count; step++, at = cells[at + 3] ?? 0) {
      if (!isSameStep(cells, at, fewer, from)) continue;
      if (cells[at + 2] === nullAtom && !isRead(cells[at])) cells[at + 2] = fewer[from + 2] ?? nullAtom;
      from = fewer[from + 3] ?? 0;
      found++;
    }
    return found === count;
  }

  countWrites(): number {
    const { cells } = this;
    let writes = 0;
    for (let step = 0, at = 0; step < this.count; step++, at = cells[at + 3] ?? 0)
      if (cells[at] === actions.w || cells[at] === actions.append) writes++;
    return writes;
  }

  /** Whether a write has the value nil, which may stand for one that the client chose later. */
  hasOpenValue(): boolean {
    const { cells } = this;
    for (let step = 0, at = 0; step < this.count; step++, at = cells[at + 3] ?? 0)
      if ((cells[at] === actions.w || cells[at] === actions.append) && cells[at + 4] === nullAtom) return true;
    return false;
  }

  /** A write tells the model before its value is read: a register may hold a list too. */
  tellModel(builder: TransactionHistoryBuilder): void {
    for (let step = 0, at = 0; step < this.count; step++, at = this.cells[at + 3] ?? 0) {
      if (this.cells[at] === actions.w) builder.expect("rw-register");
      else if (this.cells[at] === actions.append) builder.expect("list-append");
    }
  }

  /** `rank` is the version of each write that has none of its own. */
  addTo(builder: TransactionHistoryBuilder, rank?: Version): void {
    const { cells } = this;
    for (let step = 0, at = 0; step < this.count; step++, at = cells[at + 3] ?? 0) {
      const action = cells[at];
      const key = cells[at + 1] ?? nullAtom;
      const version = cells[at + 2] ?? nullAtom;
      if (action === actions.readList) builder.readList(key, cells, at + 4, cells[at + 3] ?? 0);
      else if (action === actions.r) builder.read(key, cells[at + 4] ?? nullAtom);
      else builder.write(action === actions.w ? "rw-register" : "list-append", key, cells[at + 4] ?? nullAtom);
      if (version !== nullAtom) builder.setVersion(builder.atoms.valueAt(version) as Version);
      else if (rank !== undefined && action === actions.w) builder.setVersion(rank);
    }
  }
}

const isRead = (action: Atom | undefined): boolean => action === actions.r || action === actions.readList;
const fits = (atom: Atom | undefined, open: Atom | undefined): boolean => atom === open || open === nullAtom;

function isSameStep(cells: readonly Atom[], at: number, other: readonly Atom[], from: number): boolean {
  if (isRead(other[from])) return isRead(cells[at]) && fits(cells[at + 1], other[from + 1]);
  if (cells[at] !== other[from] || cells[at + 1] !== other[from + 1]) return false;
  return fits(cells[at + 4], other[from + 4]) && (cells[at + 2] === nullAtom || fits(cells[at + 2], other[from + 2]));
}
