// What the sweep needs from a model, in a general version and in one for registers.
import type { JsonValue, Operation } from "../../history/index.js";
import type { Model } from "../common/model.js";
import { canonical } from "../common/values.js";
import type { LiveOperation, ValueKey } from "./operation.js";

export interface Rules<State> {
  /** The state afterwards, or undefined when the operation cannot have taken effect here. */
  after(state: State, operation: LiveOperation): State | undefined;
  /** Equal for equal states. */
  identify(state: State): ValueKey;
  /** It changes no state: taken as soon as a state allows it. */
  isRead(operation: LiveOperation): boolean;
  /** Whether it is legal in every state and always leaves the same state, so it can be hidden. */
  isBlind(operation: LiveOperation): boolean;
  /** Equal for interchangeable operations, if both are answered or both are unknown. */
  kindOf(operation: LiveOperation): string;
  /** Whether an answered operation can replace an unknown one of the same kind. */
  readonly knownStandsForUnknown: boolean;
  /**
   * For registers: an unknown operation is worth trying only if the next step observes its value.
   */
  readonly observesValues: boolean;
}

export function modelRules<State>(model: Model<State>): Rules<State> {
  return {
    after(state, operation) {
      const after = model.step(state, operation);
      return after === "illegal" ? undefined : after.state;
    },
    identify: (state) => model.identify(state),
    isRead: (operation) => model.isRead(operation),
    isBlind: () => false,
    kindOf: ({ function: name, input, output, outcome }: Operation) =>
      `${name} ${canonical(input)} ${outcome === "ok" ? canonical(output) : "?"}`,
    knownStandsForUnknown: false,
    observesValues: false,
  };
}

/** The register's value is its state. */
export const registerRules: Rules<ValueKey> = {
  after(state, { word, expected, value }) {
    switch (word) {
      case "read":
        return state === value ? state : undefined;
      case "not":
        return state === expected ? undefined : state;
      case "write":
        return value;
      case "cas":
        return state === expected ? value : undefined;
      case "replace":
        return state === expected ? undefined : value;
      default:
        throw new Error(`invariant: a register is not asked to ${word}`);
    }
  },
  identify: (state) => state,
  isRead: ({ word }) => word === "read" || word === "not",
  isBlind: ({ word }) => word === "write",
  kindOf: ({ word, expected, value }) => JSON.stringify([word, expected, value] satisfies JsonValue),
  knownStandsForUnknown: true,
  observesValues: true,
};
