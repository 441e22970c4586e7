// Judges a history of gets and puts by a consistency model below linearizability, such as `sequential`, `regular`,
// `eventual` or a session guarantee. The model that the system claims is called its "promise". This file splits the
// history by key and combines the results, and judge-key.ts judges each key.
import { History, toArray } from "../../history/index.js";
import { Budget, withinBudget } from "../common/budget.js";
import { isWeaker, weakerModels, type WeakerModel } from "../common/consistency.js";
import { inOrderOfCall, keysIn, refusedOperation, type KeySequence } from "../common/keys.js";
import type { AnyModel } from "../common/model.js";
import { withScratch } from "../common/scratch.js";
import { canonical } from "../common/values.js";
import { resultOf, type CheckerResult } from "../common/verdict.js";
import { bytesPerOperation } from "../engines/register/columns.js";
import { unknownUnlessObserved } from "../observation/observation.js";
import { kv } from "../models/index.js";
import { finalReadsIn, type WeakerInput } from "./final-reads.js";
import { checkerName, KeyJudge, unknownFor } from "./judge-key.js";
import { rowsOf } from "./reads.js";

/** The weaker models are defined only for registers. Each key of the model `kv` is a register too. */
const isRegister = (model: AnyModel): boolean => model.register || model === kv;

const keysOf = ({ operations }: WeakerInput): readonly KeySequence[] =>
  keysIn(operations instanceof History ? operations : inOrderOfCall(toArray(operations)));

/**
 * Judges a history by the consistency model `promise`. The final reads must also agree, and see every acknowledged
 * write. `model` is the data type, such as a register. `isPrefix` says that the history is only the beginning of a run
 * that is still going on. Then there is no search, and final reads are not judged.
 */
export function checkWeaker(input: WeakerInput, model: AnyModel, promise: string | undefined, isPrefix = false) {
  const applicable = ["linearizable", ...(isRegister(model) ? weakerModels : [])].join(", ");
  if (!isWeaker(promise) || !isRegister(model))
    return unknownFor(
      "not-applicable",
      `${promise} does not apply to the model ${model.name}, which takes ${applicable}`,
    );
  const refused = refusedOperation(input.operations, model);
  if (refused !== null) return unknownFor("malformed", refused.message);

  const keys = keysOf(input);
  const [judged] = judgeKeys(input, model, keys, [promise], isPrefix);
  const result = judged ?? unknownFor("budget", `${promise} ran out of time`);
  const observed = unknownUnlessObserved(result, input.operations, model, input.initial, keys);
  return isPrefix ? result : withModelsThatHold(observed, input, model);
}

/**
 * Adds `stillHolds` to a violated result: the weaker models that hold nevertheless. A key that already has a
 * linearization satisfies all of them, so only the other keys are judged.
 */
export function withModelsThatHold<Judged extends CheckerResult>(result: Judged, input: WeakerInput, model: AnyModel) {
  if (result.valid !== false || !isRegister(model)) return result;

  const linearized = result.keys?.filter(({ linearization }) => linearization);
  const proved = new Set(linearized?.map(({ key }) => canonical(key)));
  const unprovedKeys = keysOf(input).filter(({ key }) => !proved.has(canonical(key)));
  const results = judgeKeys(input, model, unprovedKeys, weakerModels, false);
  return { ...result, stillHolds: weakerModels.filter((_, index) => results[index]?.valid === true) };
}

/** Returns one result for each promise, or an empty list if the budget ran out. */
function judgeKeys(
  input: WeakerInput,
  model: AnyModel,
  keys: readonly KeySequence[],
  promises: readonly WeakerModel[],
  isPrefix: boolean,
): readonly CheckerResult[] {
  const check = { ...input, model, isPrefix, budget: new Budget(input.budget), finalReads: finalReadsIn(input) };
  const judgeKey = (key: KeySequence) =>
    withScratch(bytesPerOperation * key.operations.length, (scratch) => {
      const judge = new KeyJudge(check, key, rowsOf(key.operations, input.initial, scratch));
      return promises.map((promise) => judge.judge(promise));
    });

  const byKey = withinBudget(() => keys.map(judgeKey));
  if (byKey === null) return [];

  return promises.map((promise, index) => {
    const ofKeys = byKey.map((results) => results[index] ?? null).filter((result) => result !== null);
    return combineKeys(promise, ofKeys);
  });
}

/** Combines the results of those keys that could have broken the promise. */
function combineKeys(promise: WeakerModel, results: readonly CheckerResult[]): CheckerResult {
  if (results.length === 0) {
    const lack = promise === "eventual" ? "no key has a final read" : "no process made two operations that it orders";
    return unknownFor("nothing-to-judge", `nothing could have contradicted ${promise}: ${lack}`);
  }

  // A violation is "bound by time" if it says only that the replicas had not converged in time. A run that has found
  // any other violation does not wait for its replicas to converge, so a violation that is bound by time may then be
  // spurious. Such violations are therefore reported only if there is no other one.
  const certain = results.filter(({ isBoundByTime }) => !isBoundByTime).flatMap(({ violations }) => violations);
  if (certain.length > 0) return resultOf(checkerName, certain);

  const notConverged = results.flatMap((result) => result.violations);
  const unknown = results.flatMap((result) => result.unknown);
  const message = `Each key by itself satisfies the model ${promise}.`;
  const warnings = [...new Set(results.flatMap((result) => result.warnings ?? []))];
  return {
    ...resultOf(checkerName, notConverged, undefined, unknown),
    ...(warnings.length > 0 && { warnings }),
    ...(notConverged.length > 0 ? { isBoundByTime: true } : { message }),
  };
}
