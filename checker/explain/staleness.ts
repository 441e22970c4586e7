// Measures how long the value of a stale read had been gone when the read began.
import { isWrite, observedValue, type RegisterOperation } from "../engines/register/normalise.js";

/**
 * A lower bound of the staleness, in the history's unit of time. Null if none is certain.
 * Take the operations that wrote or saw another value, and were called after all writes of this
 * value ended. The value was gone when the first of them returned.
 */
export function stalenessOf(culprit: RegisterOperation, operations: readonly RegisterOperation[]): number | null {
  if (culprit.kind !== "read") return null;
  const { value } = culprit;
  const writers = operations.filter((one) => isWrite(one) && one.value === value && one.call <= culprit.return);
  if (writers.length === 0 && value !== 0) return null;
  let over = writers.reduce((latest, one) => Math.max(latest, one.return), -Infinity);
  if (writers.length === 1 && value !== 0)
    // The only write of the value happened before any of its readers returned.
    for (const one of operations) if (observedValue(one) === value) over = Math.min(over, one.return);
  let gone = Infinity;
  for (const one of operations) {
    if (one.call <= over || one.return >= gone) continue;
    const seen = observedValue(one);
    if ((isWrite(one) && one.value !== value) || (seen !== null && seen !== value)) gone = one.return;
  }
  return gone < culprit.call ? culprit.call - gone : null;
}
