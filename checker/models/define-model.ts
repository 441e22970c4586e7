// Turns a user's definition of a model (a typed sequential specification) into the form that the engines work with.
//
// The search must recognise a state that it has seen before. So each state gets a text, from the definition's
// `identify`, from its `equal` and `hash`, or else from the state's JSON.
//
// A nondeterministic model becomes a deterministic one over sets of states (the powerset construction). An order of
// operations is legal if its set of possible states is not empty.
import type { JsonValue, Operation } from "../../history/index.js";
import { anyModel, type AnyModel, type Model } from "../common/model.js";
import { canonical } from "../common/values.js";

/** The input and output types of each function: `{deposit: {input: number; output: null}; …}`. */
export type FunctionTable<Functions> = {
  readonly [Name in keyof Functions]: { readonly input: JsonValue; readonly output: JsonValue };
};

/** One operation of a typed model. An `info` operation has no output. */
export type OperationOf<Functions extends FunctionTable<Functions>> = {
  [Name in keyof Functions & string]: {
    readonly function: Name;
    readonly key: JsonValue;
    readonly input: Functions[Name]["input"];
  } & (
    | { readonly outcome: "ok"; readonly output: Functions[Name]["output"] }
    | { readonly outcome: "info"; readonly output: null }
  );
}[keyof Functions & string];

/** The result of a step: one state, several (nondeterministic models only), or `illegal`. */
export type StepResult<State> = { readonly state: State } | { readonly states: readonly State[] } | "illegal";

export interface ModelDefinition<State, Functions extends FunctionTable<Functions>> {
  /** The name under which results mention the model, in kebab-case. */
  readonly name: string;
  /** Builds the first state from the history's initial value, which is null by default. */
  initial(value: JsonValue): State;
  /**
   * Applies an operation to a state, without changing that state.
   * For an operation with the outcome `info`, use only the input and assume that it took effect. Use no fields other
   * than function, key, input, output and outcome.
   */
  step(state: State, operation: OperationOf<Functions>): StepResult<State>;
  /** Lets `step` answer `{states}`. */
  readonly nondeterministic?: boolean;
  /** Maps an operation to its part. Parts are judged separately. Default: the key. */
  partition?(operation: OperationOf<Functions>): JsonValue;
  /** Returns equal strings for equal states. States that are not JSON need this or `equal`. */
  identify?(state: State): string;
  /** Compares two states. An alternative to `identify`. */
  equal?(left: State, right: State): boolean;
  /** A hash for `equal`. Without it, every state is compared with every other. */
  hash?(state: State): number | string;
  /**
   * Returns what is wrong with an operation's shape, or null. An operation from a history file may not have the types
   * that you declared.
   */
  validate?(operation: Operation): string | null;
  /**
   * Whether an operation cannot change any state. Default: false, which is always safe.
   * True makes the search faster, and drops unanswered reads.
   */
  isRead?(operation: OperationOf<Functions>): boolean;
  /**
   * Whether an operation's answer says something about the state. "Valid" needs such an answer.
   * Default: Minos finds out, by trying `step` with other answers and in other states.
   */
  observes?(operation: Operation): boolean;
  /** Describes a state in a few words, for the explanation of a violation. */
  describe?(state: State): string;
}

/** A model whose types are kept for `check` and `replay`. */
export interface DefinedModel<State, Functions extends FunctionTable<Functions>> extends AnyModel {
  readonly definition: ModelDefinition<State, Functions>;
}

/** The function table of an untyped model. */
export type AnyFunctions = Readonly<Record<string, { readonly input: JsonValue; readonly output: JsonValue }>>;

/** The names of the fields of `ModelDefinition`. */
const fields =
  "name initial step nondeterministic partition identify equal hash validate isRead observes describe".split(" ");

const kebabCase = /^[a-z][a-z0-9-]*$/;

/**
 * Defines a model of your own, which says how one correct copy of an object behaves. Give the result to `linearizable`
 * or `check`.
 *
 * Throws an Error if the definition is wrong.
 *
 * @example
 * ```ts
 * import { defineModel, linearizable } from "minos-suite";
 *
 * // `next` hands out the tickets 1, 2, 3, … in order.
 * const tickets = defineModel<number, { next: { input: null; output: number } }>({
 *   name: "tickets",
 *   initial: () => 0,
 *   step: (last, { outcome, output }) => (outcome === "info" || output === last + 1 ? { state: last + 1 } : "illegal"),
 * });
 * const checker = linearizable(tickets);
 * ```
 */
