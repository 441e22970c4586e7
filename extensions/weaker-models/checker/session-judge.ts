// Judges gets and puts by causal consistency or a session guarantee. The operations become transactions
// (as-transactions.ts), and the engine in extensions/transactions/checker/sessions/ looks for a breach among them.
//
// The transactions leave out each answer that several writes could explain, such as a read of a repeated value. A breach
// among the rest is real. But the lack of one proves nothing, so such a history is valid only if it is shown to satisfy
// a stronger model. A "row" is the position of an operation in operation-columns.ts.
import { indexInFile, itemAt } from "../../../history/index.js";
import { reasonOfDoubt, resultOf, show, withinBudget, type CheckerResult } from "../../../checker/index.js";
import { factsOf, type Facts } from "../../transactions/checker/common/facts.js";
import { cycleOfBreach, type Breach } from "../../transactions/checker/sessions/breach.js";
import { breachesOf, doubtsAbout, type SessionModel } from "../../transactions/checker/sessions/decide.js";
import { sessionStepsOf, type SessionSteps } from "../../transactions/checker/sessions/session-steps.js";
import { isShownToHold, type AcrossKeysInput } from "./across-keys.js";
import { asTransactions, type AsTransactions } from "./as-transactions.js";
import type { Refutation } from "./ask-engine.js";
import { describeRefutation } from "./describe-refutation.js";
import { checkerName, unknownFor } from "./judge-key.js";
import { isLinearizableInSessions } from "./linearizable-in-sessions.js";
import { noValue, OperationColumns } from "./operation-columns.js";

const uniqueValuesAdvice = "use only get and put, and write each value only once";
const finalReadAdvice =
  "end the test with a read of each key through each node, and mark these reads (docs/models.md#final-reads)";

/** Each try of a write that may stand last takes a pass over the whole history, so the tries are limited. */
const maxTriesOfFinalWrites = 16;

/** One judge serves all five models of a history, so that they share the conversion. */
export class SessionJudge {
  readonly #columns: OperationColumns;
  readonly #converted: AsTransactions;
  readonly #facts: Facts;
  /** By the number of a key: the row of its final or last read, and the step that certainly wrote that value. */
  readonly #finalRows = new Map<number, number>();
  readonly #finalWrites = new Map<number, number>();
  /** The keys whose read in `#finalRows` is final, and not only the last. */
  readonly #keysWithFinalRead = new Set<number>();
  readonly #steps: SessionSteps;
  #satisfiesStrongerModel: boolean | undefined;

  /** The caller has already judged each key by itself. */
  constructor(private readonly input: AcrossKeysInput) {
    this.#columns = new OperationColumns(input.operations, input.initial);
    this.#converted = asTransactions(this.#columns, { writesFollowRealTime: false, finalRows: [] });
    this.#facts = factsOf(this.#converted.history);

    for (const { read, isFinal } of input.finalReads) {
      const row = this.#columns.rowOf(read.index);
      const key = this.#columns.key[row] ?? 0;
      const write = this.#facts.writeOf[this.#columns.saw[row] ?? noValue] ?? -1;
      this.#finalRows.set(key, row);
      if (write >= 0) this.#finalWrites.set(key, write);
      if (isFinal) this.#keysWithFinalRead.add(key);
    }
    this.#steps = sessionStepsOf(this.#facts, this.#finalWrites);
  }

