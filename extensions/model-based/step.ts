// Calls the `step` of a user's operation, and refuses the mistakes that would otherwise get a correct system accused.
import type { JsonValue } from "../../cluster/index.js";
import { messageOf } from "../../common/index.js";
import { notJsonIn } from "../../history/index.js";
import type { Crash, ModelOperation, ObjectModel, ObjectRequest, StepResult } from "./model.js";

export function operationOf({ name, operations }: ObjectModel, request: ObjectRequest): ModelOperation {
  const operation = operations[request.function];
  if (operation === undefined) throw new Error(`the model ${name} has no operation ${request.function}`);
  return operation;
}

/**
 * Freezes a value with all its parts. Possible states share their parts, so a model that changed one would change all.
 * Throws if the value is not JSON, because states are compared by their JSON text, in which every Map looks the same.
 */
export function frozenJson<Value>(value: Value): Value {
  const nonJson = notJsonIn(value);
  if (nonJson !== null) throw new Error(`it has made ${nonJson}, but states, inputs and outputs must be JSON values`);

  freezeDeeply(value);
  return value;
}

function freezeDeeply(value: unknown): void {
  if (typeof value !== "object" || value === null || Object.isFrozen(value)) return;

  Object.freeze(value);
  for (const part of Object.values(value)) freezeDeeply(part);
}

/** Calls a function of a model. An error then begins with `what`, which names that function. */
export function calling<Result>(what: string, call: () => Result): Result {
  try {
    return call();
  } catch (error) {
    throw new Error(`${what} has failed: ${messageOf(error)}`, { cause: error });
  }
}

/** Throws if the model has a mistake. */
export function statesAfterCrash(model: ObjectModel, state: unknown, crash: Crash): readonly unknown[] {
  return calling("`afterCrash`", () => {
    const states: unknown = model.afterCrash === undefined ? [state] : model.afterCrash(state, crash);
    // A state that is a list itself would otherwise pass for a list of states.
    if (!Array.isArray(states) || states.length === 0 || states === state)
      throw new Error("it must return a list of at least one state, such as [state]");
    return states.map(frozenJson);
  });
}

const isStepResult = (result: unknown): boolean =>
  typeof result === "object" &&
  result !== null &&
  !(result instanceof Promise) &&
  Object.keys(result).every((name) => name === "state" || name === "output");

/** All that the request may do in this state. `seen` is undefined if it got no answer. Throws if the model has a mistake. */
export function resultsOfStep(
  model: ObjectModel,
  state: unknown,
  request: ObjectRequest,
  seen: JsonValue | undefined,
): readonly Required<StepResult>[] {
  const operation = operationOf(model, request);

  const complete = (result: StepResult): Required<StepResult> => {
    if (!isStepResult(result)) throw new Error("it must return { state, output }, or a list of such objects");

    const { state: next = state, output = null } = result;
    if (next !== state && operation.kind !== "write") throw new Error("only a write may return a new state");
    return { state: next === state ? state : frozenJson(next), output: frozenJson(output) };
  };

  return calling(`\`step\` of ${request.function}`, () =>
    [operation.step(state, request.input, seen)].flat().map(complete),
  );
}
