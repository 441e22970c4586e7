// Checks linearizability (Herlihy and Wing, 1990). A history is linearizable exactly if each of its keys is, so the
// keys are judged one by one, the smallest first. An engine (checker/engines/) looks for a linearization of a key, and
// checker/explain/ describes a violation and reduces it to its "core", the few operations that contradict each other.
// The independent verifier (checker/verifier/) checks the linearization or the core.
import { toArray, ListView, type JsonValue, type Operation, type ReadonlyList } from "../../history/index.js";
import { Budget, BudgetExhausted, withinBudget, type WatchedLimits } from "../common/budget.js";
import { CertificateMismatch } from "../common/certificate.js";
import { Deadline, timeLeftMs } from "../common/deadline.js";
import {
  EngineDoesNotApply,
  firstEngine,
  judgeOperations,
  PartlyProved,
  type EngineAnswer,
  type EngineName,
} from "../engines/engine.js";
import type { ExplainInput } from "../explain/explain-register.js";
import { explainFound, explainViolation } from "../explain/explain-violation.js";
import type { LoggedCommand } from "../common/judge-input.js";
import { keysIn, refusedOperation, smallestFirst, type KeySequence } from "../common/keys.js";
import type { AnyModel, Model } from "../common/model.js";
import { casRegister, resolveModel } from "../models/index.js";
import { unknownUnlessObserved } from "../observation/observation.js";
import { withOneKey, type OneKey } from "./one-key.js";
import { verifyCore } from "../verifier/verifier-core.js";
import { registerSpecification, verifyLinearization, type Specification } from "../verifier/verifier.js";
import {
  composeValidity,
  resultOf,
  type CheckerResult,
  type KeyResult,
  type UnknownReason,
  type Validity,
  type Violation,
} from "../common/verdict.js";
import { runToCompletion, show } from "../common/values.js";
import { weakerModelsChecker } from "../common/weaker-models.js";

/** What a run knows apart from its operations. It is used only to classify a violation. */
type Circumstances = Pick<ExplainInput, "attemptsOf" | "leaderChangesNs" | "settledNs">;

export interface LinearizabilityOptions extends Partial<Circumstances> {
  /** The value of every key before the first operation. */
  readonly initial: JsonValue;
  readonly budget?: WatchedLimits | undefined;
  /**
   * The engine for all keys. If it cannot judge a key, that key is unknown.
   * Default: for each key, the first engine that applies.
   */
  readonly engine?: EngineName | undefined;
  /** Gives a key's commands in the system's replicated log, in order. Used only to classify a violation. */
  readonly logOnKey?: ((key: JsonValue) => readonly LoggedCommand[] | null) | undefined;
  /** The milliseconds for explaining one key's violation. Default 5,000. */
  readonly explainMs?: number | undefined;
  /** How many violated keys are explained in full; the others only get their core. Default 20. */
  readonly explainKeys?: number;
}

export interface LinearizabilityResult extends CheckerResult {
  readonly keys: readonly KeyResult[];
}

/**
 * Judges whether operations on any number of keys are linearizable, synchronously.
 * The result is "unknown" for malformed input, if the budget runs out, or if no answer could have contradicted the
 * model. Throws CertificateMismatch if the verifier rejects an engine's answer, which is a bug in Minos.
 */
export function checkLinearizability(
  operations: ReadonlyList<Operation>,
  model: string | AnyModel,
  options: LinearizabilityOptions,
): LinearizabilityResult {
  return new Deadline(options.budget?.timeMs).during(() =>
    runToCompletion(judgeKeyByKey(operations, resolveModel(model), options)),
  );
}

