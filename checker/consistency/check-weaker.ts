// Judges a history of gets and puts by a model below linearizability, each key by itself.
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

const isRegister = (model: AnyModel): boolean => model.register || model === kv;
const keysOf = ({ operations }: WeakerInput): readonly KeySequence[] =>
  keysIn(operations instanceof History ? operations : inOrderOfCall(toArray(operations)));

/** Judges a history. Its final reads must also agree, and see every acknowledged write. A prefix gets no search. */
export function checkWeaker(input: WeakerInput, model: AnyModel, promise: string | undefined, isPrefix = false) {
  const known = ["linearizable", ...(isRegister(model) ? weakerModels : [])].join(", ");
  if (!isWeaker(promise) || !isRegister(model))
    return unknownFor("not-applicable", `${promise} does not apply to the model ${model.name}, which takes ${known}`);
  const refused = refusedOperation(input.operations, model);
  if (refused !== null) return unknownFor("malformed", refused.message);
  const keys = keysOf(input);
  const [judged] = judgeKeys(input, model, keys, [promise], isPrefix);
  const result = judged ?? unknownFor("budget", `${promise} ran out of time`);
  const observed = unknownUnlessObserved(result, input.operations, model, input.initial, keys);
  return isPrefix ? result : withModelsThatHold(observed, input, model);
}

/** Adds to a violated result the models whose own check is valid. A linearizable key satisfies all of them. */
export function withModelsThatHold<Judged extends CheckerResult>(result: Judged, input: WeakerInput, model: AnyModel) {
  if (result.valid !== false || !isRegister(model)) return result;
  const proved = new Set(result.keys?.flatMap(({ key, linearization }) => (linearization ? canonical(key) : [])));
  const others = keysOf(input).filter(({ key }) => !proved.has(canonical(key)));
  const results = judgeKeys(input, model, others, weakerModels, false);
  return { ...result, stillHolds: weakerModels.filter((_, at) => results[at]?.valid === true) };
}

/** The result of each promise, or none if the budget ran out. */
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
  return (byKey === null ? [] : promises).map((promise, at) => {
    const found = byKey?.flatMap((results) => results[at] ?? []) ?? [];
    const lack = promise === "eventual" ? "no key has a final read" : "no process made two operations that it orders";
    if (found.length === 0)
      return unknownFor("nothing-to-judge", `nothing could have contradicted ${promise}: ${lack}`);
    // A run does not wait for replicas after another violation.
    const certain = found.flatMap(({ violations, isBoundByTime }) => (isBoundByTime ? [] : violations));
    if (certain.length > 0) return resultOf(checkerName, certain);
    const late = found.flatMap((one) => one.violations);
    const unknown = found.flatMap((one) => one.unknown);
    const message = `Each key by itself satisfies the model ${promise}.`;
    const warnings = [...new Set(found.flatMap((one) => one.warnings ?? []))];
    return {
      ...resultOf(checkerName, late, undefined, unknown),
      ...(warnings.length > 0 && { warnings }),
      ...(late[0] ? { isBoundByTime: true } : { message }),
    };
  });
}