  judge(promise: SessionModel): CheckerResult {
    return withinBudget(() => this.#judge(promise)) ?? unknownFor("budget", `${promise} ran out of time`);
  }

  #judge(promise: SessionModel): CheckerResult {
    const flaw = this.#facts.flaws.find(({ name }) => name === "value from nowhere" || name === "future read");
    if (flaw !== undefined) {
      const refutation = { rows: this.#rowsOf(flaw.steps), cycle: [], assumesOrder: false };
      return resultOf(checkerName, [this.#describe({ ...refutation, class: "value from nowhere" }, promise)]);
    }

    const breach = this.#firstBreach(this.#steps, promise) ?? this.#breachOfRepeatedFinalValue(promise);
    if (breach !== undefined) return this.#violated(breach, promise);

    if (!this.#hasOrderedPair(promise)) {
      const lack = "no process made two operations that it orders";
      return unknownFor("nothing-to-judge", `nothing could have contradicted ${promise}: ${lack}`);
    }
    return this.#unknownIfAnswersAreLeftOut(promise) ?? this.#validUnlessInDoubt(promise);
  }

  #firstBreach(steps: SessionSteps, promise: SessionModel): Breach | undefined {
    const mayBeExcused =
      this.#converted.uncertainRow !== null && (promise === "monotonic-writes" || promise === "writes-follow-reads");

    for (const breach of breachesOf(steps, promise, this.input.budget)) {
      if (!mayBeExcused || breach.kind !== "missed write") return breach;
      if (!this.#followsLeftOutAnswer(breach.prove().chain.at(-1) ?? 0)) return breach;
      this.input.budget.poll();
    }
    return undefined;
  }

  /** If a final value was written several times, finds a breach that remains whichever of those writes stands last. */
  #breachOfRepeatedFinalValue(promise: SessionModel): Breach | undefined {
    const { history, rowOf, uncertainRow } = this.#converted;
    if (uncertainRow === null) return undefined;

    const { count, saw, wrote } = this.#columns;
    let triesLeft = maxTriesOfFinalWrites;
    for (const [key, finalRow] of this.#finalRows) {
      if (this.#finalWrites.has(key)) continue;
      if (triesLeft <= 0) break;

      const rows: number[] = [];
      for (let row = 0; row < count; row++) if (wrote[row] === saw[finalRow]) rows.push(row);
      triesLeft -= Math.max(1, rows.length);
      // An indeterminate write of a repeated value has no transaction, and nothing has to follow it.
      if (triesLeft < 0 || !rows.every((row) => this.#columns.isAcknowledged(row))) continue;

      const breaches = rows.map((row) => {
        const write = (history.firstStep[rowOf.indexOf(row) + 1] ?? 0) - 1;
        return this.#firstBreach(sessionStepsOf(this.#facts, new Map([[key, write]])), promise);
      });
      if (rows.length > 0 && !breaches.includes(undefined)) return breaches.at(-1);
    }
    return undefined;
  }

  /** Whether the read's session may have seen its key before, in an answer that the transactions leave out. */
  #followsLeftOutAnswer(read: number): boolean {
    const { key, session, saw, excluded } = this.#columns;
    const { history, rowOf } = this.#converted;
    const readRow = this.#rowOfStep(read);

    let transaction = this.#facts.transactionOf[read] ?? 0;
    for (let row = readRow - 1; row >= 0; row--) {
      if (key[row] !== key[readRow] || session[row] !== session[readRow]) continue;
      while ((rowOf[transaction] ?? -1) > row) transaction -= 1;
      const isKept = rowOf[transaction] === row && history.isWrite[history.firstStep[transaction] ?? 0] === 0;
      if (!isKept && (saw[row] !== noValue || excluded[row] !== noValue)) return true;
    }
    return false;
  }

  /** A breach that exists only together with a final read may just mean that the replicas lag. */
  #violated(breach: Breach, promise: SessionModel): CheckerResult {
    const certain =
      this.#finalRows.size === 0 ? breach : this.#firstBreach(sessionStepsOf(this.#facts, new Map()), promise);
    if (certain !== undefined) return resultOf(checkerName, [this.#describe(this.#refutationOf(certain), promise)]);

    const finalRow = this.#finalRows.get(breach.key) ?? 0;
    const refutation = this.#refutationOf(breach);
    const rows = [...new Set([...refutation.rows, finalRow])].sort((one, other) => one - other);
    const violation = this.#describe({ ...refutation, rows }, promise, true);

    const { index } = itemAt(this.input.operations, finalRow);
    const doubt = this.input.finalReads.find(({ read }) => read.index === index)?.doubt ?? null;
    const finding = `no order of the writes ends with the value that was read last (operations ${violation.operations.join(", ")})`;
    if (doubt !== null) return resultOf(checkerName, [], undefined, [reasonOfDoubt(doubt, finding)]);
    return { ...resultOf(checkerName, [violation]), isBoundByTime: true };
  }

  /** Whether some session has two operations of the kinds that the model orders. */
  #hasOrderedPair(promise: SessionModel): boolean {
    if (promise === "causal") return true;

    const columns = this.#columns;
    const earlier = promise === "read-your-writes" || promise === "monotonic-writes" ? columns.wrote : columns.saw;
    const later = promise === "read-your-writes" || promise === "monotonic-reads" ? columns.saw : columns.wrote;
    const needsOneKey = later === columns.saw;
    const started = new Set<string>();

    for (let row = 0; row < columns.count; row++) {
      const scope = `${columns.session[row]} ${needsOneKey ? columns.key[row] : ""}`;
      if (later[row] !== noValue && started.has(scope)) return true;
      if (earlier[row] !== noValue && columns.isAcknowledged(row)) started.add(scope);
    }
    return false;
  }

  #unknownIfAnswersAreLeftOut(promise: SessionModel): CheckerResult | null {
    // The engine judges only the reads of acknowledged operations, but an indeterminate cas has read a value too.
    const { uncertainRow, provedBy } = this.#converted;
    const row = uncertainRow ?? [...provedBy.keys()].find((write) => this.#columns.saw[write] !== noValue);
    if (row === undefined) return null;

    const { operations, keys, budget, finalReads } = this.input;
    this.#satisfiesStrongerModel ??=
      isLinearizableInSessions(operations, keys, this.input, budget.part({ timeMs: budget.leftMs / 2 })) ||
      isShownToHold({ ...this.input, finalReads: finalReads.filter(({ isFinal }) => isFinal) }, "sequential");
    if (this.#satisfiesStrongerModel) return resultOf(checkerName, []);

    const { index, key } = itemAt(operations, row);
    const message = `${promise} is not decided: operation ${indexInFile(operations, index)} on key ${show(key)} does not tell which write it saw`;
    return resultOf(checkerName, [], undefined, [{ code: "not-applicable", message, advice: uniqueValuesAdvice }]);
  }

  /** A doubt (see decide.ts) on a key with a final read is only a warning, because no further read can resolve it. */
  #validUnlessInDoubt(promise: SessionModel): CheckerResult {
    const named = (key: number): string => `key ${show(this.#columns.keys[key] ?? null)}`;
    let warning: string | undefined;

    const finalWrites = new Map([...this.#finalWrites].filter(([key]) => this.#keysWithFinalRead.has(key)));
    const isSame = promise === "causal" || finalWrites.size === this.#finalWrites.size;
    const steps = isSame ? this.#steps : sessionStepsOf(this.#facts, finalWrites);

    for (const { key } of doubtsAbout(steps, promise, this.input.budget)) {
      if (this.#keysWithFinalRead.has(key)) {
        warning ??= `On ${named(key)}, a read has gone back or writes were reordered. If ${promise} holds, another session guarantee does not.`;
        continue;
      }
      const message = `${named(key)}: ${promise} or another session guarantee fails, and no final read tells which`;
      return resultOf(checkerName, [], undefined, [{ code: "nothing-to-judge", message, advice: finalReadAdvice }]);
    }
    return { ...resultOf(checkerName, []), ...(warning !== undefined && { warnings: [warning] }) };
  }

  #describe(refutation: Refutation, promise: SessionModel, needsFinalReads = false) {
    return describeRefutation(refutation, this.input.operations, { promise, clock: this.input.clock, needsFinalReads });
  }

  #refutationOf(breach: Breach): Refutation {
    const { rowOf } = this.#converted;
    const { edges, support, assumesOrder = false } = cycleOfBreach(this.#facts, breach);
    const cycle = edges.map(({ from, to, kind }) => ({ from: rowOf[from] ?? 0, to: rowOf[to] ?? 0, kind }));
    return { rows: this.#rowsOf(support), cycle, assumesOrder };
  }

  #rowOfStep(step: number): number {
    return this.#converted.rowOf[this.#facts.transactionOf[step] ?? 0] ?? 0;
  }

  /** The ascending rows of these steps, of the writes that they read, and of the reads that prove indeterminate writes. */
  #rowsOf(steps: readonly number[]): readonly number[] {
    const withSources = steps.flatMap((step) => [step, this.#steps.source[step] ?? -1]).filter((step) => step >= 0);
    const rows = new Set(withSources.map((step) => this.#rowOfStep(step)));
    for (const row of rows) rows.add(this.#converted.provedBy.get(row) ?? row);
    return [...rows].sort((one, other) => one - other);
  }
}
