// A model says how one correct copy of an object behaves when its operations come one after another. The *engines*, the
// algorithms in checker/engines/, search for an order of a history's operations that the model accepts. Users write a
// model with `defineModel` (checker/models/define-model.ts), which builds the interfaces of this file from a
// definition.
import type { JsonValue, Operation } from "../../history/index.js";
import type { Classification } from "../explain/claims.js";
import type { Specification } from "../verifier/verifier.js";
import type { DirectCheck } from "./direct-check.js";
import type { InitialValues } from "./model-traits.js";

/**
 * A deterministic sequential specification with immutable states.
 *
 * An `info` operation has no reliable output. For it, `step` uses only the input and assumes that
 * it took effect. A model never sees `fail` operations.
 *
 * A model may use only an operation's function, key, input, outcome and answered output. Engines
 * treat indeterminate operations that agree in these fields as interchangeable.
 */
export interface Model<State> {
  /** The model's name in kebab-case, such as `cas-register`. */
  readonly name: string;
  /** The state of a key that begins with this value. */
  initial(value: JsonValue): State;
  /** The next state, or `illegal` if the operation cannot give its answer in this state. */
  step(state: State, operation: Operation): { readonly state: State } | "illegal";
  /** Returns equal strings for equal states. */
  identify(state: State): string;
  /** What is wrong with the operation's shape, or null. */
  validate(operation: Operation): string | null;
  /**
   * Whether the operation cannot change any state.
   * Engines drop an unanswered read, and linearize an answered read as soon as a state allows it.
   */
  isRead(operation: Operation): boolean;
  /**
   * Whether the operation's answer says something about the state, as that of a read, a cas or an
   * acquire does. "Valid" needs such an answer. Default: Minos tries other answers and states.
   */
  observes?(operation: Operation): boolean;
  /** Describes a state in a few words. Default: the result of `identify`. */
  describe?(state: State): string;
}

/**
 * A `Model` whose type of state is hidden, so that models of different types fit into one list. The fields after `open`
 * say what the model takes, and which specialised algorithms may judge and explain it in place of the general ones.
 */
export interface AnyModel {
  readonly name: string;
  /** Calls `use` with the typed model. Results of `identify` are valid only within one call. */
  open<Result>(use: <State>(model: Model<State>) => Result): Result;
  /** Whether the model's keys are registers with get, put and cas. The engines for registers may then judge it. */
  readonly register: boolean;
  /** Whether the model's keys hold strings, with get, put and append. */
  readonly appends?: boolean;
  /** The names of the model's functions. They are not known for a user's model. */
  readonly functions?: readonly string[];
  /** The values with which a key can begin. Default: any value. */
  readonly initialValues?: InitialValues;
  /** Judges a key without a search. The general search follows only if this check is undecided. */
  readonly directCheck?: DirectCheck;
  /**
   * For a model whose state grows with the history, so that copying it in each step would take too long: returns a
   * specification for the verifier that changes one state in place, and so serves for a single replay.
   */
  readonly specificationInPlace?: (initial: JsonValue) => Specification<true>;
  /**
   * Names a violation by the model's own rules, or returns null to leave that to the general experiments. `blamed` is
   * the operation that returned last among those that contradict each other. `operations` are all those of its key.
   */
  readonly classify?: (
    blamed: Operation,
    operations: readonly Operation[],
    initial: JsonValue,
  ) => Classification | null;
  /** Names the part of the history to which an operation belongs. Parts are judged separately. Default: its key. */
  readonly partition?: (operation: Operation) => JsonValue;
  /**
   * For a model that is no register but resembles one, such as `kv`: translates one part's operations into register
   * operations, or returns null if a register cannot express some answer. With `loosely`, such an answer is left out
   * instead, so the result may be linearizable although the original is not.
   */
  readonly asRegister?: (operations: readonly Operation[], loosely?: boolean) => readonly Operation[] | null;
}

/** A model that users can choose by its name. */
export type NamedModel = AnyModel & Required<Pick<AnyModel, "functions">>;

type Traits = Partial<Omit<AnyModel, "name" | "open">>;

/** Hides the state type of a model, so that `checkLinearizability` and `judge` can take it. */
export function anyModel<State>(model: Model<State>, traits: Traits & Pick<NamedModel, "functions">): NamedModel;
export function anyModel<State>(model: Model<State>, traits?: Traits): AnyModel;
export function anyModel<State>(model: Model<State>, traits: Traits = {}): AnyModel {
  return { name: model.name, open: (use) => use(model), register: false, ...traits };
}
