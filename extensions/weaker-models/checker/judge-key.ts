// Judges one key by a model below linearizability (the "promise"), and describes what breaks it. The steps are:
//
// 1. Each read by itself must return a value that a write can have left (reads.ts).
// 2. One order of the writes must satisfy the model (write-order.ts).
// 3. The final reads must agree, and their value must be able to stand last in that order (final-reads.ts).
//
// Except under `regular` and `eventual`, these steps can only show a violation. across-keys.ts or session-judge.ts then
// judges every answer.
//
// A "row" is the index of an operation in the table of reads.ts.
import type { Operation } from "../../../history/index.js";
import {
  checkFailedButSeen,
  isSessionModel,
  legendOf,
  reasonOfDoubt,
  resultOf,
  show,
  unansweredFinalReads,
  violationAt,
  wrongAnswer,
  type AnyModel,
  type Budget,
  type CheckerResult,
  type Doubt,
  type KeySequence,
  type UnknownReason,
  type WeakerInput,
  type WeakerModel,
} from "../../../checker/index.js";
import type { FinalReadFinder } from "./final-reads.js";
import { wrongRead, type Rows } from "./reads.js";
import { initialWrite } from "./sessions.js";
import { orderWrites, uncertain, type FinalRead } from "./write-order.js";

/** What the keys of one check share. */
export interface Check extends Pick<WeakerInput, "initial" | "clock"> {
  readonly model: AnyModel;
  /** Whether the history is only the beginning of a run that is still going on. */
  readonly isPrefix: boolean;
  readonly budget: Budget;
  readonly finalReads: FinalReadFinder;
}

/** A final read of a key whose final reads agree, and whose value can stand last among the writes of that key. */
export interface AgreedFinalRead {
  readonly read: Operation;
  /** Why the replicas may not have converged yet, or null. */
  readonly doubt: Doubt | null;
  /** False for a read that is only the last one of its key. */
  readonly isFinal: boolean;
}

export const checkerName = "consistency";

/** A result of this checker with the verdict "unknown". */
export const unknownFor = (code: UnknownReason["code"], message: string): CheckerResult =>
  resultOf(checkerName, [], undefined, [{ code, message }]);

export class KeyJudge {
  /** Set by `judge`, if the key has such a read. */
  finalRead: AgreedFinalRead | null = null;

  constructor(
    private readonly check: Check,
    private readonly key: KeySequence,
    private readonly rows: Rows,
  ) {}

  /** Whether the order of the writes (step 2) uses every answer. */
  get isExact(): boolean {
    return this.rows.isExact;
  }

