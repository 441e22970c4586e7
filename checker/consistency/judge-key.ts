// Judges one key by a model below linearizability (the "promise"), and describes what breaks it. The steps are:
//
// 1. Each read by itself must return a value that a write can have left (reads.ts).
// 2. One order of the writes must satisfy the model (write-order.ts).
// 3. If the key has a cas or a repeated value, step 2 sees only a part of the answers, and a search judges the rest
//    (judge-weaker.ts).
// 4. The final reads must agree, and their value must be able to stand last in that order (final-reads.ts).
import { toArray, type Operation } from "../../history/index.js";
import { checkFailedButSeen } from "../checkers/failed-but-seen.js";
import type { Budget } from "../common/budget.js";
import type { WeakerModel } from "../common/consistency.js";
import type { KeySequence } from "../common/keys.js";
import type { AnyModel } from "../common/model.js";
import { show } from "../common/values.js";
import { resultOf, violationAt, type CheckerResult, type UnknownReason } from "../common/verdict.js";
import type { SequentialFinding, WeakerModels } from "../common/verdict.js";
import { decide } from "../decide.js";
import { legendOf, wrongAnswer } from "../explain/describe-violation.js";
import type { FinalReadFinder, WeakerInput } from "./final-reads.js";
import { judgeWeaker, modelOf } from "./judge-weaker.js";
import { wrongRead, type Rows } from "./reads.js";
import { initialWrite } from "./sessions.js";
import { orderWrites, uncertain } from "./write-order.js";

/** What the keys of one check share. */
interface Check extends Pick<WeakerInput, "initial" | "clock"> {
  readonly model: AnyModel;
  readonly isPrefix: boolean;
  readonly budget: Budget;
  readonly finalReads: FinalReadFinder;
}

export const checkerName = "consistency";
export const unknownFor = (code: UnknownReason["code"], message: string): CheckerResult =>
  resultOf(checkerName, [], undefined, [{ code, message }]);

/** A longer key gets no search for an order that explains its cas operations and its repeated values. */
const maxSearched = 100_000;
const searchAdvice = `use only get and put, and write each value once; a search takes at most ${maxSearched} operations of a key`;
const finalReadAdvice =
  "end the test with a read through each node; in history.edn, mark these reads with :final? true";
const lossNotTested =
  "On a key with a cas or a repeated value, the search leaves out that the final reads come last, so a lost write may have been missed.";
const holding: SequentialFinding = { holds: true, witness: [] };
const undecided: SequentialFinding = { holds: "unknown", witness: [] };
/**
 * A session guarantee alone leaves the order of the writes so free that it explains reads which plainly go back.
 * So without a final read, a guarantee is valid only if it also holds together with its companion in this table.
 */
const judgedWith: Partial<Record<WeakerModel, WeakerModel>> = {
  "read-your-writes": "writes-follow-reads",
  "monotonic-reads": "monotonic-writes",
  "monotonic-writes": "monotonic-reads",
  "writes-follow-reads": "monotonic-reads",
};

export class KeyJudge {
  /** The cached result of the search. True if the key is linearizable, and false if it is too long for a search. */
  #searched: WeakerModels | boolean | undefined;

  constructor(
    private readonly check: Check,
    private readonly key: KeySequence,
    private readonly rows: Rows,
  ) {}

  /** Returns the key's result, or null if its operations could not have broken the model. Throws BudgetExhausted. */
  judge(promise: WeakerModel): CheckerResult | null {
    const rows = this.rows;
    const { budget, isPrefix } = this.check;
    if (promise === "regular" && rows.hasCas) return this.#unknown("not-applicable", "a regular register has no cas");

    const wrong = this.#wrongRead(promise);
    if (wrong !== null) return wrong;

    const orderingModels = promise === "regular" || promise === "eventual" ? [] : [promise];
    const { finals, endings, isOverdue } = this.#finalReads(promise);
    const fits = (ending: (typeof endings)[0]) =>
      budget.leftMs > 0 && orderWrites(rows, orderingModels, ending).cycle.length === 0;
    const final = (endings.length > 1 ? endings.find(fits) : undefined) ?? endings[0];
    budget.poll();
    const { cycle, pairs } = orderWrites(rows, orderingModels, final);
    const cycleWithoutFinal = cycle.length > 0 && final !== undefined ? orderWrites(rows, orderingModels).cycle : cycle;
    const noOrder = `No order of the writes satisfies ${promise}`;
    if (cycleWithoutFinal.length > 0)
      return this.#violated("stale read", promise, noOrder, this.#withSources(cycleWithoutFinal));

    const needsNoSearch = rows.isExact || orderingModels.length === 0 || isPrefix;
    const { holds, witness } = needsNoSearch ? holding : this.#search(promise);
    if (holds === false) {
      const core = toArray(this.key.operations).filter(({ index }) => witness.includes(index));
      return this.#violated("wrong answer", promise, noOrder, core);
    }

    if (finals.length > 1 || cycle.length > 0) {
      // If the last write to begin has survived, then an earlier read was wrong.
      const name = (final?.write ?? 0) >= (final?.acknowledged.at(-1) ?? 0) ? "stale read" : "lost write";
      const why = `No order of the writes that ends with the final value satisfies ${promise}`;
      const late =
        finals.length > 1
          ? this.#violated("replica divergence", promise, "The final reads differ", finals)
          : this.#violated(name, promise, why, this.#withSources(cycle));
      if (isOverdue) return { ...late, isBoundByTime: true };
      return this.#unknown("not-settled", `${late.violations[0]?.message} The replicas may need more time`);
    }
    if (holds !== true)
      return this.#unknown("budget", `the search for an order did not decide ${promise}`, searchAdvice);

    const companion = final === undefined ? judgedWith[promise] : undefined;
    if (companion !== undefined && orderWrites(rows, [promise, companion]).cycle.length > 0)
      return this.#unknown(
        "nothing-to-judge",
        `${promise} or ${companion} fails, and no final read tells which`,
        finalReadAdvice,
      );

