// The model of a key-value store whose values are strings. `put` replaces a key's string, `append` adds to its end, and
// `get` answers the whole string.
import { whyAnswerIsSuspect, type Operation } from "../../history/index.js";
import { anyModel } from "../common/model.js";

/** Says what is wrong with the shape of an operation, or returns null. */
function validate(operation: Operation): string | null {
  const { function: name, input, output, outcome } = operation;
  if (name === "get") return outcome !== "ok" || typeof output === "string" ? null : "a get answers a text";
  if (name !== "put" && name !== "append") return `function "${name}" is not one of get, put, append`;
  return typeof input === "string" ? whyAnswerIsSuspect(operation) : `${name} needs a text as input`;
}

/** A key starts with the history's initial value, or with "" if that is no string. */
export const kvAppend = anyModel<string>(
  {
    name: "kv-append",
    initial: (value) => (typeof value === "string" ? value : ""),
    step(state, { function: name, input, output, outcome }) {
      const text = typeof input === "string" ? input : "";
      if (name === "put") return { state: text };
      if (name === "append") return { state: state + text };
      if (outcome === "info") return { state };
      // The output equals the state, but it is returned in its place for speed. V8 stores the result of `+` as a tree
      // of its parts, and the output is a flat string, which later reads can be compared with faster.
      return output === state ? { state: output } : "illegal";
    },
    identify: (state) => state,
    validate,
    observes: ({ function: name }) => name === "get",
    isRead: ({ function: name }) => name === "get",
  },
  {
    appends: true,
    functions: ["get", "put", "append"],
    initialValues: { fits: (value) => typeof value === "string", what: "a text" },
  },
);
