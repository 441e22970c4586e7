// The model of a lock with `acquire` and `release`. An operation's input names the owner, and only the owner can
// release the lock. An input of null is anonymous. Anyone can release a lock that was acquired anonymously, and an
// anonymous release frees a lock of any owner. An acquire may answer a fencing token, which must be greater than the
// one before.
import type { JsonValue, Operation } from "../../../history/index.js";
import { anyModel, canonical, fieldOf, numberIn } from "../../../checker/index.js";
import { classifyLock } from "./classify-lock.js";

interface Lock {
  /** The canonical JSON of the owner, or null if the lock is free. */
  readonly owner: string | null;
  /** The last token that an acquire has answered. */
  readonly token: number | null;
}

const anonymous = canonical(null);

/** Says what is wrong with the shape of an operation, or returns null. */
function validate({ function: name, output, outcome }: Operation): string | null {
  if (name !== "acquire" && name !== "release") return `function "${name}" is not one of acquire, release`;
  // There is no answer for "the lock is taken", because such an acquire must be recorded with the outcome `fail`.
  if (outcome !== "ok" || output === null || output === true) return null;
  if (name === "release") return "release answers null or true";
  const isToken = Number.isSafeInteger(fieldOf(output, "token")) && Object.keys(output).length === 1;
  return isToken ? null : "acquire answers null, true or {token}";
}

/** The lock is free at first for null or false. True means an anonymous owner, and any other value names the owner. */
function initial(value: JsonValue): Lock {
  if (value === null || value === false) return { owner: null, token: null };
  return { owner: value === true ? anonymous : canonical(value), token: null };
}

/** A lock with acquire and release. The initial value is its owner, or null if it is free. */
export const mutex = anyModel<Lock>(
  {
    name: "mutex",
    initial,
    step({ owner, token }, { function: name, input, output, outcome }) {
      const caller = canonical(input);
      if (name === "release") {
        const mayRelease = owner !== null && (owner === caller || owner === anonymous || caller === anonymous);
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
  },
  { functions: ["acquire", "release"], classify: classifyLock },
);
