// The checker of linearizability as a workload chooses it. It wraps the search in the `Checker` interface, and declares
// the name of its model, so that `minos check` can judge the stored history of a run in the same way.
import { checkFailedButSeen } from "./checkers/failed-but-seen.js";
import { attemptsOf, leaderChanges, startOfPhase } from "./common/events.js";
import { composeResults, resultsOf, type Checker } from "./common/checker.js";
import { isWeaker } from "./common/consistency.js";
import type { Recorded } from "./common/judge-input.js";
import { keysIn } from "./common/keys.js";
import { anyValue, withModel, type ModelOption } from "./common/model-traits.js";
import type { AnyModel } from "./common/model.js";
import { listsOf, withSequences } from "./common/packed-run.js";
import { canonical } from "./common/values.js";
import type { CheckerResult, KeyResult, Violation } from "./common/verdict.js";
import { GrowingHistory } from "./linearizability/growing-history.js";
import { checkLinearizability, type LinearizabilityResult } from "./linearizability/linearizability.js";
import * as models from "./models/index.js";
import { measureCorruptions } from "./strength/corruptions.js";
import { weakerModelsChecker } from "./common/weaker-models.js";

/**
 * Returns a checker which requires that each key behaves like a single copy of the model, and that each operation takes
 * effect between its call and its answer. `model` is the name of a built-in model, such as "cas-register", "counter" or
 * "set", or the result of `defineModel`. If the test's `consistency` is weaker than linearizable, a register has to
 * satisfy only that.
 *
 * Throws an Error for any other model.
 *
 * @example
 * ```ts
 * import { linearizable } from "minos-suite";
 *
 * // The `checker` of a workload whose clients call get, put and cas.
 * const checker = linearizable("cas-register");
 * ```
 */
export function linearizable(model: string | AnyModel): Checker {
  const resolvedModel = models.resolveModel(model);
  const { functions, initialValues: initial = anyValue } = resolvedModel;
  const options: ModelOption[] = ["consistency", "convergence", "writeAnswer"];
  if (functions?.includes("cas")) options.push("failedCas");
  // `checkPrefix` is called again and again while a run goes on, and continues where its last call stopped. A run
  // passes the same growing list of operations each time, so that list is the key under which its progress is kept.
  const growingHistories = new WeakMap<object, GrowingHistory>();

  return withModel(functions === undefined ? undefined : resolvedModel.name, {
    name: "linearizability",
    question: `whether the answers are linearizable for the model \`${resolvedModel.name}\``,
    functions,
    traits: {
      initial,
      options,
      // `withModel` makes a result unknown unless some operation proves that a write took effect. The search has such a
      // rule of its own: it answers unknown if no operation changed the model's state. So every operation passes here.
      provesWrite: () => true,
    },
    checkPrefix(run) {
      if (isWeaker(run.consistency))
        return weakerModelsChecker().check(withSequences(run), resolvedModel, run.consistency, true);

      const { operations } = listsOf(run);
      const history = growingHistories.getOrInsertComputed(
        operations,
        () => new GrowingHistory(resolvedModel, run.initial),
      );
      return history.check(operations, run.budget);
    },
    check(run) {
      const { consistency = "linearizable" } = run;
      if (consistency !== "linearizable")
        return weakerModelsChecker().check(withSequences(run), resolvedModel, consistency);

      const searchChecker: Checker = {
        name: "linearizability",
        check: (copy) => searchAndMeasure(copy, resolvedModel),
      };
      const searchResults = resultsOf(searchChecker, run);
      return composeResults([...searchResults, ...findFailedButSeen(run, resolvedModel, searchResults)]);
    },
  });
}

/**
 * Searches for a linearization of each key. A valid result also gets measures of how likely a wrong answer would have
 * been caught (strength/corruptions.ts). A violation also gets the weaker consistency models that the history keeps.
 */
function searchAndMeasure(run: Recorded, model: AnyModel): CheckerResult {
  const result = search(run, model);
  if (result.valid !== true) return weakerModelsChecker().withModelsThatHold(result, withSequences(run), model);
  return { ...result, measures: measureCorruptions(withSequences(run), model, result.keys) };
}

function search(run: Recorded, model: AnyModel): LinearizabilityResult {
  const { initial, budget, engine, logs = null, isUnsettled = false } = run;
  const { operations, events, others } = listsOf(run);
  return checkLinearizability(operations, model, {
    initial,
    attemptsOf: (operation) => attemptsOf(events, operation),
    leaderChangesNs: leaderChanges(others).map(({ time }) => time),
    // The search is told when the system had recovered from all faults. The final reads begin at that moment.
    settledNs: isUnsettled ? null : startOfPhase(others, "final-read"),
    logOnKey: logs === null || isUnsettled ? undefined : (key) => logs.onKey(key),
    budget,
    engine,
  });
}

/** The models whose values `checkFailedButSeen` understands. */
const failedButSeenModels: readonly AnyModel[] = [models.register, models.casRegister, models.kv];

/** Looks for reads of failed writes. This needs no search, so it works even where the search ran out of budget. */
function findFailedButSeen(
  run: Recorded,
  model: AnyModel,
  searchResults: readonly CheckerResult[],
): readonly CheckerResult[] {
  // If the search found malformed operations or crashed, this check could misread them too, so it is skipped.
  const reasons = searchResults.flatMap(({ unknown }) => unknown);
  const isRejected = reasons.some(({ code }) => code === "malformed" || code === "checker-threw");
  if (isRejected || !failedButSeenModels.includes(model)) return [];

  const checker = failedButSeenChecker(searchResults.flatMap(({ keys = [] }) => keys));
  const knownViolations = searchResults.flatMap(({ violations }) => violations);
  return resultsOf(checker, run).map((result) => withoutRepeats(result, knownViolations));
}

/**
 * Makes the checker for reads of failed writes. The checker skips each key for which the search found a linearization,
 * because such a key cannot have a read of a failed write.
 */
function failedButSeenChecker(keyResults: readonly KeyResult[]): Checker {
  return {
    name: "failed-but-seen",
    check(run) {
      const linearized = keyResults.filter(({ linearization }) => linearization !== null);
      const linearizedKeys = new Set(linearized.map(({ key }) => canonical(key)));
      const remainingKeys = keysIn(listsOf(run).operations).filter(({ key }) => !linearizedKeys.has(canonical(key)));
      return checkFailedButSeen(remainingKeys, run.initial);
    },
  };
}

/** Drops each violation whose class and key are already among the known ones. */
function withoutRepeats(result: CheckerResult, knownViolations: readonly Violation[]): CheckerResult {
  const idOf = ({ class: name, key }: Violation): string => `${name} ${canonical(key)}`;
  const knownIds = new Set(knownViolations.map(idOf));
  return { ...result, violations: result.violations.filter((violation) => !knownIds.has(idOf(violation))) };
}
