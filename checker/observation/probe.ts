// Finds out which operations of a user's model observe its state. It replays a linearization, and
// tries each answered operation with other answers and in other states.
import type { JsonValue, Operation } from "../../history/index.js";
import type { Model } from "../common/model.js";

export interface Role {
  readonly operation: Operation;
  /** It may change the state. */
  readonly writes: boolean;
  /** It was answered, and the model could have rejected that answer. */
  readonly observes: boolean;
}

/** An operation is tried in this many of the first states. */
const statesKept = 8;
/** It is also repeated, because a semaphore refuses only after some acquires. */
const repeats = 16;
const farAway = 2 ** 40;
const stranger = "\u0000another answer";

/** `linearization` holds Operation.index. */
export function* probedRoles<State>(
  model: Model<State>,
  operations: readonly Operation[],
  initial: JsonValue,
  linearization: readonly number[],
): Generator<Role> {
  const byIndex = new Map(operations.map((operation) => [operation.index, operation]));
  let state = model.initial(initial);
  const earlier = [state];
  for (const index of linearization) {
    const operation = byIndex.get(index);
    const after = operation === undefined ? "illegal" : model.step(state, operation);
    if (operation === undefined || after === "illegal") continue;
    const writes = model.identify(after.state) !== model.identify(state);
    // A write that answers null has told nothing, even if the model allows it to tell more.
    const answers = writes && operation.output === null ? [] : otherAnswers(operation.output);
    const before = state;
    const observes =
      operation.outcome === "ok" &&
      (answers.some((output) => isRejected(model, before, { ...operation, output }, 1)) ||
        earlier.some((other) => isRejected(model, other, operation, 1)) ||
        isRejected(model, after.state, operation, repeats));
    yield { operation, writes, observes };
    state = after.state;
    if (writes && earlier.length < statesKept) earlier.push(state);
  }
}

function isRejected<State>(model: Model<State>, from: State, operation: Operation, times: number): boolean {
  try {
    for (let state = from, left = times; left > 0; left--) {
      const after = model.step(state, operation);
      if (after === "illegal") return true;
      ({ state } = after);
    }
    return false;
  } catch {
    // The model has looked at an answer or a state that it does not expect.
    return true;
  }
}

function otherAnswers(output: JsonValue): readonly JsonValue[] {
  if (output === null) return [stranger, farAway];
  const emptied = Array.isArray(output) ? [[], [...output, ...output, stranger]] : [];
  return [shifted(output, farAway), shifted(output, -farAway), ...emptied];
}

/** A value of the same shape, in which every part differs. */
function shifted(value: JsonValue, by: number): JsonValue {
  if (typeof value === "number") return value + by;
  if (typeof value === "boolean") return !value;
  if (value === null || typeof value === "string") return stranger;
  if (Array.isArray(value)) return (value as readonly JsonValue[]).map((item) => shifted(item, by));
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, shifted(item, by)]));
}
