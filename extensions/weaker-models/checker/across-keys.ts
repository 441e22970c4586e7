// Judges the models that put all operations into one order. Keys that each have an order need not have one together:
//
//   process 0:  put x 1,  get y → null
//   process 1:  put y 1,  get x → null
//
// Each key alone is sequential, but whichever put comes first, the get of the other process misses it. The steps are:
//
// 1. A linearizable history satisfies all of these models (linearizable-in-sessions.ts).
// 2. The engines of transactions judge the operations as transactions (as-transactions.ts, ask-engine.ts). That decides
//    a history in which each value has one source.
// 3. For any other history, the engines can only find a violation. If they find none, search-across-keys.ts decides.
//
// The independent verifier checks each order, and each set of operations that is said to have none.
// A "row" is the position of an operation in operation-columns.ts.
import type { JsonValue, Operation, ReadonlyList } from "../../../history/index.js";
import {
  CertificateMismatch,
  reasonOfDoubt,
  resultOf,
  type AnyModel,
  type Budget,
  type CheckerResult,
  type Clock,
  type KeySequence,
  type ModelAcrossKeys,
} from "../../../checker/index.js";
import type { SessionModel } from "../../transactions/checker/sessions/decide.js";
import { verifyNoSequentialOrder, verifySequentialOrder } from "./verify-sequential.js";
import { asTransactions, type OrderRules } from "./as-transactions.js";
import { askEngine, type OrderAnswer, type Refutation } from "./ask-engine.js";
import { describeRefutation } from "./describe-refutation.js";
import { checkerName, type AgreedFinalRead } from "./judge-key.js";
import { isLinearizableInSessions } from "./linearizable-in-sessions.js";
import { noValue, OperationColumns } from "./operation-columns.js";
import { searchAcrossKeys } from "./search-across-keys.js";

/** For "sequential-per-key", the caller passes the operations of one key at a time. */
type ModelOfOneOrder = Exclude<ModelAcrossKeys, SessionModel> | "sequential-per-key";

export interface AcrossKeysInput {
  /** All operations, in order of call. */
  readonly operations: ReadonlyList<Operation>;
  readonly keys: readonly KeySequence[];
  readonly model: AnyModel;
  readonly initial: JsonValue;
  readonly clock?: Clock | undefined;
  readonly budget: Budget;
  /** At most one for each key. */
  readonly finalReads: readonly AgreedFinalRead[];
}

/** The work of a short try: a fixed amount, and some for each operation. */
const shortWork = { min: 100_000, perOperation: 20 };

/** A part of the budget that is enough for a history that needs next to no search. */
export function shortTry(budget: Budget, operationCount: number): Budget {
  const configurations = shortWork.min + shortWork.perOperation * operationCount;
  return budget.part({ timeMs: budget.leftMs / 2, configurations });
}

const searchAdvice =
  "write each value only once, record a shorter history or fewer clients, or allow more --checker-time";

/** Judges the whole history by one model. The caller has already judged each key by itself. */
export function judgeAcrossKeys(input: AcrossKeysInput, promise: ModelOfOneOrder): CheckerResult {
  const { operations, keys, budget } = input;
  const isLinearizable = (): boolean =>
    isLinearizableInSessions(operations, keys, input, budget.part({ timeMs: budget.leftMs / 2 }));
  if (isLinearizable()) return resultOf(checkerName, []);

  const columns = new OperationColumns(operations, input.initial);
  const finalRows = input.finalReads.map(({ read }) => columns.rowOf(read.index));
  const answer = findOrder(columns, promise, finalRows, budget);
  if (answer.holds === false) return violatedResult(input, columns, promise, answer.refutation, finalRows);
  if (answer.holds === true) return resultOf(checkerName, []);

  const message = `${promise} is not decided: ${answer.reason}`;
  return resultOf(checkerName, [], undefined, [{ code: "budget", message, advice: searchAdvice }]);
}

/** Whether a short try shows that the history satisfies the model. */
export function isShownToHold(input: AcrossKeysInput, promise: ModelOfOneOrder): boolean {
  const columns = new OperationColumns(input.operations, input.initial);
  const finalRows = input.finalReads.map(({ read }) => columns.rowOf(read.index));
  return findOrder(columns, promise, finalRows, shortTry(input.budget, columns.count)).holds === true;
}

