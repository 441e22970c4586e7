// A lock with acquire and release. The input names the owner, and only the owner can release. Where
// an input is null, the lock is just free or taken. An acquire may answer a fencing token, which must rise.
import type { JsonValue, Operation } from "../../history/index.js";
import { anyModel } from "../common/model.js";
import { canonical, fieldOf, numberIn } from "../common/values.js";

interface Lock {
  /** The text of the owner, or null if the lock is free. */
  readonly owner: string | null;
  /** The last token that an acquire has answered. */
  readonly token: number | null;
}

const noOwner = canonical(null);

function validate({ function: name, output, outcome }: Operation): string | null {
  if (name !== "acquire" && name !== "release") return `function "${name}" is not one of acquire, release`;
  // An acquire that finds the lock taken has the outcome fail.
  if (outcome !== "ok" || output === null || output === true) return null;
  if (name === "release") return "release answers null or true";
  const isToken = Number.isSafeInteger(fieldOf(output, "token")) && Object.keys(output).length === 1;
  return isToken ? null : "acquire answers null, true or {token}";
}

function initial(value: JsonValue): Lock {
  return { owner: value === null || value === false ? null : canonical(value === true ? null : value), token: null };
}

/** A lock with acquire and release. The initial value is its owner, or null if it is free. */
export const mutex = anyModel<Lock>({
  name: "mutex",
  initial,
  step({ owner, token }, { function: name, input, output, outcome }) {
    const caller = canonical(input);
    if (name === "release") {
      const mayRelease = owner !== null && (owner === caller || owner === noOwner || caller === noOwner);
      return mayRelease ? { state: { owner: null, token } } : "illegal";
    }
    const next = outcome === "ok" ? numberIn(output, "token") : null;
    const rises = next === null || token === null || next > token;
    return owner === null && rises ? { state: { owner: caller, token: next ?? token } } : "illegal";
  },
  identify: ({ owner, token }) => (owner ?? "") + (token === null ? "" : ` ${token}`),
  validate,
  observes: () => true,
  isRead: () => false,
  describe: ({ owner, token }) =>
    (owner === null ? "free" : `held by ${owner}`) + (token === null ? "" : `, last token ${token}`),
});
