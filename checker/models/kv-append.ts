// Strings with get, put and append: the model of the shared kv histories.
import { refusedAnswer, type Operation } from "../../history/index.js";
import { anyModel } from "../common/model.js";

function validate(operation: Operation): string | null {
  const { function: name, input, output, outcome } = operation;
  if (name === "get") return outcome !== "ok" || typeof output === "string" ? null : "a get answers a text";
  if (name !== "put" && name !== "append") return `function "${name}" is not one of get, put, append`;
  return typeof input === "string" ? refusedAnswer(operation) : `${name} needs a text as input`;
}

/** get, put and append on each key; "" before any. */
export const kvAppend = anyModel<string>(
  {
    name: "kv-append",
    initial: (value) => (typeof value === "string" ? value : ""),
    step(state, { function: name, input, output, outcome }) {
      const text = typeof input === "string" ? input : "";
      if (name === "put") return { state: text };
      if (name === "append") return { state: state + text };
      if (outcome === "info") return { state };
      // Keep the answer as the state. It is a flat string, and compares faster than a concatenated
      // one.
      return output === state ? { state: output } : "illegal";
    },
    identify: (state) => state,
    validate,
    observes: ({ function: name }) => name === "get",
    isRead: ({ function: name }) => name === "get",
  },
  { appends: true },
);