/** Steps 2 and 3. An order that this function returns has passed the verifier. */
function findOrder(
  columns: OperationColumns,
  promise: ModelOfOneOrder,
  finalRows: readonly number[],
  budget: Budget,
): OrderAnswer {
  // Most sequential stores order their writes at one leader. Real time then leaves few orders to try, so the stronger
  // model is much easier to prove.
  if (promise !== "ordered-sequential") {
    const ordered = findOrder(columns, "ordered-sequential", finalRows, shortTry(budget, columns.count));
    if (ordered.holds === true) return ordered;
  }

  const rules = rulesOf(promise, finalRows);
  const converted = asTransactions(columns, rules);
  const level = rules.writesFollowRealTime ? "strict-serializable" : "strong-session-serializable";
  const isExact = converted.uncertainRow === null;
  const ofEngine = askEngine(converted, level, isExact ? budget.part({}) : shortTry(budget, columns.count));
  const answer = isExact || ofEngine.holds === false ? ofEngine : searchAcrossKeys(columns, rules, budget.part({}));

  const problem = answer.holds === true ? verifySequentialOrder(columns, rules, answer.order) : null;
  if (problem !== null) throw new CertificateMismatch(`the order for ${promise} does not replay: ${problem}`);
  return answer;
}

function rulesOf(promise: ModelOfOneOrder, finalRows: readonly number[]): OrderRules {
  return { writesFollowRealTime: promise === "ordered-sequential", finalRows };
}

/** The result for operations that have no order in which the final reads come last. */
function violatedResult(
  input: AcrossKeysInput,
  columns: OperationColumns,
  promise: ModelOfOneOrder,
  refutationWithFinals: () => Refutation,
  finalRows: readonly number[],
): CheckerResult {
  const violationOf = (refutation: Refutation, usedFinalRows: readonly number[]) => {
    const rules = rulesOf(promise, usedFinalRows);
    if (verifyNoSequentialOrder(columns, rules, refutation.rows) === "refuted")
      throw new CertificateMismatch(`the operations at ${refutation.rows.join(", ")} do not break ${promise}`);
    const context = { promise, clock: input.clock, needsFinalReads: usedFinalRows.length > 0 };
    return describeRefutation(refutation, input.operations, context);
  };
  if (finalRows.length === 0) return resultOf(checkerName, [violationOf(refutationWithFinals(), [])]);

  // A violation that exists only together with the final reads may just mean that the replicas lag.
  const withoutFinals = findOrder(columns, promise, [], shortTry(input.budget, columns.count));
  if (withoutFinals.holds === false) return resultOf(checkerName, [violationOf(withoutFinals.refutation(), [])]);

  const refutation = refutationWithFinals();
  const usedFinalRows = finalRowsBehind(refutation, columns, finalRows);
  const rows = [...new Set([...refutation.rows, ...usedFinalRows])].sort((one, other) => one - other);
  const violation = violationOf({ ...refutation, rows }, usedFinalRows);
  const usedReads = input.finalReads.filter((_, position) => usedFinalRows.includes(finalRows[position] ?? 0));
  const [doubt] = usedReads.flatMap((read) => read.doubt ?? []);
  if (doubt !== undefined) {
    const finding = `no order of all operations ends with the final values (operations ${violation.operations.join(", ")})`;
    return resultOf(checkerName, [], undefined, [reasonOfDoubt(doubt, finding)]);
  }
  return { ...resultOf(checkerName, [violation]), ...(usedFinalRows.length > 0 && { isBoundByTime: true }) };
}

/** The final reads on which a refutation may rest: those in it, and those that order two of its writes. */
function finalRowsBehind({ rows }: Refutation, columns: OperationColumns, finalRows: readonly number[]): number[] {
  const { key, saw, wrote } = columns;
  return finalRows.filter((final) => {
    const writes = rows.filter((row) => key[row] === key[final] && wrote[row] !== noValue);
    return rows.includes(final) || (writes.length > 1 && writes.some((row) => wrote[row] === saw[final]));
  });
}
