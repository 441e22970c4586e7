// A model that is no register and has no direct check, for the tests of what serves every model.
import { anyModel } from "../common/model.js";

/** `add` takes an integer, and `get` answers the total. */
export const counter = anyModel<number>(
  {
    name: "counter",
    initial: Number,
    step(state, { function: name, input, output, outcome }) {
      if (name === "get") return outcome !== "ok" || output === state ? { state } : "illegal";
      return { state: state + Number(input) };
    },
    identify: String,
    validate: ({ function: name }) =>
      name === "add" || name === "get" ? null : `function "${name}" is not one of add, get`,
    observes: ({ function: name }) => name === "get",
    isRead: ({ function: name }) => name === "get",
  },
  { functions: ["add", "get"] },
);
