// Accepts the other names that Elle has for isolation levels (`consistency_model.clj` in github.com/jepsen-io/elle),
// and explains the names of Elle's levels that Minos lacks. Names such as "PL-2" come from Adya's thesis.
import { consistencyModels, type Consistency } from "./consistency.js";
import { isolationLevels, type IsolationLevel } from "./isolation.js";

/** For each level of Minos, the other names that Elle has for it. */
const synonyms: Readonly<Partial<Record<IsolationLevel, readonly string[]>>> = {
  "read-uncommitted": ["pl-1"],
  "read-committed": ["pl-2"],
  "repeatable-read": ["pl-2.99"],
  "snapshot-isolation": ["pl-si"],
  serializable: ["pl-3", "conflict-serializable", "view-serializable", "1sr"],
  "strong-session-serializable": ["session-serializable"],
  "strict-serializable": ["pl-ss", "strong-serializable"],
};

/**
 * Elle's levels that Minos does not have. Each row gives the nearest levels that Minos has, and then Elle's names.
 * Minos suggests the nearest levels in an error, and never substitutes one: a weaker level could pass a violation, and
 * a stronger one could accuse a correct system.
 */
const unsupportedLevels: readonly (readonly [nearest: readonly IsolationLevel[], ...names: string[]])[] = [
  [["read-committed", "repeatable-read"], "cursor-stability", "pl-cs"],
  [["monotonic-atomic-view", "snapshot-isolation"], "monotonic-view", "pl-2l", "monotonic-snapshot-read", "pl-msr"],
  [["read-atomic", "snapshot-isolation"], "consistent-view", "pl-2+", "forward-consistent-view", "pl-fcv"],
  [["read-atomic", "snapshot-isolation"], "prefix", "rola"],
  [["read-atomic", "serializable"], "update-serializable", "pl-3u"],
  // Elle's "causal-cerone" is not the `causal` of Minos. In Elle, plain serializability implies it, and serializability
  // ignores the order of a client's transactions. So "causal-cerone" ignores that order too, and `causal` does not.
  [["read-atomic", "causal"], "causal-cerone"],
  [["read-uncommitted", "causal"], "strong-session-read-uncommitted", "strong-session-pl-1"],
  [["read-committed", "causal"], "strong-session-read-committed", "strong-session-pl-2"],
  [["read-uncommitted", "strong-snapshot-isolation"], "strong-read-uncommitted", "strong-pl-1"],
  [["read-committed", "strong-snapshot-isolation"], "strong-read-committed", "strong-pl-2"],
  [["read-your-writes", "causal"], "pram"],
  [["strong-session-serializable"], "sequential"],
  [["strict-serializable"], "linearizable"],
];

/** Elle writes a level as a keyword in any case, such as `:PL-3`. */
const normalise = (name: string): string => name.replace(/^:/, "").toLowerCase();

/** The level with this name of Minos or of Elle. Null if Minos has none: see `whyNoLevel`. */
export function isolationLevelNamed(name: string): IsolationLevel | null {
  const wanted = normalise(name);
  return isolationLevels.find((level) => level === wanted || synonyms[level]?.includes(wanted) === true) ?? null;
}

/** Like `isolationLevelNamed`, but also knows the consistency models of registers. */
export const consistencyNamed = (name: string): Consistency | null =>
  consistencyModels.find((model) => model === name) ?? isolationLevelNamed(name);

/**
 * The error message for a name that is not among `known`. The message suggests the nearest levels, or else lists all.
 */
export function whyNoLevel(name: string, known: readonly string[] = isolationLevels): string {
  const [nearest] = unsupportedLevels.find(([, ...names]) => names.includes(normalise(name))) ?? [];
  const kind = known === isolationLevels ? "isolation level" : "consistency model";
  if (nearest === undefined) return `unknown ${kind} "${name}"; known are ${known.join(", ")}`;

  const verb = nearest.length === 1 ? "is" : "are";
  return `Minos does not have the level "${name}"; the nearest ${verb} ${nearest.join(" and ")}`;
}
