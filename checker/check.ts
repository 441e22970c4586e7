// The public entry: judges a history against a model, and keeps the types of a user's model.
import {
  MalformedHistory,
  operationsOf,
  type HistoryDocument,
  type HistoryEvent,
  type JsonValue,
  type Operation,
} from "../history/index.js";
import type { BudgetLimits } from "./common/budget.js";
import type { AnyFunctions, DefinedModel, FunctionTable } from "./models/define-model.js";
import type { EngineName } from "./engines/engine.js";
import { byClock } from "./explain/in-words.js";
import { judgeKeyByKey, malformedResult, type LinearizabilityResult } from "./linearizability/linearizability.js";
import { resolveModel } from "./models/index.js";
import type { AnyModel } from "./common/model.js";

/**
 * One operation, as your test or tool records it.
 * Times are safe integers from one clock. Use nanoseconds, so that messages show correct seconds.
 * `returnNs` is null if the operation got no answer and its outcome is unknown.
 */
export type RecordedOperation<Functions extends FunctionTable<Functions> = AnyFunctions> = {
  [Name in keyof Functions & string]: {
    /** The sequential client. It must not call again after an operation of unknown outcome. */
    readonly process: number;
    readonly function: Name;
    /** Default null: one object only. */
    readonly key?: JsonValue;
    readonly input: Functions[Name]["input"];
    readonly callNs: number;
  } & (
    | { readonly outcome?: "ok"; readonly output: Functions[Name]["output"]; readonly returnNs: number }
    /** It certainly did not happen. */
    | { readonly outcome: "fail"; readonly returnNs: number }
    | { readonly outcome?: "info"; readonly returnNs: null }
  );
}[keyof Functions & string];

export interface CheckProgress {
  readonly keys: number;
  readonly keysJudged: number;
  readonly operations: number;
  readonly operationsJudged: number;
  /** Keys found inconsistent so far. */
  readonly violations: number;
  /** Visited so far, in all keys. */
  readonly configurations: number;
}

export interface CheckOptions {
  /** The initial value of every key. Default: the value in the history's header, or null. */
  readonly initial?: JsonValue;
  /**
   * Limits time and memory for the whole check, and configurations for each key.
   * A key that exceeds a limit is unknown.
   */
  readonly budget?: BudgetLimits;
  /** Default: chosen for each key, and reported in the key's result. */
  readonly engine?: EngineName;
  /** Ends the check between two keys, and rejects the promise with the signal's reason. */
  readonly signal?: AbortSignal;
  /** Called after each key. */
  readonly onProgress?: (progress: CheckProgress) => void;
  /** Time for explaining one key's violation. Default 5,000. */
  readonly explainMs?: number;
}

/** After this time, the check yields to the event loop between two keys. */
const sliceMs = 20;

/**
 * Checks whether a history is linearizable. The result's `valid` is:
 * - true, with a linearization of each key;
 * - false, with an explained core;
 * - "unknown", if a budget ran out, the history is malformed, or no answer could have contradicted
 *   the model.
 *
 * Rejects if the model's name is unknown, the signal aborts, or your model throws. It also rejects
 * if the verifier refutes an engine's answer, which is a bug in Minos.
 */