  /** Returns the key's result, or null if its operations could not have broken the model. Throws BudgetExhausted. */
  judge(promise: WeakerModel): CheckerResult | null {
    const { rows } = this;
    if (promise === "regular" && rows.hasCas) return this.#unknown("not-applicable", "a regular register has no cas");

    // Step 1.
    const wrong = this.#wrongRead(promise);
    if (wrong !== null) return wrong;

    // Step 2. Only the sequential models need one order of the writes that all sessions share.
    const orderingModels = promise === "regular" || promise === "eventual" || isSessionModel(promise) ? [] : [promise];
    const { reads: finals, endings, areFinal, doubt, areUnanswered } = this.#finalReads(promise);
    const final = this.#chooseEnding(endings, orderingModels);
    this.check.budget.poll();
    const { cycle } = orderWrites(rows, orderingModels, final);

    // A cycle that exists only together with the final read may just mean that the replicas lag. Step 3 handles that.
    const cycleWithoutFinal = cycle.length > 0 && final !== undefined ? orderWrites(rows, orderingModels).cycle : cycle;
    const noOrder = `No order of the writes satisfies ${promise}`;
    if (cycleWithoutFinal.length > 0)
      return this.#violated("stale read", promise, noOrder, this.#withSources(cycleWithoutFinal));

    // Step 3.
    if (finals.length > 1 || cycle.length > 0) {
      if (doubt === null) return { ...this.#notConverged(promise, finals, final, cycle), isBoundByTime: true };

      const reads = areFinal ? "the final reads" : "the last reads";
      const finding = finals.length > 1 ? `${reads} differ` : `${reads} lack an acknowledged write`;
      const shown = this.#listed(finals.length > 1 ? finals : this.#withSources(cycle));
      return this.#unknownBecause(reasonOfDoubt(doubt, `${finding} (${shown})`));
    }
    if (areUnanswered) return this.#unknownBecause(unansweredFinalReads);

    // Step 2 has not compared the last read with a session model, so session-judge.ts needs it even if it is not final.
    const isNeeded = areFinal || isSessionModel(promise);
    this.finalRead = isNeeded && finals[0] !== undefined ? { read: finals[0], doubt, isFinal: areFinal } : null;

    // Only a read after the last write could have broken `eventual`.
    const isTested = promise !== "eventual" || finals.some(({ callNs }) => callNs > this.#lastWrite().returnNs);
    return isTested ? resultOf(checkerName, []) : null;
  }

  /** If the final value was written several times, prefers a write that can stand last. Otherwise takes the first. */
  #chooseEnding(endings: readonly FinalRead[], models: readonly WeakerModel[]): FinalRead | undefined {
    if (endings.length <= 1) return endings[0];

    const canStandLast = (ending: FinalRead): boolean =>
      this.check.budget.leftMs > 0 && orderWrites(this.rows, models, ending).cycle.length === 0;
    return endings.find(canStandLast) ?? endings[0];
  }

  /** The violation that the final reads differ, or that `cycle` keeps the final value from standing last. */
  #notConverged(
    promise: WeakerModel,
    finals: readonly Operation[],
    final: FinalRead | undefined,
    cycle: readonly number[],
  ): CheckerResult {
    if (finals.length > 1) return this.#violated("replica divergence", promise, "The final reads differ", finals);

    // If no acknowledged write began after the write of the final value, then nothing was lost, and an earlier read
    // must have been wrong.
    const hasNewestSurvived = (final?.write ?? 0) >= (final?.acknowledged.at(-1) ?? 0);
    const why = `No order of the writes that ends with the final value satisfies ${promise}`;
    return this.#violated(hasNewestSurvived ? "stale read" : "lost write", promise, why, this.#withSources(cycle));
  }

  /** Step 1: returns the violation of the first read that is wrong by itself, or null. */
  #wrongRead(promise: WeakerModel): CheckerResult | null {
    const wrong = wrongRead(this.rows, promise);
    const [read, replacer] = this.#operationsAt(wrong);
    if (read === undefined) return null;

