// Gives a verdict without an explanation, for benchmarks and for callers that judge many histories.
// `check` and `checkLinearizability` also explain a violation, and require an observation.
import type { JsonValue, Operation } from "../history/index.js";
import { Budget, BudgetExhausted, type BudgetLimits } from "./common/budget.js";
import { EngineDoesNotApply, judgeOperations, type EngineName } from "./engines/engine.js";
import { refusedOperation, smallestFirst, splitByKey, type KeySequence } from "./common/keys.js";
import { indicesOf, linearizationCheck } from "./linearizability/linearizability.js";
import { resolveModel } from "./models/index.js";
import type { AnyModel } from "./common/model.js";
import { withOneKey, type OneKey } from "./linearizability/one-key.js";
import { show } from "./common/values.js";
import type { Validity } from "./common/verdict.js";

export interface DecideOptions {
  readonly initial: JsonValue;
  readonly budget?: BudgetLimits;
  readonly engine?: EngineName;
}

export interface Decision {
  readonly valid: Validity;
  /** The engine that judged the last key. Null if it is unknown. */
  readonly engine: EngineName | null;
  /** "unknown": why. */
  readonly reason: string | null;
}

/**
 * Decides whether a history is linearizable, and stops at the first key that is not.
 * Bad input gives "unknown". Throws CertificateMismatch if the verifier rejects a linearization,
 * which is a bug in Minos.
 */
export function decide(operations: readonly Operation[], model: string | AnyModel, options: DecideOptions): Decision {
  const { initial, engine: asked } = options;
  const chosen = resolveModel(model);
  const budget = new Budget(options.budget);
  let verify: ReturnType<typeof linearizationCheck> | null = null;
  const decideKey = (key: KeySequence, prepared: OneKey | null): Decision => {
    try {
      const { engine, answer } = judgeOperations(key.operations, chosen, initial, budget, asked, undefined, prepared);
      if (answer.valid) {
        const order = prepared?.indices === null ? answer.order : indicesOf(answer.order, key.operations, prepared);
        (verify ??= linearizationCheck(chosen, initial))(key, order);
      }
      return { valid: answer.valid, engine, reason: null };
    } catch (error) {
      if (!(error instanceof BudgetExhausted || error instanceof EngineDoesNotApply)) throw error;
      return { valid: "unknown", engine: null, reason: `key ${show(key.key)}: ${error.message}` };
    }
  };
  const quick = withOneKey(operations, chosen, initial, decideKey);
  if (quick !== null) return quick;
  const malformed = refusedOperation(operations, chosen);
  if (malformed !== null) return { valid: "unknown", engine: null, reason: malformed.message };
  let decision: Decision = { valid: true, engine: null, reason: null };
  for (const key of smallestFirst(splitByKey(operations, chosen.partition))) {
    const next = decideKey(key, null);
    if (next.valid === false) return next;
    if (decision.valid === true || next.valid === "unknown") decision = next;
  }
  return decision;
}