export function check<State, Functions extends FunctionTable<Functions>>(
  history: readonly RecordedOperation<Functions>[],
  model: DefinedModel<State, Functions>,
  options?: CheckOptions,
): Promise<LinearizabilityResult>;
export function check(
  history: HistoryDocument | readonly HistoryEvent[] | readonly Operation[] | readonly RecordedOperation[],
  model: string | AnyModel,
  options?: CheckOptions,
): Promise<LinearizabilityResult>;
export async function check(
  given: HistoryDocument | readonly object[],
  model: string | AnyModel,
  options: CheckOptions = {},
): Promise<LinearizabilityResult> {
  const history = given as GivenHistory;
  const { signal } = options;
  signal?.throwIfAborted();
  const chosen = resolveModel(model);
  let operations: readonly Operation[];
  try {
    operations = operationsIn(history);
  } catch (error) {
    if (!(error instanceof MalformedHistory)) throw error;
    return malformedResult(error);
  }
  const totals = {
    operations: operations.length,
    keysJudged: 0,
    operationsJudged: 0,
    violations: 0,
    configurations: 0,
  };
  const onVisited = (configurations: number): void => void (totals.configurations += configurations);
  const initial = options.initial ?? initialOf(history);
  const judging = judgeKeyByKey(operations, chosen, { ...options, initial, budget: { ...options.budget, onVisited } });
  for (let sliceBeganMs = performance.now(); ;) {
    const step = judging.next();
    if (step.done === true)
      return byClock(step.value, operations, isDocument(history) ? history.reading.clock : "times");
    const [result, keys] = step.value;
    totals.keysJudged += 1;
    totals.operationsJudged += result.keys[0]?.operations ?? 0;
    totals.violations += result.violations.length;
    options.onProgress?.({ keys, ...totals });
    if (totals.keysJudged === keys) continue;
    if (performance.now() - sliceBeganMs > sliceMs) {
      await new Promise((resolve) => setImmediate(resolve));
      sliceBeganMs = performance.now();
    }
    signal?.throwIfAborted();
  }
}

/** The accepted forms of a history. Operations read from a file count as recorded operations. */
export type GivenHistory = HistoryDocument | readonly HistoryEvent[] | readonly RecordedOperation[];

function isDocument(history: GivenHistory): history is HistoryDocument {
  return !Array.isArray(history);
}

/** The initial value in a history's header, or null without a header. */
export function initialOf(history: GivenHistory): JsonValue {
  if (isDocument(history)) return history.initial;
  const [first] = history;
  return first !== undefined && "type" in first && first.type === "header" ? first.initial : null;
}

/** The operations of a history in any accepted form. Throws MalformedHistory. */
export function operationsIn(history: GivenHistory): readonly Operation[] {
  if (isDocument(history)) return history.operations;
  const events: HistoryEvent[] = [];
  const recorded: RecordedOperation[] = [];
  for (const item of history) {
    if ("type" in item) events.push(item);
    else recorded.push(item);
  }
  if (events.length > 0 && recorded.length > 0) throw new Error("a history holds events or operations, not both");
  return events.length > 0 ? operationsOf(events) : recorded.map(operationOf);
}

const needed = ["process", "function", "callNs", "returnNs"] as const;
const optional = ["index", "key", "input", "output", "outcome", "error", "node", "callEvent", "returnEvent"];
const known: ReadonlySet<string> = new Set([...needed, ...optional]);

/** Reports missing and unknown fields, because JavaScript callers have no type check. */
function checkFields(recorded: RecordedOperation, index: number): void {
  const fields: Readonly<Record<string, unknown>> = recorded;
  const unexpected = Object.keys(fields).filter((name) => !known.has(name));
  // A `get` needs no input, but an input under a wrong name must not be ignored.
  const wanted = unexpected.length > 0 ? [...needed, "input"] : needed;
  const missing = wanted.filter(
    (name) => fields[name] === undefined && !(name === "returnNs" && fields["outcome"] === "info"),
  );
  if (missing.length === 0) return;
  const list = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(", ");
  const found = unexpected.length === 0 ? "" : `; found ${list(unexpected)}`;
  throw new MalformedHistory(
    `operation ${index}: ${list(missing)} ${missing.length === 1 ? "is" : "are"} missing${found}`,
  );
}

/** Fills in the fields that a user's history may omit. */
function operationOf(recorded: RecordedOperation, index: number): Operation {
  checkFields(recorded, index);
  const { process, function: name, key = null, callNs, returnNs } = recorded;
  const input = (recorded.input as JsonValue | undefined) ?? null;
  const outcome = recorded.outcome ?? (returnNs === null ? "info" : "ok");
  const output = outcome === "ok" && "output" in recorded ? (recorded.output ?? null) : null;
  return {
    index,
    node: null,
    error: null,
    callEvent: index,
    returnEvent: null,
    ...recorded,
    process,
    function: name,
    key,
    input,
    output,
    outcome,
    callNs,
    returnNs: outcome === "info" ? null : returnNs,
  };
}