    const { output: value, index } = read;
    const kind = [checkerName, promise] as const;
    // `#withSources` ends with the read itself, which is cut off here, because it must come last.
    const sourceOfRead = this.#withSources(wrong.slice(0, 1)).slice(0, -1);
    const core = replacer === undefined ? [...sourceOfRead, read] : [...sourceOfRead, replacer, read];
    const violation =
      replacer === undefined
        ? (checkFailedButSeen([this.key], this.check.initial).violations[0] ??
          wrongAnswer("value from nowhere", kind, core, [{ says: "from nowhere", value, seenBy: index }]))
        : wrongAnswer("stale read", kind, core, [{ says: "replaced", value, by: replacer.index, before: index }]);
    return resultOf(checkerName, [{ culprit: index, ...violation, checker: checkerName }]);
  }

  /**
   * Finds the final reads. `endings` lists the ways in which the order of writes may end: one for each write whose
   * value the first final read may have returned, with the latest write first. The other fields are `FinalGets`.
   */
  #finalReads(promise: WeakerModel) {
    const { source, value, position, return: endNs, isWrite, isIndeterminate, isEmptyDelete, sessionOf } = this.rows;
    const { operations } = this.key;
    const found = this.check.finalReads(
      this.check.isPrefix ? [] : operations,
      this.#lastWrite(),
      promise === "eventual",
    );

    const [first] = found.reads;
    const read = first && position.findLastIndex((index) => operations.at(index)?.index === first.index);
    if (first === undefined || read === undefined) return { ...found, endings: [] };

    // Under `regular` and `eventual`, a delete that found nothing may have left a tombstone. The other models judge its
    // answer as a read of null, so it neither explains a final value nor has to precede one.
    const mayLeaveTombstone = promise === "regular" || promise === "eventual";
    const countsAsWrite = (row: number): boolean => isWrite(row) && (mayLeaveTombstone || !isEmptyDelete(row));

    // A final read begins after all acknowledged writes. A read that is merely the last may overlap some of them.
    const acknowledged = source.filter((_, row) => countsAsWrite(row) && (endNs[row] ?? 0) < first.callNs);

    let writes = [source[read] ?? initialWrite];
    if (writes[0] === uncertain) {
      // The value was written several times. If an acknowledged write of a session can stand last, then so can the
      // session's last acknowledged write of that value. So one of these per session is enough.
      const writesOfValue = Array.from(source).filter((_, row) => countsAsWrite(row) && value[row] === value[read]);
      const acknowledgedOfValue = writesOfValue.filter((row) => !isIndeterminate(row));
      const lastBySession = new Map(acknowledgedOfValue.map((row) => [sessionOf(row), row]));
      writes = [...lastBySession.values(), ...writesOfValue.filter(isIndeterminate)].sort((one, other) => other - one);

      const isInitialValue = value[read] === 0;
      if (writes.length === 0 && isInitialValue) writes = [initialWrite];
    }
    return { ...found, endings: writes.map((write) => ({ read, write, acknowledged })) };
  }

  /** The latest call and the latest return of the acknowledged writes. */
  #lastWrite() {
    const { count, call, return: endNs, isWrite } = this.rows;
    const last = { callNs: -Infinity, returnNs: -Infinity };
    for (let row = 0; row < count; row++) {
      if (!isWrite(row) || endNs[row] === Infinity) continue;
      last.callNs = Math.max(last.callNs, call[row] ?? 0);
      last.returnNs = Math.max(last.returnNs, endNs[row] ?? 0);
    }
    return last;
  }

  /** The operations of these rows. A negative row, such as `initialWrite`, has none. */
  #operationsAt(rows: readonly number[]): readonly Operation[] {
    return rows.flatMap((row) => (row < 0 ? [] : (this.key.operations.at(this.rows.position[row] ?? 0) ?? [])));
  }

  /** The operations of these rows, each after the write whose value it saw. */
  #withSources(rows: readonly number[]): readonly Operation[] {
    return this.#operationsAt([...new Set(rows.flatMap((row) => [this.rows.source[row] ?? uncertain, row]))]);
  }

  /** A result with one violation of the class `name`. Its message is `why`, followed by the last eight operations. */
  #violated(name: string, promise: WeakerModel, why: string, operations: readonly Operation[]): CheckerResult {
    const core = operations.toSorted((one, other) => one.callNs - other.callNs);
    const message = core.length === 0 ? `${why}.` : `${why}: ${this.#listed(core)}.`;
    return resultOf(checkerName, [{ ...violationAt(name, [checkerName, promise], core, message), key: this.key.key }]);
  }

  /** Describes the last eight of these operations, in order of call. */
  #listed(operations: readonly Operation[]): string {
    const sorted = operations.toSorted((one, other) => one.callNs - other.callNs);
    const lines = legendOf(new Set(sorted.slice(-8).map(({ index }) => index)), sorted, this.check.clock);
    return lines.map(({ text }) => text).join("; ");
  }

  #unknown(code: UnknownReason["code"], why: string, advice?: string): CheckerResult {
    return this.#unknownBecause({ code, message: why, ...(advice && { advice }) });
  }

  #unknownBecause(reason: UnknownReason): CheckerResult {
    const message = `key ${show(this.key.key)}: ${reason.message}`;
    return resultOf(checkerName, [], undefined, [{ ...reason, message }]);
  }
}