export function defineModel<State, Functions extends FunctionTable<Functions> = AnyFunctions>(
  definition: ModelDefinition<State, Functions>,
): DefinedModel<State, Functions> {
  const unknownField = Object.keys(definition).find((field) => !fields.includes(field));
  if (unknownField !== undefined)
    throw new Error(`a model has no field "${unknownField}"; its fields are ${fields.join(", ")}`);
  if (typeof definition.name !== "string" || !kebabCase.test(definition.name))
    throw new Error(`"${definition.name}" is not a valid name for a model: use kebab-case, such as "my-queue"`);
  if (definition.identify !== undefined && (definition.equal !== undefined || definition.hash !== undefined))
    throw new Error(
      `model ${definition.name}: define either the function identify, or the functions equal and hash, but not all three`,
    );
  if (definition.hash !== undefined && definition.equal === undefined)
    throw new Error(
      `model ${definition.name}: the function hash alone does not tell whether two states are equal; define the function equal too`,
    );

  const partition = definition.partition?.bind(definition);
  const partitioned = partition && { partition: (operation: Operation) => partition(typed<Functions>(operation)) };
  return {
    ...anyModel(modelOf(definition), partitioned),
    // `equal` and `hash` need a table of all states seen so far. So each search builds the model anew, and the table is
    // freed when the search ends.
    open: (use) => (definition.nondeterministic === true ? use(powersetOf(definition)) : use(modelOf(definition))),
    definition,
  };
}

/** Casts an operation to the types of the definition, and drops its output if its outcome is indeterminate. */
function typed<Functions extends FunctionTable<Functions>>(operation: Operation): OperationOf<Functions> {
  const plain = operation.outcome === "info" && operation.output !== null ? { ...operation, output: null } : operation;
  // `validate` checks the content of files. After that, the author's types are trusted.
  return plain as unknown as OperationOf<Functions>;
}

/** The fields that deterministic and powerset models share. */
function sharedFields<State, Functions extends FunctionTable<Functions>>(
  definition: ModelDefinition<State, Functions>,
) {
  const observes = definition.observes?.bind(definition);
  const validate = (operation: Operation) => definition.validate?.(operation) ?? null;
  return { name: definition.name, validate, ...(observes === undefined ? {} : { observes }) };
}

/** Checking that `step` leaves its state alone serialises the state twice, so a search checks only so many steps. */
const maxCheckedStepsPerFunction = 200;

/**
 * Returns the definition's `step`, made to throw if it breaks its contract. A search goes back to earlier states, so a
 * step that changes one in place would accuse a correct system, or pass a wrong one.
 */
function checkedStepOf<State, Functions extends FunctionTable<Functions>>(
  definition: ModelDefinition<State, Functions>,
): ModelDefinition<State, Functions>["step"] {
  // `equal` cannot show a change in place, because it would compare the state with itself.
  const identify = definition.equal === undefined ? identifierOf(definition) : null;
  const stepCounts = new Map<string, number>();

  return (state, operation) => {
    const count = stepCounts.get(operation.function) ?? 0;
    const isChecked = identify !== null && typeof state === "object" && count < maxCheckedStepsPerFunction;
    if (isChecked) stepCounts.set(operation.function, count + 1);

    const before = isChecked ? identify(state) : null;
    const after = definition.step(state, operation);
    if (isChecked && identify(state) !== before)
      throw new Error(
        `model ${definition.name}: step changed its state in place for ${operation.function}; return a changed copy`,
      );
    if (!isStep(after))
      throw new Error(
        `model ${definition.name}: step must return {state} or "illegal", but did not for ${operation.function}`,
      );
    return after;
  };
}

const isStep = (answer: unknown): boolean =>
  answer === "illegal" || (typeof answer === "object" && answer !== null && ("state" in answer || "states" in answer));

/** The model of a deterministic definition. */
function modelOf<State, Functions extends FunctionTable<Functions>>(
  definition: ModelDefinition<State, Functions>,
): Model<State> {
  const step = checkedStepOf(definition);
  return {
    ...sharedFields(definition),
    initial: (value) => definition.initial(value),
    step(state, operation) {
      const after = step(state, typed<Functions>(operation));
      if (after === "illegal" || "state" in after) return after;
      throw new Error(
        `model ${definition.name}: step returned several states; to allow that, give the model nondeterministic: true`,
      );
    },
    identify: identifierOf(definition),
    isRead: (operation) => definition.isRead?.(typed<Functions>(operation)) ?? false,
    describe: (state) => describe(definition, state),
  };
}

/** The model of a nondeterministic definition. Its state is the list of all states that are possible. */
function powersetOf<State, Functions extends FunctionTable<Functions>>(
  definition: ModelDefinition<State, Functions>,
): Model<readonly State[]> {
  const identify = identifierOf(definition);
  const step = checkedStepOf(definition);
  return {
    ...sharedFields(definition),
    initial: (value) => [definition.initial(value)],
    step(states, operation) {
      const after = statesAfter(step, identify, states, typed<Functions>(operation));
      return after.length === 0 ? "illegal" : { state: after };
    },
    identify: (states) =>
      states
        .map((state) => JSON.stringify(identify(state)))
        .sort()
        .join(" "),
    // The search linearizes a read as soon as it is legal, and tries no other place for it. Here that would be wrong
    // for a read with an answer: it narrows the set of possible states, so its place in the order matters. Only an
    // indeterminate read is therefore declared as a read.
    isRead: (operation) => operation.outcome === "info" && (definition.isRead?.(typed<Functions>(operation)) ?? false),
    describe: (states) => states.map((state) => describe(definition, state)).join(" or "),
  };
}

