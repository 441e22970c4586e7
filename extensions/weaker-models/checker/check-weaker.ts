// Judges a history of gets and puts by a consistency model below linearizability, such as `sequential`, `regular`,
// `eventual` or a session guarantee. The model that the system claims is called its "promise". This file splits the
// history by key and combines the results, and judge-key.ts judges each key. If the model spans keys, across-keys.ts
// or session-judge.ts then judges all keys together.
import { History, toArray, type Operation, type ReadonlyList } from "../../../history/index.js";
import {
  Budget,
  bytesPerOperation,
  canonical,
  hasTouchingCalls,
  inOrderOfCall,
  isSessionModel,
  isWeaker,
  keysIn,
  kv,
  modelsAcrossKeys,
  refusedOperation,
  resultOf,
  smallestFirst,
  spansKeys,
  unknownUnlessObserved,
  unknownUnlessSessionsKnown,
  weakerModels,
  whySessionsAreUnknown,
  withinBudget,
  withScratch,
  type AnyModel,
  type CheckerResult,
  type Consistency,
  type KeySequence,
  type WeakerInput,
  type WeakerModel,
} from "../../../checker/index.js";
import { isShownToHold, judgeAcrossKeys, shortTry, type AcrossKeysInput } from "./across-keys.js";
import { finalReadsIn } from "./final-reads.js";
import { checkerName, KeyJudge, unknownFor, type AgreedFinalRead, type Check } from "./judge-key.js";
import { rowsOf } from "./reads.js";
import { SessionJudge } from "./session-judge.js";

/** The weaker models are defined only for registers. Each key of the model `kv` is a register too. */
const isRegister = (model: AnyModel): boolean => model.register || model === kv;

/** All models but these two depend on the order of sessions. */
const needsSessions = (promise: WeakerModel): boolean => promise !== "regular" && promise !== "eventual";

const inOrder = ({ operations }: Pick<WeakerInput, "operations">): ReadonlyList<Operation> =>
  operations instanceof History ? operations : inOrderOfCall(toArray(operations));

const keysOf = (input: WeakerInput): readonly KeySequence[] => keysIn(inOrder(input));

/**
 * Judges a history by the consistency model `promise`. The final reads must also agree, and see every acknowledged
 * write. `model` is the data type, such as a register. `isPrefix` says that the history is only the beginning of a run
 * that is still going on. Then a search gets only a short try, and final reads are not judged.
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
  const judged = judgeHistory({ ...input, model, isPrefix, budget: new Budget(input.budget) }, keys, promise);
  // The only time that a weaker model knows is that in which the replicas must converge.
  const result: CheckerResult = judged.isBoundByTime === true ? { ...judged, restsOnRecoveryBound: true } : judged;
  const observed = unknownUnlessObserved(result, input.operations, model, input.initial, keys);
  if (isPrefix) return result;

  const checked = needsSessions(promise) ? unknownUnlessSessionsKnown(observed, input.operations) : observed;
  return withModelsThatHold(checked, input, model, promise);
}

type KeysCheck = Omit<WeakerInput, "budget"> & Pick<Check, "model" | "isPrefix" | "budget">;

function judgeHistory(check: KeysCheck, keys: readonly KeySequence[], promise: WeakerModel): CheckerResult {
  const [ofKeys] = judgeKeys(check, keys, [promise]);
  if (ofKeys === undefined) return unknownFor("budget", `${promise} ran out of time`);
  if (isCertainViolation(ofKeys.result)) return ofKeys.result;
  if (promise === "sequential-per-key" && !check.isPrefix) return withEveryAnswer(check, ofKeys);
  if (!spansKeys(promise)) return ofKeys.result;

  const { operations, budget, isPrefix } = check;
  // Some time is kept back for the single keys, which may show a violation although the whole is not decided.
  const limit = isPrefix ? shortTry(budget, operations.length) : budget.part({ timeMs: 0.9 * budget.leftMs });
  const whole = { ...check, operations: inOrder(check), keys, budget: limit, finalReads: ofKeys.finalReads };
  if (isSessionModel(promise)) return worseOf(ofKeys.result, new SessionJudge(whole).judge(promise));

  const result = worseOf(ofKeys.result, judgeAcrossKeys(whole, promise));
  if (result.valid !== "unknown" || isPrefix || keys.length === 1) return result;

  const ofSingleKeys = withEveryAnswer(check, ofKeys);
  return ofSingleKeys.valid === false ? ofSingleKeys : result;
}

/** Judges `sequential-per-key` on the keys that need a search, until one has a violation. */
function withEveryAnswer(check: KeysCheck, ofKeys: OfKeys): CheckerResult {
  let { result } = ofKeys;
  for (const key of ofKeys.inexactKeys) {
    result = worseOf(result, judgeAcrossKeys({ ...check, ...key }, "sequential-per-key"));
    if (isCertainViolation(result)) break;
  }
  return result;
}

/** Whether the result has a violation that does not depend on how much time the replicas had to converge. */
const isCertainViolation = ({ valid, isBoundByTime }: CheckerResult): boolean => valid === false && !isBoundByTime;

