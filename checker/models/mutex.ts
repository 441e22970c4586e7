// A lock with acquire and release. The input names the owner, and only the owner can release. With
// null inputs, the lock is just free or taken.
import type { JsonValue, Operation } from "../../history/index.js";
import { anyModel } from "../common/model.js";
import { canonical } from "../common/values.js";

/** Free, or the text of the owner. */
type Lock = "free" | { readonly owner: string };

function validate({ function: name, output, outcome }: Operation): string | null {
  if (name !== "acquire" && name !== "release") return `function "${name}" is not one of acquire, release`;
  // An acquire that finds the lock taken has the outcome fail.
  return outcome !== "ok" || output === null || output === true ? null : `${name} answers null or true`;
}

function initial(value: JsonValue): Lock {
  return value === null || value === false ? "free" : { owner: canonical(value === true ? null : value) };
}

/** A lock with acquire and release. The initial value is its owner, or null if it is free. */
export const mutex = anyModel<Lock>({
  name: "mutex",
  initial,
  step(state, { function: name, input }) {
    const owner = canonical(input);
    if (name === "acquire") return state === "free" ? { state: { owner } } : "illegal";
    return state !== "free" && state.owner === owner ? { state: "free" } : "illegal";
  },
  identify: (state) => (state === "free" ? "" : state.owner),
  validate,
  observes: () => true,
  isRead: () => false,
  describe: (state) => (state === "free" ? "free" : `held by ${state.owner}`),
});
