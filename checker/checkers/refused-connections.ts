// Warns of the connections that Minos has kept the system from making. Many programs call a place that they do not need,
// such as a collector of metrics, so a refusal alone decides no verdict.
import { adviceOnRefusals, describeRefusals, runnerEvents, type History } from "../../history/index.js";
import type { Checker } from "../common/checker.js";
import { resultOf, withWarnings } from "../common/verdict.js";

const name = "refused-connections";

/** Returns no checker for a history without refusals. */
export function refusalCheckers(history: History): readonly Checker[] {
  const refusals = runnerEvents(history.others, "refused-connection").map(({ detail }) => detail);
  if (refusals.length === 0) return [];

  const warning = `${describeRefusals(refusals)}; ${adviceOnRefusals(refusals)}`;
  return [{ name, check: () => withWarnings(resultOf(name, []), [warning]) }];
}
