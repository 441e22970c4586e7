// `check`, the library's entry for a history that a user has recorded: it judges the history against a model.
//
// A check may take minutes, and it runs in the user's process. So it works in slices of a few milliseconds, key by key,
// and lets the event loop run between them. That keeps timers, progress reports and an AbortSignal working.
//
// Some files can be read in two ways, for example if it is unclear what the answer of a write means. Both readings are
// then judged, and the result stands only if they agree.
import {
  MalformedHistory,
  orMalformed,
  unjudgedIn,
  type HistoryDocument,
  type HistoryEvent,
  type JsonValue,
  type Operation,
} from "../history/index.js";
import type { BudgetLimits } from "./common/budget.js";
import type { WeakerModel } from "./common/consistency.js";
import { Deadline } from "./common/deadline.js";
import { promisedConsistencyIn } from "./common/events.js";
import type { DefinedModel, FunctionTable } from "./models/define-model.js";
import type { EngineName } from "./engines/engine.js";
import {
  asJson,
  initialOf,
  isDocument,
  operationsIn,
  requireJson,
  requireKnownOptions,
  type GivenHistory,
  type RecordedOperation,
} from "./given-history.js";
import { byClock } from "./explain/describe-violation.js";
import {
  joined,
  judgeKeyByKey,
  malformedResult,
  unknownResult,
  type LinearizabilityResult,
} from "./linearizability/linearizability.js";
import { modelNamed, resolveModel } from "./models/index.js";
import { problemOfInitial, anyValue } from "./common/model-traits.js";
import type { AnyModel } from "./common/model.js";
import { withIsValid, type WithIsValid } from "./common/is-valid.js";
import { withWarnings } from "./common/verdict.js";
import { weakerModelsChecker } from "./common/weaker-models.js";

export type { RecordedOperation };

/** How far a check has come. `keys` and `operations` are the totals of the history. */
export interface CheckProgress {
  readonly keys: number;
  readonly keysJudged: number;
  readonly operations: number;
  readonly operationsJudged: number;
  /** Keys found inconsistent so far. */
  readonly violations: number;
  /** The states that the search has visited so far, over all keys. */
  readonly configurations: number;
}

/** The third argument of `check`. */
export interface CheckOptions {
  /** What a register promises, such as "regular". Default: the model in the history's header, or "linearizable". */
  readonly consistency?: "linearizable" | WeakerModel;
  /** The initial value of every key. Default: the value in the history's header, or null. */
  readonly initial?: JsonValue;
  /**
   * The limits of the check. `timeMs` and `memoryMb` apply to the whole history, and `configurations` is the number of
   * states that the search may visit for each key. A key that exceeds a limit is unknown.
   */
  readonly budget?: BudgetLimits;
  /** How to search. Default: chosen for each key, and reported in the key's result. */
  readonly engine?: EngineName;
  /** Ends the check between two keys, and rejects the promise with the signal's reason. */
  readonly signal?: AbortSignal;
  /** Called after each key. */
  readonly onProgress?: (progress: CheckProgress) => void;
  /** The time for explaining one key's violation, in milliseconds. Default 5,000. */
  readonly explainMs?: number;
}

/** The length of a slice. Once the check has worked this long, it lets the event loop run before the next key. */
const sliceMs = 20;

/**
 * Checks whether a history is linearizable, or satisfies the weaker `consistency` of the options. The result's `valid`
 * is:
 * - true, with an order of each key's operations that explains all answers. If Minos had to give up that search for a
 *   set, a counter or a queue, `proved` names the weaker property that it has checked instead;
 * - false, with the operations that contradict each other;
 * - "unknown", if a budget ran out, the history is malformed or can mean two things, or no answer
 *   could have contradicted the model.
 *
 * In a condition, use `isValid`, which is false for "unknown".
 *
 * Rejects if the name of the model or of an option is unknown, the signal aborts, or your model throws. A separate
 * verifier tests each result. If it disagrees, that is a bug in Minos, and the promise rejects too.
 *
 * @example
 * ```ts
 * import { check } from "minos-checker";
 *
 * const result = await check(
 *   [
 *     { process: 0, function: "put", input: 1, output: null, callNs: 0, returnNs: 10 },
 *     { process: 1, function: "get", input: null, output: null, callNs: 20, returnNs: 30 },
 *   ],
 *   "register",
 * );
 * console.log(result.isValid); // false: the get misses a put that had already returned
 * ```
 */
export function check<State, Functions extends FunctionTable<Functions>>(
  history: readonly RecordedOperation<Functions>[],
  model: DefinedModel<State, Functions>,
  options?: CheckOptions,
): Promise<WithIsValid<LinearizabilityResult>>;
export function check(
  history: HistoryDocument | readonly HistoryEvent[] | readonly Operation[] | readonly RecordedOperation[],
  model: string | AnyModel,
  options?: CheckOptions,
): Promise<WithIsValid<LinearizabilityResult>>;
export async function check(
  history: HistoryDocument | readonly object[],
  model: string | AnyModel,
  options: CheckOptions = {},
): Promise<WithIsValid<LinearizabilityResult>> {
  const slices = checkInSlices(history as GivenHistory, model, options);
  for (;;) {
    const step = slices.next();
    if (step.done === true) return withIsValid(step.value);
    await new Promise((resolve) => setImmediate(resolve));
  }
}

