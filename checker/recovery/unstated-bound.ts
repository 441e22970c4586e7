// Keeps Minos from accusing a system of missing a bound that nobody has stated.
//
// Minos cannot wait for ever, so the recovery bound has a default. But a store that needs two minutes to replay its log
// has broken no promise. Whatever has only missed that default is a suspect with the cause `overdue`.
import type { PackedRun } from "../common/packed-run.js";
import { overdueReason, type CheckerResult } from "../common/verdict.js";
import { withReasonsFor } from "../downgrade.js";

/** How the message of a violation names the recovery bound. The clause can follow "and". */
export const clauseOfBound = ({
  boundMs,
  isBoundAssumed,
}: Pick<PackedRun, "isBoundAssumed"> & { readonly boundMs: number }): string =>
  isBoundAssumed === true
    ? `Minos waits for ${boundMs / 1000} s unless a bound is stated`
    : `it must recover within ${boundMs / 1000} s`;

/** Turns the violations that rest on the recovery bound into suspicions, if that bound is only a default. */
export function overdueUnlessStated(result: CheckerResult, { isBoundAssumed }: PackedRun): CheckerResult {
  if (isBoundAssumed !== true || result.restsOnRecoveryBound !== true) return result;
  return withReasonsFor(result, (violation) => overdueReason(violation, violation.message.replace(/\.$/, "")));
}
