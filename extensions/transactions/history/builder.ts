// Collects transactions into the columns of a TransactionHistory (see transaction-history.ts).
//
//   const builder = new TransactionHistoryBuilder();
//   const transaction = builder.call(process, callNs);
//   builder.complete(transaction, "ok", returnNs);
//   builder.step(["append", "x", 1]);
//   builder.step(["r", "x", [1]]);
//   const history = builder.finish("nanoseconds");
//
// Some methods take keys and values as atoms, the integers that `builder.atoms` gives them; see interning.ts.
import {
  asWritten,
  guardTime,
  MalformedHistory,
  withMoreCapacity,
  type JsonValue,
  type MicroOperation,
  type Outcome,
  type TransactionModel,
  type Version,
} from "../../../history/index.js";
import { Atoms, nullAtom, Numbering, type Atom } from "./interning.js";
import { outcomeCodes, type TransactionHistory } from "./transaction-history.js";
import { Versions } from "./versions.js";

export interface BuildOptions {
  /** Whether the keys are lists or registers. By default, the builder infers that from the steps. */
  readonly model?: TransactionModel | undefined;
  /** What every register holds at first. Default: null. Lists are empty at first. */
  readonly initial?: JsonValue | undefined;
}

type StepColumns = Pick<TransactionHistory, "firstStep" | "isWrite" | "key" | "firstValue" | "values">;

/**
 * Begin the transactions with `call`, in the order of their calls. End each one once with `complete`, in any order, and
 * add its steps right after that. The methods throw MalformedHistory without a line and a column, which the caller
 * adds.
 */
export class TransactionHistoryBuilder {
  readonly atoms = new Atoms();
  #model: TransactionModel | null;
  /**
   * If the builder has inferred from a read that the keys are registers: the value of that read, for an error message.
   */
  #decidingRead: Atom | null = null;
  readonly #initial: Atom;
  /** Gives each key its number, and (in `#distinctValues`) each value of a key. */
  readonly #keys = new Numbering();
  readonly #distinctValues = new Numbering();
  readonly #versions = new Versions();

  // Most fields from here on grow into the columns of the same names in `TransactionHistory`.
  #count = 0;
  #process = new Float64Array(8);
  #outcome = new Uint8Array(8);
  #callNs = new Float64Array(8);
  #returnNs = new Float64Array(8);
  /** By transaction: its position among the completions. Steps are stored in that order. */
  #completion = new Int32Array(8);
  /** The number of completions so far. */
  #completed = 0;
  #firstStep = new Int32Array(8);
  /** Whether the latest completion is `ok`. The reads of a failed or indeterminate transaction are dropped. */
  #keepsReads = true;

  #stepCount = 0;
  #isWrite = new Uint8Array(16);
  #key = new Int32Array(16);
  #firstValue = new Int32Array(16);
  /** The used length of `#values`. A value counts each time that a step has it. */
  #valueCount = 0;
  /** The number of the last step's value, or -1 if that step was dropped or has none. */
  #lastValue = -1;
  #values = new Int32Array(16);

  constructor({ model, initial = null }: BuildOptions = {}) {
    this.#model = model ?? null;
    this.#initial = this.atoms.of(initial);
  }