/** The work of `check`. It yields after each slice of time, so a caller decides whether to wait for the event loop. */
export function* checkInSlices(
  history: GivenHistory,
  model: string | AnyModel,
  options: CheckOptions,
  deadline = new Deadline(options.budget?.timeMs),
): Generator<void, LinearizabilityResult> {
  requireKnownOptions(options, ["consistency", "initial", "budget", "engine", "signal", "onProgress", "explainMs"]);
  const judged = yield* checkOneReading(history, model, options, deadline);

  // A document, which a reader has made from a file, already warns of the fields that are not judged.
  const { warnings, ambiguities } =
    "ambiguities" in history
      ? { warnings: [], ambiguities: history.ambiguities }
      : findUnjudgedFields(isDocument(history) || judged.valid === "unknown" ? [] : history, model);
  let result = withWarnings(judged, warnings);

  for (const { other, problem } of ambiguities) {
    // Without `other`, the records have a second possible meaning, but no model can judge it, so there is no result to
    // compare with. A valid result stands. A violation does not, because it may come from misreading the records.
    if (other === undefined && result.valid !== false) continue;

    const otherReading = other?.();
    const isReadable = otherReading !== undefined && !(otherReading instanceof Error);
    // This recurses, because the other reading may be ambiguous itself.
    const otherResult = isReadable ? yield* checkInSlices(otherReading, model, options, deadline) : null;
    if (otherResult?.valid !== result.valid) return malformedResult(new MalformedHistory(problem));
    // A violation that only one of the readings shows is in doubt.
    if (otherResult.violations.length < result.violations.length) result = otherResult;
  }
  return result;
}

/** Finds the fields of a user's records that Minos does not judge, although they may change what a record means. */
function findUnjudgedFields(history: readonly object[], model: string | AnyModel) {
  // A user's model may judge every field of an input or an output, so inputs and outputs are hidden from `unjudgedIn`.
  const isUserModel = typeof model !== "string" && modelNamed(model.name) !== model;
  return unjudgedIn(isUserModel ? history.map((record) => ({ ...record, input: null, output: null })) : history);
}

/** Validates the history and the initial value, and returns the operations. Throws MalformedHistory. */
function validatedOperations(history: GivenHistory, model: AnyModel, options: CheckOptions): readonly Operation[] {
  const operations = operationsIn(history, model);
  requireJson(options.initial ?? initialOf(history), "the initial value");

  const problem = problemOfInitial(model.name, model.initialValues ?? anyValue, options.initial ?? null);
  if (problem !== null) throw new MalformedHistory(problem);
  return operations;
}

/** The events of a history. A list of operations has none. */
function eventsIn(history: GivenHistory): readonly HistoryEvent[] {
  if (isDocument(history)) return history.events;
  const holdsOperations = "callNs" in Object(history[0]);
  return holdsOperations ? [] : (history as readonly HistoryEvent[]);
}

/** Judges the history as it was read, whether or not it has a second meaning. */
function* checkOneReading(
  history: GivenHistory,
  modelOrName: string | AnyModel,
  options: CheckOptions,
  deadline: Deadline,
): Generator<void, LinearizabilityResult> {
  const { signal } = options;
  signal?.throwIfAborted();
  const model = resolveModel(modelOrName);
  const operations = orMalformed(() => validatedOperations(history, model, options));
  if (operations instanceof MalformedHistory) return malformedResult(operations);

  const progress = { operationsJudged: 0, violations: 0, configurations: 0 };
  const onVisited = (configurations: number): void => {
    progress.configurations += configurations;
  };
  const initial = asJson(options.initial ?? initialOf(history));
  // `isChosen` tells the engines whether the user has set the time limit.
  const budget = { ...options.budget, onVisited, isChosen: options.budget?.timeMs !== undefined };
  const events = eventsIn(history);
  const clock = isDocument(history) ? history.reading.clock : "times";
  const format = isDocument(history) ? history.format : undefined;
  // `others` normally holds the events that are neither calls nor completions, but it may hold all events.
  const input = { operations, events, others: events, initial, budget, clock, format };

  const { consistency = promisedConsistencyIn(events) ?? "linearizable" } = options;
  if (consistency !== "linearizable") {
    const result = deadline.during(() => weakerModelsChecker().check(input, model, consistency));
    // `byClock` rewords the messages for a history that has only an order of events, and no real times.
    return byClock({ ...result, keys: [] }, operations, clock);
  }

  const keyByKey = judgeKeyByKey(operations, model, { ...options, initial, budget });
  const keyResults: LinearizabilityResult[] = [];
  /** Judges keys until all are done, or until the time of one slice is over. */
  const judgeSlice = (): LinearizabilityResult | "unfinished" => {
    const beganMs = performance.now();
    for (;;) {
      const step = keyByKey.next();
      if (step.done === true) return step.value;

      const [keyResult, keyCount] = step.value;
      keyResults.push(keyResult);
      progress.operationsJudged += keyResult.keys[0]?.operations ?? 0;
      progress.violations += keyResult.violations.length;
      const totals = { keys: keyCount, keysJudged: keyResults.length, operations: operations.length };
      options.onProgress?.({ ...totals, ...progress });

      // After the last key, the next step only returns the result, so there is no reason to pause or to abort.
      if (keyResults.length === keyCount) continue;
      if (performance.now() - beganMs > sliceMs) return "unfinished";
      signal?.throwIfAborted();
    }
  };
  // If the deadline stops a slice, the keys that are left are unknown, and the violations found so far still count.
  const resultAfterTimeout = () => joined([...keyResults, unknownResult(deadline.missedBy("the check"))]);

  for (;;) {
    const result = deadline.enforced(judgeSlice) ?? resultAfterTimeout();
    if (result !== "unfinished")
      return byClock(weakerModelsChecker().withModelsThatHold(result, input, model), operations, clock);
    yield;
    signal?.throwIfAborted();
  }
}
