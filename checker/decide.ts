// Gives a verdict without an explanation, for benchmarks and for callers that judge many histories.
// `check` and `checkLinearizability` give the same verdicts and explain them.
import type { JsonValue, Operation } from "../history/index.js";
import { Budget, BudgetExhausted, type BudgetLimits } from "./common/budget.js";
import { EngineDoesNotApply, judgeOperations, type EngineName, type Prepared } from "./engines/engine.js";
import { refusedOperation, splitByKey, type KeyHistory } from "./common/keys.js";
import { indicesOf, linearizationCheck } from "./linearizability/linearizability.js";
import { resolveModel } from "./models/index.js";
import type { AnyModel } from "./common/model.js";
import { readOneKey, type OneKey } from "./linearizability/one-key.js";
import { bytesPerOperation } from "./engines/register/columns.js";
import { withScratch } from "./common/scratch.js";
import { show } from "./common/values.js";
import type { Validity } from "./common/verdict.js";

export interface DecideOptions {
  readonly initial: JsonValue;
  readonly budget?: BudgetLimits;
  readonly engine?: EngineName;
}

export interface Decision {
  readonly valid: Validity;
  /** The engine that judged the last key. */
  readonly engine: EngineName | null;
  /** Configurations visited. */
  readonly spent: number;
  /** false: the first key found to have no linearization. */
  readonly violated: { readonly key: JsonValue } | null;
  /** "unknown": why. */
  readonly reason: string | null;
}

/**
 * Decides whether a history is linearizable, and stops at the first key that is not.
 * Bad input gives "unknown". Throws CertificateMismatch if the verifier rejects a linearization,
 * which is a bug in Minos.
 */
export function decide(operations: readonly Operation[], model: string | AnyModel, options: DecideOptions): Decision {
  const chosen = resolveModel(model);
  const budget = new Budget(options.budget);
  let engine: EngineName | null = null;
  const decision = (valid: Validity, violated: Decision["violated"], reason: string | null): Decision => ({
    valid,
    engine,
    spent: budget.spent,
    violated,
    reason,
  });
  let reason: string | null = null;
  let verify: ReturnType<typeof linearizationCheck> | null = null;
  /** Returns false if the key has no linearization. */
  const judge = (key: KeyHistory, prepared: PreparedKey | null): boolean => {
    try {
      const judged = judgeOperations(
        key.operations,
        chosen,
        options.initial,
        budget,
        options.engine,
        undefined,
        prepared,
      );
      engine = judged.engine;
      if (!judged.answer.valid) return false;
      const order =
        prepared?.indices === null ? judged.answer.order : indicesOf(judged.answer.order, key.operations, prepared);
      (verify ??= linearizationCheck(chosen, options.initial))(key, order);
    } catch (error) {
      if (!(error instanceof BudgetExhausted || error instanceof EngineDoesNotApply)) throw error;
      reason = `key ${show(key.key)}: ${error.message}`;
    }
    return true;
  };
  const quick = withScratch(bytesPerOperation * operations.length, (scratch) => {
    const one = readOneKey(operations, chosen, options.initial, scratch);
    if (one === null) return null;
    return judge({ key: one.key, operations }, { ...one, scratch }) ? "done" : { key: one.key };
  });
  if (quick !== null && quick !== "done") return decision(false, quick, null);
  if (quick === "done") return decision(reason === null ? true : "unknown", null, reason);
  const malformed = refusedOperation(operations, chosen);
  if (malformed !== null) return decision("unknown", null, malformed.message);
  // Judge small keys first, so that a hard key cannot use up their time.
  const keys = [...splitByKey(operations, chosen.partition)];
  keys.sort((one, other) => one.operations.length - other.operations.length);
  for (const key of keys) if (!judge(key, null)) return decision(false, { key: key.key }, null);
  return decision(reason === null ? true : "unknown", null, reason);
}

type PreparedKey = Prepared & Pick<OneKey, "indices">;