/** Chooses between the result of the single keys, which is no certain violation, and the result across keys. */
function worseOf(ofKeys: CheckerResult, acrossKeys: CheckerResult): CheckerResult {
  if (isCertainViolation(acrossKeys)) return acrossKeys;
  if (ofKeys.valid === false) return ofKeys;
  if (acrossKeys.valid === true) return { ...ofKeys, ...(acrossKeys.warnings && { warnings: acrossKeys.warnings }) };
  return acrossKeys.valid === false
    ? acrossKeys
    : { ...acrossKeys, unknown: [...ofKeys.unknown, ...acrossKeys.unknown] };
}

/** A longer history is not tried under the models that span keys just to list those that hold. */
const maxOperationsToList = 100_000;

/**
 * Adds `stillHolds` to a result that violates the model `broken`: the weaker models that are shown to hold nevertheless.
 */
export function withModelsThatHold<Judged extends CheckerResult>(
  result: Judged,
  input: WeakerInput,
  model: AnyModel,
  broken: Consistency = "linearizable",
) {
  if (result.valid !== false || !isRegister(model)) return result;

  const keys = keysOf(input);
  const check = { ...input, model, isPrefix: false, budget: new Budget(input.budget) };
  const candidates = weakerModels.filter((name) => name !== broken);
  const holding = new Set<WeakerModel>();

  // A key that has a linearization satisfies each model of single keys, so only the other keys are judged.
  const linearized = result.keys?.filter(({ linearization }) => linearization);
  const proved = new Set(linearized?.map(({ key }) => canonical(key)));
  const unprovedKeys = keys.filter(
    ({ key, operations }) => !proved.has(canonical(key)) || hasTouchingCalls(operations),
  );
  const ofSingleKeys = candidates.filter((name) => !spansKeys(name));
  for (const { promise, result: ofKeys, inexactKeys } of judgeKeys(check, unprovedKeys, ofSingleKeys)) {
    const hasOrders = (): boolean =>
      promise !== "sequential-per-key" || inexactKeys.every((key) => isShownToHold({ ...check, ...key }, promise));
    if (ofKeys.valid === true && hasOrders()) holding.add(promise);
  }

  const triesAcrossKeys = input.operations.length <= maxOperationsToList && check.budget.leftMs > 0;
  const [ofKeys] = triesAcrossKeys ? judgeKeys(check, keys, ["causal"]) : [];
  if (ofKeys?.result.valid === true) {
    const whole = { ...check, operations: inOrder(input), keys, finalReads: ofKeys.finalReads };
    const sessionJudge = new SessionJudge(whole);
    for (const promise of candidates.filter(isSessionModel))
      if (sessionJudge.judge(promise).valid === true) holding.add(promise);

    // The sequential models imply causal consistency. So they are tried from the weakest up, until one is not shown.
    const withFinalReads = { ...whole, finalReads: whole.finalReads.filter(({ isFinal }) => isFinal) };
    for (const promise of modelsAcrossKeys.filter((name) => !isSessionModel(name)).toReversed()) {
      if (promise === broken || broken === "causal" || !isShownToHold(withFinalReads, promise)) break;
      holding.add(promise);
    }
  }

  const hasSessions = whySessionsAreUnknown(input.operations) === null;
  const stillHolds = weakerModels.filter((name) => holding.has(name) && (hasSessions || !needsSessions(name)));
  return { ...result, stillHolds };
}

/** What the keys show about one model, each by itself. */
interface OfKeys {
  readonly promise: WeakerModel;
  readonly result: CheckerResult;
  readonly finalReads: readonly AgreedFinalRead[];
  /** The keys with answers that the order of their writes does not use, such as those of a cas. Smallest first. */
  readonly inexactKeys: readonly Pick<AcrossKeysInput, "operations" | "keys" | "finalReads">[];
}

/** Returns one entry for each promise, or an empty list if the budget ran out. */
function judgeKeys(
  input: KeysCheck,
  keys: readonly KeySequence[],
  promises: readonly WeakerModel[],
): readonly OfKeys[] {
  const check = { ...input, finalReads: finalReadsIn(input) };
  const judgeKey = (key: KeySequence) =>
    withScratch(bytesPerOperation * key.operations.length, (scratch) => {
      const judge = new KeyJudge(check, key, rowsOf(key.operations, input.initial, scratch));
      return promises.map((promise) => ({
        result: judge.judge(promise),
        finalRead: judge.finalRead,
        key,
        isExact: judge.isExact,
      }));
    });

  const byKey = withinBudget(() => keys.map(judgeKey));
  if (byKey === null) return [];

  return promises.map((promise, index) => {
    const results = byKey.flatMap((ofKey) => ofKey[index]?.result ?? []);
    const finalReads = byKey.flatMap((ofKey) => ofKey[index]?.finalRead ?? []);
    const inexactKeys = byKey
      .flatMap((ofKey) => ofKey[index] ?? [])
      .filter(({ isExact }) => !isExact)
      .map(({ key, finalRead }) => ({
        operations: key.operations,
        keys: [key],
        finalReads: finalRead ? [finalRead] : [],
      }));
    return { promise, result: combineKeys(promise, results), finalReads, inexactKeys: smallestFirst(inexactKeys) };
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
  const message = `${spansKeys(promise) ? "All keys together satisfy" : "Each key by itself satisfies"} the model ${promise}.`;
  const warnings = [...new Set(results.flatMap((result) => result.warnings ?? []))];
  return {
    ...resultOf(checkerName, notConverged, undefined, unknown),
    ...(warnings.length > 0 && { warnings }),
    ...(notConverged.length > 0 ? { isBoundByTime: true } : { message }),
  };
}