/** Judges the keys, and yields the result of each, together with the number of all keys. Returns the joined result. */
export function* judgeKeyByKey(
  operations: ReadonlyList<Operation>,
  model: AnyModel,
  options: LinearizabilityOptions,
): Generator<readonly [result: LinearizabilityResult, keys: number], LinearizabilityResult> {
  let toExplain = options.explainKeys ?? 20;

  const ofOnlyKey = withOneKey(operations, model, options.initial, (key, prepared) =>
    judgeKey(key, model, options, new Budget(options.budget), toExplain > 0, prepared),
  );
  if (ofOnlyKey !== null) {
    yield [ofOnlyKey, 1];
    return unknownUnlessObserved(ofOnlyKey, operations, model, options.initial, [{ key: null, operations }]);
  }

  const malformed = refusedOperation(operations, model);
  if (malformed !== null) return malformedResult(malformed);

  const budget = new Budget(options.budget);
  const judged = new Map<KeySequence, LinearizabilityResult>();
  const keys = keysIn(operations, model.partition);
  for (const key of smallestFirst(keys)) {
    const result = judgeKey(key, model, options, budget, toExplain > 0);
    toExplain -= result.violations.length;
    judged.set(key, result);
    yield [result, keys.length];
  }

  const judgedAll = joined(keys.flatMap((key) => judged.get(key) ?? []));
  const whole = judgedAll.valid === true ? withWeakerProofNoted(judgedAll) : judgedAll;
  return unknownUnlessObserved(whole, operations, model, options.initial, keys);
}

/** Combines the results of several keys into one. */
export function joined(results: readonly LinearizabilityResult[]): LinearizabilityResult {
  return {
    checker: "linearizability",
    valid: composeValidity(results.map(({ valid }) => valid)),
    violations: results
      .flatMap(({ violations }) => violations)
      .sort((left, right) => (left.timeNs ?? Infinity) - (right.timeNs ?? Infinity)),
    unknown: results.flatMap(({ unknown }) => unknown),
    keys: results.flatMap(({ keys }) => keys),
  };
}

/**
 * Adds a note to a valid result if some keys have no linearization to show. For those, the direct check of the
 * model has proved only a weaker property, and the search has not ended.
 */
function withWeakerProofNoted(result: LinearizabilityResult): LinearizabilityResult {
  const partly = result.keys.filter(({ linearization }) => linearization === null);
  if (partly.length === 0) return result;
  const proved = [...new Set(partly.map(({ reason }) => reason))].join("; or that ");
  const where = result.keys.length === 1 ? "" : ` for ${partly.length} of ${result.keys.length} keys`;
  const message = `Linearizability is not proved${where}, because the search did not end. Minos proved that ${proved}.`;
  return { ...result, proved, message };
}

/** A key's violations, the reason why it is unknown, the weaker property that holds, or null if it is linearizable. */
type KeyOutcome = readonly Violation[] | UnknownReason | PartlyProved | null;

/** The result for one key: a linearization, or why there is none. */
function resultOfKey(
  { key, operations }: KeySequence,
  engine: string,
  durationMs: number,
  linearization: readonly number[] | null,
  outcome: KeyOutcome,
): LinearizabilityResult {
  const isValid = outcome === null || outcome instanceof PartlyProved;
  const unknown = !isValid && "code" in outcome ? [outcome] : [];
  const violations = isValid || "code" in outcome ? [] : outcome;
  const valid: Validity = isValid || (violations.length > 0 ? false : "unknown");
  const reason = outcome instanceof PartlyProved ? outcome.proved : ((violations[0] ?? unknown[0])?.message ?? null);
  const result = { key, valid, operations: operations.length, engine, durationMs, linearization, reason };
  return { checker: "linearizability", valid, violations, unknown, keys: [result] };
}

export function unknownResult(reason: UnknownReason): LinearizabilityResult {
  return { ...resultOf("linearizability", [], undefined, [reason]), keys: [] };
}

export const malformedResult = ({ message }: Error) => unknownResult({ code: "malformed", message });

/** The operations of a key are copied from the history's columns into objects, unless it has more than this many. */
const maxUnpackedOperations = 30_000;

/**
 * Judges one key, and has the answer verified. `packed` holds the key's operations as the history stores them, which
 * may be in columns and not as objects. Without `explain`, a violation gets only a short time for its explanation.
 * `prepared` holds the register engines' form of the key, if one-key.ts has already built it.
 */