/** The distinct states that an operation can lead to from any of `states`. */
function statesAfter<State, Functions extends FunctionTable<Functions>>(
  step: ModelDefinition<State, Functions>["step"],
  identify: (state: State) => string,
  states: readonly State[],
  operation: OperationOf<Functions>,
): readonly State[] {
  const after = new Map<string, State>();
  for (const state of states) {
    const next = step(state, operation);
    if (next === "illegal") continue;
    for (const successor of "state" in next ? [next.state] : next.states) after.set(identify(successor), successor);
  }
  return [...after.values()];
}

/** What a definition says about its states. */
type OfStates<State> = Pick<ModelDefinition<State, AnyFunctions>, "name" | "identify" | "equal" | "hash" | "describe">;

function describe<State>(definition: OfStates<State>, state: State): string {
  return definition.describe?.(state) ?? definition.identify?.(state) ?? JSON.stringify(state) ?? String(state);
}

/** Returns the function that gives equal states the same text. */
function identifierOf<State>(definition: OfStates<State>): (state: State) => string {
  if (definition.equal !== undefined)
    return numberingOf(definition.equal.bind(definition), definition.hash?.bind(definition));
  return definition.identify?.bind(definition) ?? ((state) => textOf(state, definition.name));
}

/** Returns a function that gives each new state the next number, as a text. Equal states get the same number. */
function numberingOf<State>(equal: (left: State, right: State) => boolean, hash?: (state: State) => number | string) {
  const buckets = new Map<number | string, { readonly state: State; readonly text: string }[]>();
  let count = 0;
  return (state: State): string => {
    const bucket = buckets.getOrInsert(hash?.(state) ?? 0, []);
    const known = bucket.find((entry) => equal(entry.state, state));
    if (known !== undefined) return known.text;
    const text = String(count++);
    bucket.push({ state, text });
    return text;
  };
}

/** Serialises a state. Rejects values that JSON would alter, so different states never collide. */
function textOf(state: unknown, model: string): string {
  requirePlain(state, model, 0);
  return canonical(state as JsonValue);
}

/** A state that is nested deeper than this is taken for circular. */
const maxStateDepth = 100;

/** Throws unless a value consists only of what JSON can carry. */
function requirePlain(value: unknown, model: string, depth: number): void {
  if (value === null || typeof value === "string" || typeof value === "boolean") return;
  if (typeof value === "number" && Number.isFinite(value)) return;

  if (typeof value === "object" && depth < maxStateDepth) {
    const prototype: unknown = Object.getPrototypeOf(value);
    if (Array.isArray(value) || prototype === Object.prototype || prototype === null) {
      for (const part of Array.isArray(value) ? (value as unknown[]) : Object.values(value))
        requirePlain(part, model, depth + 1);
      return;
    }
  }

  const found = typeof value === "number" ? String(value) : `a value (${typeof value}) that JSON cannot carry`;
  throw new Error(
    `model ${model}: a state holds ${found}; to compare such states, give the model the function identify, or the functions equal and hash`,
  );
}

/**
 * Applies operations to a model in the given order, such as the order that `check` has found. Returns the states that
 * the model can have after each operation.
 *
 * Throws an Error if the model does not allow an operation at its place.
 *
 * @example
 * ```ts
 * import { defineModel, replay } from "minos-checker";
 *
 * const sum = defineModel<number, { add: { input: number; output: null } }>({
 *   name: "sum",
 *   initial: () => 0,
 *   step: (total, { input }) => ({ state: total + input }),
 * });
 * const [first] = replay(sum, [{ function: "add", key: null, input: 2, outcome: "ok", output: null }]);
 * console.log(first?.states); // [2]
 * ```
 */
export function replay<State, Functions extends FunctionTable<Functions>>(
  model: DefinedModel<State, Functions>,
  operations: readonly OperationOf<Functions>[],
  initial: JsonValue = null,
): readonly { readonly operation: OperationOf<Functions>; readonly states: readonly State[] }[] {
  const { definition } = model;
  const identify = identifierOf(definition);
  const step = checkedStepOf(definition);
  let states: readonly State[] = [definition.initial(initial)];
  return operations.map((operation) => {
    states = statesAfter(step, identify, states, operation);
    if (states.length === 0)
      throw new Error(
        `model ${model.name}: the operations cannot be replayed in this order, because the model does not allow this ${operation.function}`,
      );
    return { operation, states };
  });
}
