// Collects the transactions of the formats of dbcop, Cobra, Plume and AWDIT. These have sessions (clients) that read
// and write registers, but no clock. Their steps may come in any order, so they are kept here until the file has been
// read, and only then go to the `TransactionHistoryBuilder`.
import { integerOf, withMoreCapacity, type JsonValue, type Outcome } from "../../../history/index.js";
import { TransactionHistoryBuilder } from "../../transactions/history/builder.js";
import type { Atom, Atoms } from "../../transactions/history/interning.js";
import { Places } from "./places.js";
import type { TransactionsRead } from "../../transactions/history/document.js";

/** `place` is the line or the byte at which a transaction begins. */
type DescribePlace = (place: number, session: number) => string;

export class Sessions {
  /** Turns keys and values into atoms, the integers that `add` takes; see transactions/interning.ts. */
  readonly atoms: Atoms;
  /** The atom of what each register holds at first. */
  readonly initial: Atom;
  /** By transaction: its outcome. A reader may change it until `finish`. */
  readonly outcomes: Outcome[] = [];
  readonly warnings: string[] = [];
  /** Describes the place of a transaction. */
  describePlace: DescribePlace = (line) => `line ${line}`;
  readonly #builder: TransactionHistoryBuilder;
  readonly #places = new Places();
  /** Three numbers for each transaction: its session, and the indices in `#cells` of its first and last step, or 0. */
  #rows = new Int32Array(3 * 256);
  /**
   * Four numbers for each step: 1 if it writes, its key, its value, and the index of its transaction's next step, or 0.
   */
  #cells = new Int32Array(1024);
  /** The used length of `#cells`. The first four stay empty, so that the index 0 can mean "none". */
  #size = 4;

  constructor(initial: JsonValue) {
    this.#builder = new TransactionHistoryBuilder({ model: "rw-register", initial });
    this.atoms = this.#builder.atoms;
    this.initial = this.atoms.of(initial);
  }

  /** Begins the session's next transaction at a line or a byte, and returns its number. */
  begin(session: number, outcome: Outcome, place: number): number {
    const transaction = this.outcomes.push(outcome) - 1;
    if (3 * transaction === this.#rows.length) this.#rows = withMoreCapacity(this.#rows);
    this.#rows[3 * transaction] = session;
    this.#places.set(transaction, place, session);
    return transaction;
  }

  sessionOf(transaction: number): number {
    return this.#rows[3 * transaction] ?? 0;
  }

  /** Adds a step to a transaction. The steps of different transactions may alternate. */
  add(transaction: number, isWrite: boolean, key: Atom, value: Atom): void {
    const step = this.#size;
    if (step === this.#cells.length) this.#cells = withMoreCapacity(this.#cells);
    const last = this.#rows[3 * transaction + 2] ?? 0;
    if (last === 0) this.#rows[3 * transaction + 1] = step;
    else this.#cells[last + 3] = step;
    this.#rows[3 * transaction + 2] = step;

    this.#cells[step] = isWrite ? 1 : 0;
    this.#cells[step + 1] = key;
    this.#cells[step + 2] = value;
    this.#size += 4;
  }

  /** The atom of an integer of any size. */
  integer(value: bigint): Atom {
    return this.atoms.of(integerOf(String(value)));
  }

  /** Builds the history. Transactions at the start of a session that only write the initial value are left out. */
  finish(): TransactionsRead {
    // The sessions that have had a transaction other than such a set-up of the initial value.
    const begun = new Set<number>();
    let setUps = 0;
    for (let transaction = 0; transaction < this.outcomes.length; transaction++) {
      const session = this.sessionOf(transaction);
      if (!begun.has(session) && this.#isSetUp(transaction)) setUps++;
      else {
        begun.add(session);
        this.#build(transaction, session);
      }
    }

    const why = `first ${setUps === 1 ? "transaction" : "transactions"} with only writes of the initial value`;
    return {
      history: this.#builder.finish("none", placeNames(this.#places, this.describePlace)),
      leftOut: setUps === 0 ? [] : [{ count: setUps, why, line: null }],
      warnings: this.warnings,
      ambiguities: [],
    };
  }

  #build(transaction: number, session: number): void {
    const builder = this.#builder;
    const cells = this.#cells;
    // The formats have no clock, so each transaction gets two made-up times that only keep the order of its session.
    const number = builder.call(session, 2 * transaction + 1);
    builder.complete(number, this.outcomes[transaction] ?? "info", 2 * transaction + 2);
    // If transactions were left out, this one has a smaller number in the history than here.
    if (number < transaction) this.#places.set(number, ...this.#places.at(transaction));
    for (let step = this.#rows[3 * transaction + 1] ?? 0; step > 0; step = cells[step + 3] ?? 0) {
      if (cells[step] === 1) builder.write("rw-register", cells[step + 1] ?? 0, cells[step + 2] ?? 0);
      else builder.read(cells[step + 1] ?? 0, cells[step + 2] ?? 0);
    }
  }

  /** Whether a transaction only writes the initial value. Some tools record the initial state in that way. */
  #isSetUp(transaction: number): boolean {
    const first = this.#rows[3 * transaction + 1] ?? 0;
    for (let step = first; step > 0; step = this.#cells[step + 3] ?? 0)
      if (this.#cells[step] === 0 || this.#cells[step + 2] !== this.initial) return false;
    return first > 0;
  }
}

/**
 * Returns the function that says where a transaction stands in its file. It is made outside of `Sessions`, because a
 * closure in there would keep all tables of that class in memory.
 */
function placeNames(places: Places, describe: DescribePlace): (transaction: number) => string {
  return (transaction) => describe(...places.at(transaction));
}
