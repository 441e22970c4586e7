// The operations of all keys as one table of numbers, for the models that span keys. Every get, put, cas and delete
// comes down to three facts: the value that it saw, a value that it did not see, and the value that it wrote.
//
//   operation                       saw    excluded   wrote
//   get → 1                         1
//   put 2                                             2
//   cas 1→2, or put 2 → {previous}  1                 2
//   cas 1→2 → mismatch                     1
//   delete → ok                            null       null
//
// A "row" is the position of an operation in order of call. Each field is a typed array (a "column"), so a packed
// history of a million operations needs no objects.
import { Atoms, Numbering } from "../../transactions/history/interning.js";
import { History, itemAt, sessionOf } from "../../../history/index.js";
import type { JsonValue, Operation, ReadonlyList } from "../../../history/index.js";
import { expectedIn, newIn, observedIn, previousIn, statusIn } from "../../../checker/index.js";

/** The entry of `saw`, `excluded` or `wrote` for an operation without that fact. */
export const noValue = -1;

/** The fields of the operations by row, as a packed history gives them. */
type Fields = Pick<
  History,
  "keys" | "keyNumber" | "function" | "outcome" | "input" | "output" | "session" | "callNs" | "completedNs"
>;

/**
 * Keys and values are numbered from 0. Equal values of different keys have different numbers, and the initial value of
 * a key has the number of that key. A failed operation and an indeterminate read have no facts. The facts of an
 * indeterminate write say what it saw and wrote if it happened. An answer that contradicts itself excludes what it saw.
 */
export class OperationColumns {
  readonly count: number;
  readonly keys: readonly JsonValue[];
  readonly key: Int32Array;
  readonly session: Float64Array;
  readonly callNs: Float64Array;
  /** Infinity for an indeterminate operation. */
  readonly returnNs: Float64Array;
  readonly saw: Int32Array;
  readonly excluded: Int32Array;
  readonly wrote: Int32Array;
  readonly #atoms = new Atoms();
  readonly #values = new Numbering();

  /** The operations must be in order of call, and the model of a register or `kv` must have validated them. */
  constructor(
    readonly operations: ReadonlyList<Operation>,
    readonly initial: JsonValue,
  ) {
    const fields = operations instanceof History ? operations : fieldsOf(operations);
    const count = operations.length;
    this.count = count;
    this.keys = fields.keys;
    this.key = new Int32Array(count);
    this.session = new Float64Array(count);
    this.callNs = new Float64Array(count);
    this.returnNs = new Float64Array(count);
    this.saw = new Int32Array(count).fill(noValue);
    this.excluded = new Int32Array(count).fill(noValue);
    this.wrote = new Int32Array(count).fill(noValue);

    for (let key = 0; key < this.keys.length; key++) this.#values.of(key, this.#atoms.of(initial));
    for (let row = 0; row < count; row++) {
      const outcome = fields.outcome(row);
      this.key[row] = fields.keyNumber(row);
      this.session[row] = fields.session(row);
      this.callNs[row] = fields.callNs(row);
      this.returnNs[row] = outcome === "info" ? Infinity : fields.completedNs(row);
      if (outcome === "ok") this.#addAnswered(row, fields.function(row), fields.input(row), fields.output(row));
      else if (outcome === "info") this.#addIndeterminate(row, fields.function(row), fields.input(row));
    }
  }

  get valueCount(): number {
    return this.#values.count;
  }

  valueAt(value: number): JsonValue {
    return this.#atoms.valueAt(this.#values.atom[value] ?? 0);
  }

  /** Whether the operation was answered, and so has a place in every order. */
  isAcknowledged(row: number): boolean {
    const hasFacts = this.wrote[row] !== noValue || this.saw[row] !== noValue || this.excluded[row] !== noValue;
    return hasFacts && this.returnNs[row] !== Infinity;
  }

  /** The row of the operation with this `Operation.index`. The search starts at the end, where final reads are. */
  rowOf(index: number): number {
    if (this.operations.at(index)?.index === index) return index;

    let row = this.count - 1;
    while (itemAt(this.operations, row).index !== index) row -= 1;
    return row;
  }

  #addAnswered(row: number, name: string, input: JsonValue, output: JsonValue): void {
    if (name === "get") return this.#addSeen(row, output);

    const status = name === "put" ? undefined : statusIn(output);
    if (status === "not-found") this.#addSeen(row, null);
    else if (name !== "cas") {
      this.wrote[row] = this.#numberOf(row, input);
      if (status === "ok") this.excluded[row] = this.#numberOf(row, null);
    } else if (status === "ok") {
      this.#addSeen(row, expectedIn(input) ?? null);
      this.wrote[row] = this.#numberOf(row, newIn(input) ?? null);
    } else this.excluded[row] = this.#numberOf(row, expectedIn(input) ?? null);

    const reported = name === "cas" ? observedIn(output) : previousIn(output);
    if (reported !== undefined) this.#addSeen(row, reported);
  }

  #addIndeterminate(row: number, name: string, input: JsonValue): void {
    if (name === "get") return;

    if (name === "cas") this.#addSeen(row, expectedIn(input) ?? null);
    this.wrote[row] = this.#numberOf(row, name === "cas" ? (newIn(input) ?? null) : input);
  }

  #addSeen(row: number, value: JsonValue): void {
    const seen = this.#numberOf(row, value);
    const earlier = this.saw[row] ?? noValue;
    if (earlier === noValue) this.saw[row] = seen;
    else if (earlier !== seen) this.excluded[row] = earlier;
  }

  #numberOf(row: number, value: JsonValue): number {
    return this.#values.of(this.key[row] ?? 0, this.#atoms.of(value));
  }
}

function fieldsOf(operations: ReadonlyList<Operation>): Fields {
  const atoms = new Atoms();
  const numbering = new Numbering();
  const keyNumbers = Int32Array.from(operations, ({ key }) => numbering.of(0, atoms.of(key)));
  const at = (row: number): Operation => itemAt(operations, row);

  return {
    keys: Array.from(numbering.atom.subarray(0, numbering.count), (atom) => atoms.valueAt(atom)),
    keyNumber: (row) => keyNumbers[row] ?? 0,
    function: (row) => at(row).function,
    outcome: (row) => at(row).outcome,
    input: (row) => at(row).input,
    output: (row) => at(row).output,
    session: (row) => sessionOf(at(row)),
    callNs: (row) => at(row).callNs,
    completedNs: (row) => at(row).returnNs ?? Infinity,
  };
}
