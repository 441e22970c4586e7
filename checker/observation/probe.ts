// Finds out which operations of a model that a user has defined observe its state. The definition need not say so.
//
// An operation observes if the model could have rejected its answer. So this file replays a linearization, and tries
// each answered operation with other answers and in other states, to see whether the model ever calls it illegal.
import type { JsonValue, Operation } from "../../history/index.js";
import type { Model } from "../common/model.js";

export interface Role {
  readonly operation: Operation;
  /** Whether the operation may change the state. */
  readonly writes: boolean;
  /** Whether the operation was answered, and the model could have rejected that answer. */
  readonly observes: boolean;
}

/** Each operation is also tried in the earliest states that the linearization passes through, up to this many. */
const statesKept = 8;
/**
 * Each operation is also applied this many times in a row, because a model may reject only a repetition. For example, a
 * semaphore rejects a successful acquire only after several others.
 */
const repeats = 16;
/** The number and the string from which wrong answers are built. No real answer is likely to contain them. */
const hugeOffset = 2 ** 40;
const unlikelyAnswer = "\u0000another answer";

/** Yields the role of each operation in `linearization`, which lists them by `Operation.index`. */
export function* probedRoles<State>(
  model: Model<State>,
  operations: readonly Operation[],
  initial: JsonValue,
  linearization: readonly number[],
): Generator<Role> {
  const byIndex = new Map(operations.map((operation) => [operation.index, operation]));
  let state = model.initial(initial);
  const earliestStates = [state];

  for (const index of linearization) {
    const operation = byIndex.get(index);
    const after = operation === undefined ? "illegal" : model.step(state, operation);
    if (operation === undefined || after === "illegal") continue;

    const writes = model.identify(after.state) !== model.identify(state);
    // A write that answered null has reported nothing, so no other answers are tried for it, even if the model would
    // check them.
    const answers = writes && operation.output === null ? [] : otherAnswers(operation.output);
    const before = state;
    const observes =
      operation.outcome === "ok" &&
      (answers.some((output) => isRejected(model, before, { ...operation, output }, 1)) ||
        earliestStates.some((earlierState) => isRejected(model, earlierState, operation, 1)) ||
        isRejected(model, after.state, operation, repeats));

    yield { operation, writes, observes };
    state = after.state;
    if (writes && earliestStates.length < statesKept) earliestStates.push(state);
  }
}

/**
 * Whether the model rejects the operation when it is applied this many `times` in a row, starting in the state `from`.
 */
function isRejected<State>(model: Model<State>, from: State, operation: Operation, times: number): boolean {
  try {
    for (let state = from, left = times; left > 0; left--) {
      const after = model.step(state, operation);
      if (after === "illegal") return true;
      ({ state } = after);
    }
    return false;
  } catch {
    // The model threw at an answer or a state that it does not expect. So it does look at them, which counts as
    // rejecting.
    return true;
  }
}

/** Answers that differ from this one, but mostly have its shape. */
function otherAnswers(output: JsonValue): readonly JsonValue[] {
  if (output === null) return [unlikelyAnswer, hugeOffset];
  const otherLengths = Array.isArray(output) ? [[], [...output, ...output, unlikelyAnswer]] : [];
  return [shifted(output, hugeOffset), shifted(output, -hugeOffset), ...otherLengths];
}

/** A value of the same shape, in which every part differs. */
function shifted(value: JsonValue, offset: number): JsonValue {
  if (typeof value === "number") return value + offset;
  if (typeof value === "boolean") return !value;
  if (value === null || typeof value === "string") return unlikelyAnswer;
  if (Array.isArray(value)) return (value as readonly JsonValue[]).map((item) => shifted(item, offset));
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, shifted(item, offset)]));
}
