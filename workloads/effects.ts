// What counts as an effect, for the functions that several workloads share, and the parts to declare others with.
import { isRefusedCas, isTransaction, keysWritten, type Effect } from "../checker/index.js";
import { canonical, fieldOf, type JsonValue, type Operation, type Sequence } from "../history/index.js";

/** Limits the search around one operation. What lies further away counts as absent. */
const maxDistance = 2_000;

/** The nearest operation on the same key that fits: before this one with the step -1, and after it with 1. */
export function nearest(
  { index, key }: Operation,
  all: Sequence<Operation>,
  step: -1 | 1,
  fits: (other: Operation) => boolean,
): Operation | undefined {
  for (let at = index + step; at >= 0 && Math.abs(at - index) <= maxDistance; at += step) {
    const other = all.at(at);
    if (other === undefined || (fits(other) && canonical(other.key) === canonical(key))) return other;
  }
  return undefined;
}

/** Whether the first operation was acknowledged before the second was called. */
export const precedes = (first: Operation | undefined, second: Operation): first is Operation =>
  first?.outcome === "ok" && (first.returnNs ?? Infinity) <= second.callNs;

const holdsSomething = (value: JsonValue): boolean =>
  value !== null && (typeof value !== "object" || Object.values(value).some(holdsSomething));

/** For a function that may answer null, an empty list, or a map of empty lists. */
export const returns = (what: string): Effect => ({
  did: `returned ${what}`,
  isIn: ({ output }) => holdsSomething(output),
});

/** For a function that answers `false` or `null` if it refuses. */
export const unlessAnswer = (refusal: false | null, did: string): Effect => ({
  did,
  isIn: ({ output }) => output !== refusal,
});

/** A cas may rightly miss for long, so only those count that expect the latest value. */
export const swaps: Effect = {
  did: "swapped a value",
  isIn: (cas) => !isRefusedCas(cas),
  wasDue(cas, all) {
    const put = nearest(cas, all, -1, (one) => one.function === "put" && one.outcome !== "fail");
    return precedes(put, cas) && canonical(put.input) === canonical(fieldOf(cas.input, "expected") ?? null);
  },
};

const writes = (operation: Operation): boolean => isTransaction(operation) && keysWritten(operation).length > 0;
export const commitsWrite: Effect = { did: "committed a write", isIn: writes, wasDue: writes };