    const isTested =
      promise === "eventual" ? finals.length > 0 : pairs > 0 || ["sequential", "regular"].includes(promise);
    const mayMissLoss = final !== undefined && orderingModels.length > 0 && !rows.isExact && this.#searched !== true;
    return isTested ? { ...resultOf(checkerName, []), ...(mayMissLoss && { warnings: [lossNotTested] }) } : null;
  }

  #wrongRead(promise: WeakerModel): CheckerResult | null {
    const wrong = wrongRead(this.rows, promise);
    const [read, replacer] = this.#operationsAt(wrong);
    if (read === undefined) return null;

    const { output: value, index } = read;
    const kind = [checkerName, promise] as const;
    const core = [...this.#withSources(wrong.slice(0, 1)).slice(0, -1), replacer ?? [], read].flat();
    const violation =
      replacer === undefined
        ? (checkFailedButSeen([this.key], this.check.initial).violations[0] ??
          wrongAnswer("value from nowhere", kind, core, [{ says: "from nowhere", value, seenBy: index }]))
        : wrongAnswer("stale read", kind, core, [{ says: "replaced", value, by: replacer.index, before: index }]);
    return resultOf(checkerName, [{ culprit: index, ...violation, checker: checkerName }]);
  }

  /** Finds the final reads. `endings` has one entry for each write that the first may have returned, latest first. */
  #finalReads(promise: WeakerModel) {
    const { source, value, position, return: endNs, isWrite, processOf } = this.rows;
    const { operations } = this.key;
    const acknowledged = source.filter((write, row) => write === row && endNs[row] !== Infinity);
    const writtenNs = acknowledged.reduce((last, row) => Math.max(last, endNs[row] ?? 0), -Infinity);
    const found = this.check.finalReads(this.check.isPrefix ? [] : operations, writtenNs, promise === "eventual");

    const [first] = found.finals;
    const read = first && position.findLastIndex((index) => operations.at(index)?.index === first.index);
    if (read === undefined) return { ...found, endings: [] };

    let writes = [source[read] ?? initialWrite];
    if (writes[0] === uncertain) {
      // If an earlier write of a process can stand last, then so can its last write of that value.
      const all = source.filter((_, row) => isWrite(row) && value[row] === value[read]);
      writes = [...new Map([...all].map((row) => [processOf(row), row])).values()].sort((one, other) => other - one);
    }
    return { ...found, endings: writes.map((write) => ({ read, write, acknowledged })) };
  }

  /** Whether the model also holds with the answers that the rows leave out. */
  #search(promise: WeakerModel): SequentialFinding {
    const { model, initial, budget } = this.check;
    const all = toArray(this.key.operations);
    const limits = { timeMs: budget.leftMs / 2, configurations: 1e6 };
    this.#searched ??=
      decide(all, model, { initial, budget: limits }).valid === true ||
      (all.length <= maxSearched && judgeWeaker(model, all, initial, limits.timeMs));
    const found = this.#searched;

    if (typeof found === "boolean") return found ? holding : undecided;
    if (promise === "sequential" || found.sequential.holds === true) return found.sequential;
    return found.guarantees.find(({ guarantee, given }) => modelOf(guarantee) === promise && !given[0]) ?? undecided;
  }

  #operationsAt(rows: readonly number[]): readonly Operation[] {
    return rows.flatMap((row) => (row < 0 ? [] : (this.key.operations.at(this.rows.position[row] ?? 0) ?? [])));
  }

  /** The operations of these rows, each after the write whose value it saw. */
  #withSources(rows: readonly number[]): readonly Operation[] {
    return this.#operationsAt([...new Set(rows.flatMap((row) => [this.rows.source[row] ?? uncertain, row]))]);
  }

  #violated(name: string, promise: WeakerModel, why: string, operations: readonly Operation[]): CheckerResult {
    const core = operations.toSorted((one, other) => one.callNs - other.callNs);
    const lines = legendOf(new Set(core.slice(-8).map(({ index }) => index)), core, this.check.clock);
    const message = `${why}${lines.length === 0 ? "" : ": "}${lines.map(({ text }) => text).join("; ")}.`;
    return resultOf(checkerName, [{ ...violationAt(name, [checkerName, promise], core, message), key: this.key.key }]);
  }

  #unknown(code: UnknownReason["code"], why: string, advice?: string): CheckerResult {
    const message = `key ${show(this.key.key)}: ${why}`;
    return resultOf(checkerName, [], undefined, [{ code, message, ...(advice && { advice }) }]);
  }
}