function judgeKey(
  packed: KeySequence,
  originalModel: AnyModel,
  options: LinearizabilityOptions,
  budget: Budget,
  explain: boolean,
  prepared: OneKey | null = null,
): LinearizabilityResult {
  // Engines read each operation several times, which is fastest from objects. But objects take much memory, so a long
  // key stays packed if its engine can read it that way, as those of registers and the direct checks can.
  const staysPacked =
    (originalModel.register || originalModel.directCheck !== undefined) &&
    packed.operations.length > maxUnpackedOperations;
  const untranslated = staysPacked ? packed : { key: packed.key, operations: toArray(packed.operations) };

  // Some models can be translated into a register, whose engines are faster than the general search.
  const translated = originalModel.asRegister?.(toArray(untranslated.operations)) ?? null;
  const history = translated === null ? untranslated : { key: untranslated.key, operations: translated };
  const model = translated === null ? originalModel : casRegister;
  let engine: EngineName = options.engine ?? firstEngine(model);

  const startedMs = performance.now();
  const keyBudget = budget.part({});
  const result = (linearization: readonly number[] | null, outcome: KeyOutcome) =>
    resultOfKey(history, engine, performance.now() - startedMs, linearization, outcome);

  try {
    const { operations } = history;
    const onEngine = (used: EngineName): void => {
      engine = used;
    };
    const requested = options.engine ?? null;
    const { answer } = judgeOperations(operations, model, options.initial, keyBudget, requested, onEngine, prepared);
    if (answer.valid) {
      const order = indicesOf(answer.order, history === untranslated ? packed.operations : operations, prepared);
      linearizationCheck(model, options.initial)(history, order);
      if (history !== untranslated) linearizationCheck(originalModel, options.initial)(untranslated, order);
      return result(order, null);
    }

    // The explanation gets at most half of the time that is left, because the verifier still has to follow.
    const timeMs = Math.min(timeLeftMs() / 2, explain ? (options.explainMs ?? 5_000) : 300);
    const original = history === untranslated ? null : toArray(untranslated.operations);
    const asRegister = explainLoosely(untranslated, model, options, timeMs);
    return result(null, asRegister ?? explainKey(history, original, model, options, answer, timeMs));
  } catch (error) {
    return result(null, error instanceof PartlyProved ? error : whyUnknown(error, history, keyBudget));
  }
}

/**
 * Translates positions in the list `operations` into the `Operation.index` of the operations there. `prepared`, if it
 * is not null, already knows the index at each position.
 */
export function indicesOf(
  positions: readonly number[] | Int32Array,
  operations: ReadonlyList<Operation>,
  prepared: OneKey | null,
): number[] {
  if (prepared !== null && prepared.indices === null) return Array.from(positions);
  const known = prepared?.indices ?? (operations instanceof ListView ? operations.indices : null);

  const indices: number[] = [];
  // Set the length in advance, because an array that grows by `push` reserves up to half as much memory again.
  indices.length = positions.length;
  for (let step = 0; step < positions.length; step++) {
    const position = positions[step] ?? operations.length;
    indices[step] = known?.[position] ?? operations.at(position)?.index ?? -1;
  }
  return indices;
}

/**
 * Tries to explain a key of another model as a register, which gives a more precise class of violation. The translation
 * is "loose": it drops the parts of answers that a register cannot express. Returns null if the translated key is
 * therefore linearizable, if the model has no translation, or if the time runs out.
 */
function explainLoosely(
  { key, operations: originals }: KeySequence,
  model: AnyModel,
  options: LinearizabilityOptions,
  timeMs: number,
): readonly Violation[] | null {
  const operations = model.asRegister?.(toArray(originals), true) ?? null;
  if (operations === null) return null;
  return withinBudget(() => {
    const { answer } = judgeOperations(operations, casRegister, options.initial, new Budget({ timeMs }));
    return answer.valid
      ? null
      : explainKey({ key, operations }, toArray(originals), casRegister, options, answer, timeMs);
  });
}

