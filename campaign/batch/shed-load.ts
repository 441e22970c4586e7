// A trial may shed its load on an overloaded machine (run/execute/load/bursts.ts). That only makes a search a little
// weaker. But a run that repeats a failure is evidence for a fix, and the failure may need just that load.
import { unknownReason } from "../../checker/index.js";
import { exitCodes } from "../../run/index.js";
import type { RunSummary } from "./run-summary.js";

/** Makes a valid run count as starved if one of its trials has shed its load. A violation counts in any case. */
export function requireFullLoad(run: RunSummary): RunSummary {
  const shed = run.reached?.trials.find((trial) => trial.shed_load === true);
  if (run.valid !== true || shed === undefined) return run;

  const summary = `the machine was too busy for the load of trial ${shed.trial}`;
  const unknown = [unknownReason("runner-starved", summary)];
  return { ...run, valid: "unknown", exit_code: exitCodes.unknown, summary, unknown };
}
