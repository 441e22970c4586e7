// The model of a counter. `add` takes any integer, and answers null or the new value. `get` answers the value.
import type { Operation } from "../../../history/index.js";
import { anyModel } from "../../../checker/index.js";
import { judgeCounter } from "../engines/counter.js";

/** Says what is wrong with the shape of an operation, or returns null. */
function validate({ function: name, input, output, outcome }: Operation): string | null {
  if (name === "get") {
    if (input !== null) return "a get takes no input";
    return outcome !== "ok" || Number.isSafeInteger(output) ? null : "a get answers an integer";
  }

  if (name !== "add") return `function "${name}" is not one of add, get`;
  if (!Number.isSafeInteger(input)) return "add needs an integer as input";
  return outcome !== "ok" || output === null || Number.isSafeInteger(output)
    ? null
    : "add answers null or the new value";
}

/** A counter starts at the history's initial value, or at 0 if that is no number. */
export const counter = anyModel<number>(
  {
    name: "counter",
    initial: (value) => (typeof value === "number" ? value : 0),
    step(state, { function: name, input, output, outcome }) {
      const isAnswered = outcome === "ok";
      if (name === "get") return !isAnswered || output === state ? { state } : "illegal";

      const after = state + (typeof input === "number" ? input : 0);
      return isAnswered && output !== null && output !== after ? "illegal" : { state: after };
    },
    identify: String,
    validate,
    observes: ({ function: name, output }) => name === "get" || output !== null,
    isRead: ({ function: name }) => name === "get",
  },
  {
    functions: ["add", "get"],
    initialValues: { fits: Number.isSafeInteger, what: "an integer" },
    directCheck: judgeCounter,
  },
);