/** Why a key could not be judged. Rethrows unexpected errors. */
function whyUnknown(error: unknown, { key, operations }: KeySequence, budget: Budget): UnknownReason {
  if (error instanceof EngineDoesNotApply)
    return { code: "not-applicable", message: `key ${show(key)}: ${error.message}` };
  if (!(error instanceof BudgetExhausted)) throw error;
  const { reached, spent } = budget;
  const share = reached === null ? "" : `, ${Math.floor(100 * reached)} % of its events searched`;
  const howFar = `after ${spent} configurations of ${operations.length} operations${share}`;
  const message = `key ${show(key)}: the ${error.budget} budget ran out (${error.message}) ${howFar}`;
  return { code: "budget", message };
}

type Order = readonly number[] | Int32Array | Float64Array;

/**
 * Returns a function that has the verifier check a key's linearization, and throws CertificateMismatch if it is wrong.
 */
export function linearizationCheck(model: AnyModel, initial: JsonValue): (history: KeySequence, order: Order) => void {
  const checkAgainst =
    <State>(specification: Specification<State>) =>
    ({ operations, key }: KeySequence, order: Order): void => {
      const problem = verifyLinearization(specification, operations, order);
      if (problem === null) return;
      throw new CertificateMismatch(
        `the linearization of key ${show(key)} does not stand up to the verifier: ${problem}`,
      );
    };

  const { specificationInPlace } = model;
  // Such a specification keeps its state, so each key needs a new one.
  if (specificationInPlace !== undefined)
    return (history, order) => checkAgainst(specificationInPlace(initial))(history, order);
  return model.register
    ? checkAgainst(registerSpecification(initial))
    : model.open((opened) => checkAgainst(specificationOf(opened, initial)));
}

function specificationOf<State>(model: Model<State>, initial: JsonValue) {
  return {
    initial: model.initial(initial),
    step: (state: State, operation: Operation): State | undefined => {
      const after = model.step(state, operation);
      return after === "illegal" ? undefined : after.state;
    },
    text: (state: State) => model.identify(state),
  };
}

/**
 * Explains a violation and verifies its core. `found` is the engine's answer. If the operations were translated into
 * those of a register, `original` holds them as they were before, and otherwise it is null.
 */
function explainKey(
  { key, operations }: KeySequence,
  original: readonly Operation[] | null,
  model: AnyModel,
  options: LinearizabilityOptions,
  found: EngineAnswer & { readonly valid: false },
  timeMs: number,
): readonly Violation[] {
  const { initial, attemptsOf = () => null, leaderChangesNs = [], settledNs = null, logOnKey = () => null } = options;
  const judgeWeaker = weakerModelsChecker().judgeKey;
  const input = { key, initial, attemptsOf, leaderChangesNs, settledNs, log: logOnKey(key), timeMs, judgeWeaker };
  const violations =
    found.found === undefined
      ? [explainViolation(model, { ...input, operations: toArray(operations) }, found, original ?? undefined)]
      : explainFound(model, input, operations, found.found);
  return violations.map((violation) => verifyViolation(violation, operations, model, initial, timeMs));
}

/** The verifier gets as long as the explanation, but at least this long, unless the deadline comes first. */
const minVerifyMs = 1_000;

/** Lets the verifier check the core of a violation, and notes in the certificate whether it was confirmed in time. */
function verifyViolation(
  violation: Violation,
  ofKey: ReadonlyList<Operation>,
  model: AnyModel,
  initial: JsonValue,
  timeMs: number,
): Violation {
  const { certificate } = violation;
  if (certificate === undefined) return violation;

  const operations = toArray(ofKey);
  const claim = { operations: violation.operations, context: certificate.context };
  const budget = new Budget({ timeMs: Math.max(minVerifyMs, timeMs) });
  const onStep = (): void => budget.spend(1);
  const checked = withinBudget(() =>
    model.register
      ? verifyCore(registerSpecification(initial), operations, claim, 1_000_000, onStep)
      : model.open((opened) => verifyCore(specificationOf(opened, initial), operations, claim, 300_000, onStep)),
  );

  // If the verifier finds the core consistent, Minos is broken and must not give a verdict.
  if (checked === "consistent")
    throw new CertificateMismatch(`the core of a violation does not stand up to the verifier: ${violation.message}`);
  return { ...violation, certificate: { ...certificate, verified: checked === "inconsistent" } };
}
