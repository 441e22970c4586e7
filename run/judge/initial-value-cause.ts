// Unless `System.initialValue` says otherwise, a `get` of an absent key must answer null. A client that answers 0 or ""
// instead makes a correct system look as if it had invented a value. The violation then says what to change.
import type { Verdict } from "../../checker/index.js";
import { canonical, fieldOf, type History, type JsonValue } from "../../history/index.js";

/** Adds the advice to each violation that shows a read of what seems to be the real initial value. */
export function withInitialValueCause(verdict: Verdict, history: History, initialValue: JsonValue): Verdict {
  if (verdict.violations.length === 0 || initialValue !== null) return verdict;
  const suspect = apparentInitialValue(history);
  if (suspect === null) return verdict;

  const advice =
    `Possible cause: the client answers ${suspect.value} for a key that nobody has written. ` +
    `Let it answer null, or set the system's \`initialValue\`.`;
  const violations = verdict.violations.map((violation) => {
    const showsSuspect = violation.operations.some((index) => suspect.reads.has(index));
    return showsSuspect ? { ...violation, message: `${violation.message} ${advice}` } : violation;
  });
  return { ...verdict, violations };
}

/**
 * Finds the only value that was read but never written, as canonical JSON, with the indexes of its reads.
 * Returns null if there are several such values or none, or if a read has answered null.
 */
function apparentInitialValue(history: History): { readonly value: string; readonly reads: Set<number> } | null {
  const written = new Set<string>();
  const readsByValue = new Map<string, Set<number>>();
  for (const operation of history.where(() => true)) {
    if (operation.function === "put") written.add(canonical(operation.input));
    else if (operation.function === "cas") written.add(canonical(fieldOf(operation.input, "new") ?? null));
    // Minos cannot tell which values another function writes.
    else if (operation.function !== "get") return null;
    else if (operation.outcome === "ok") {
      if (operation.output === null) return null;
      const value = canonical(operation.output);
      readsByValue.set(value, (readsByValue.get(value) ?? new Set<number>()).add(operation.index));
    }
  }

  const unwritten = [...readsByValue].filter(([value]) => !written.has(value));
  const [onlyUnwritten] = unwritten;
  if (onlyUnwritten === undefined || unwritten.length > 1) return null;

  const [value, reads] = onlyUnwritten;
  return { value, reads };
}