  /** Begins a transaction, and returns its number. */
  call(process: number, callNs: number): number {
    if (this.#count % 4096 === 0) guardTime();
    if (this.#count + 1 === this.#process.length) {
      this.#process = withMoreCapacity(this.#process);
      this.#outcome = withMoreCapacity(this.#outcome);
      this.#callNs = withMoreCapacity(this.#callNs);
      this.#returnNs = withMoreCapacity(this.#returnNs);
      this.#completion = withMoreCapacity(this.#completion);
      this.#firstStep = withMoreCapacity(this.#firstStep);
    }
    this.#process[this.#count] = process;
    this.#callNs[this.#count] = callNs;
    return this.#count++;
  }

  /** Ends a transaction. The steps that are added next belong to it. */
  complete(transaction: number, outcome: Outcome, returnNs: number): void {
    this.#keepsReads = outcome === "ok";
    if (outcome === "ok") this.#outcome[transaction] = outcomeCodes.ok;
    else this.#outcome[transaction] = outcome === "fail" ? outcomeCodes.fail : outcomeCodes.info;
    this.#returnNs[transaction] = outcome === "info" ? Infinity : returnNs;
    this.#completion[transaction] = this.#completed;
    this.#firstStep[this.#completed++] = this.#stepCount;
  }

  /** Adds a step to the latest completion. Readers of large files use the methods below instead, which take atoms. */
  step([action, name, value, version]: MicroOperation): void {
    const { atoms } = this;
    const key = atoms.of(name);
    if (action !== "r") this.write(action === "w" ? "rw-register" : "list-append", key, atoms.of(value));
    else if (Array.isArray(value)) {
      const elements = value.map((element: JsonValue) => atoms.of(element));
      this.readList(key, elements, 0, elements.length);
    } else this.read(key, atoms.of(value));
    if (version !== undefined) this.setVersion(version);
  }

  /** An append if `model` is "list-append", and else a write of a register. */
  write(model: TransactionModel, key: Atom, value: Atom): void {
    this.expect(model);
    this.#addValue(this.#addStep(1, key), value);
  }

  /** A read of a register, or a read of null from a list. */
  read(key: Atom, value: Atom): void {
    this.#lastValue = -1;
    if (!this.#keepsReads) return;
    if (value !== nullAtom) {
      if (this.#model === "list-append") throw this.#notAList("this read", value);
      if (this.#model === null) this.#decidingRead = value;
      this.#model = "rw-register";
    }
    // A read of null fits both models. If the model is still open, an initial value of `[]` settles it as lists.
    else if (this.#model === null && this.#initial === this.atoms.of([])) this.#model = "list-append";

    const keyNumber = this.#addStep(0, key);
    if (value !== this.#initial && this.#model !== "list-append") this.#addValue(keyNumber, value);
  }

  /** A read that returns the list of the `elements` from `from` to before `to`. A register may hold a list too. */
  readList(key: Atom, elements: readonly Atom[], from: number, to: number): void {
    this.#lastValue = -1;
    if (!this.#keepsReads) return;
    if (this.#model === "rw-register") return this.read(key, this.atoms.ofList(elements.slice(from, to)));
    this.#model = "list-append";
    const keyNumber = this.#addStep(0, key);
    for (let index = from; index < to; index++) this.#addValue(keyNumber, elements[index] ?? 0);
  }

  /** Gives a version to the value of the last step, if that step was kept and has a value. */
  setVersion(version: Version): void {
    const value = this.#lastValue;
    if (value < 0) return;
    this.expect("rw-register");
    this.#versions.set(value, version);
  }

  /** Settles whether the keys are lists or registers. Throws if earlier steps say otherwise. */
  expect(model: TransactionModel): void {
    if (this.#model === model) return;
    if (this.#decidingRead !== null) throw this.#notAList("an earlier read", this.#decidingRead);
    if (this.#model !== null)
      throw new MalformedHistory(`expected steps of ${this.#model} only, found one of ${model}`);
    this.#model = model;
  }

  finish(time: TransactionHistory["time"], placeOf: TransactionHistory["placeOf"] = null): TransactionHistory {
    const count = this.#count;
    if (this.#completed !== count)
      throw new Error(`expected a completion for each of the ${count} transactions, but found ${this.#completed}`);
    const model = this.#model ?? "rw-register";
    if (model === "list-append" && this.#initial !== nullAtom && this.#initial !== this.atoms.of([]))
      throw new MalformedHistory(
        "lists are empty at first: an initial value applies only to registers, so leave it out",
      );

    const valueCount = this.#distinctValues.count;
    return {
      model,
      count,
      time,
      placeOf,
      process: this.#process.subarray(0, count),
      outcome: this.#outcome.subarray(0, count),
      callNs: this.#callNs.subarray(0, count),
      returnNs: this.#returnNs.subarray(0, count),
      ...this.#stepsInCallOrder(),
      keyCount: this.#keys.count,
      valueCount,
      ...this.#versions.finish(valueCount),
      initial: this.atoms.valueAt(this.#initial),
      keyAt: lookUp(this.atoms, this.#keys.atom),
      valueAt: lookUp(this.atoms, this.#distinctValues.atom),
    };
  }

  #notAList(read: string, value: Atom): MalformedHistory {
    const found = asWritten(this.atoms.valueAt(value)).slice(0, 60);
    return new MalformedHistory(
      `${read} returns ${found}, but list-append needs the elements in their order: record a list like [1 2]`,
    );
  }

  /** Adds a step without values, and returns its key's number. */
  #addStep(isWrite: 0 | 1, key: Atom): number {
    const step = this.#stepCount++;
    if (step + 1 === this.#key.length) {
      this.#isWrite = withMoreCapacity(this.#isWrite);
      this.#key = withMoreCapacity(this.#key);
      this.#firstValue = withMoreCapacity(this.#firstValue);
    }
    this.#isWrite[step] = isWrite;
    this.#firstValue[step] = this.#valueCount;
    const keyNumber = this.#keys.of(0, key);
    this.#key[step] = keyNumber;
    return keyNumber;
  }

  #addValue(key: number, value: Atom): void {
    if (this.#valueCount === this.#values.length) this.#values = withMoreCapacity(this.#values);
    this.#lastValue = this.#distinctValues.of(key, value);
    this.#values[this.#valueCount++] = this.#lastValue;
  }

  #stepsInCallOrder(): StepColumns {
    this.#firstStep[this.#count] = this.#stepCount;
    this.#firstValue[this.#stepCount] = this.#valueCount;
    const stored = {
      firstStep: this.#firstStep.subarray(0, this.#count + 1),
      isWrite: this.#isWrite.subarray(0, this.#stepCount),
      key: this.#key.subarray(0, this.#stepCount),
      firstValue: this.#firstValue.subarray(0, this.#stepCount + 1),
      values: this.#values.subarray(0, this.#valueCount),
    };
    const order = this.#completion.subarray(0, this.#count);
    return order.every((position, transaction) => position === transaction) ? stored : reordered(stored, order);
  }
}

/**
 * Returns a function that gives the key or the value that has a number. `column` has the atom of each number. The
 * function is made outside of the builder, because a closure in there would keep all the builder's tables in memory.
 */
function lookUp(atoms: Atoms, column: Int32Array): (number: number) => JsonValue {
  return (number) => atoms.valueAt(column[number] ?? nullAtom);
}

/** Sorts the steps by transaction. `order` has, for each transaction, its position in `stored`. */
function reordered(stored: StepColumns, order: Int32Array): StepColumns {
  const firstStep = new Int32Array(stored.firstStep.length);
  const isWrite = new Uint8Array(stored.isWrite.length);
  const key = new Int32Array(stored.key.length);
  const firstValue = new Int32Array(stored.firstValue.length);
  const values = new Int32Array(stored.values.length);
  let stepCount = 0;
  let valueCount = 0;

  for (let transaction = 0; transaction < order.length; transaction++) {
    const position = order[transaction] ?? 0;
    for (let step = stored.firstStep[position] ?? 0; step < (stored.firstStep[position + 1] ?? 0); step++) {
      isWrite[stepCount] = stored.isWrite[step] ?? 0;
      key[stepCount] = stored.key[step] ?? 0;
      for (let index = stored.firstValue[step] ?? 0, end = stored.firstValue[step + 1] ?? 0; index < end; index++)
        values[valueCount++] = stored.values[index] ?? 0;
      firstValue[++stepCount] = valueCount;
    }
    firstStep[transaction + 1] = stepCount;
  }
  return { firstStep, isWrite, key, firstValue, values };
}
