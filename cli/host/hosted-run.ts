// Says which runs can share the process of a host (host.ts), and what such a run gets in place of a process.
import { givenOptions, isVirtualBackend, sourceOf, type PlanRequest } from "../../plan/index.js";
import type { Heartbeat, Judge } from "../../run/index.js";

export interface HostedRun {
  /** Takes the place of Ctrl-C. */
  readonly signal: AbortSignal;
  /** Tells the batch whether the host makes the run. If not, the command must end at once. */
  admits(request: PlanRequest): boolean;
  heartbeat(heartbeat: Heartbeat): void;
  readonly judge: Judge;
}

/** A faster load would take too much of the one thread that all runs of a host share. */
const maxRatePerS = 500;

/** Decides without loading the system, so that no code of the user ever runs in a host. */
export function canShareProcess(request: PlanRequest): boolean {
  const options = givenOptions(request);
  const { on, rate_per_s: ratePerS = 0, canary, on_violation: onViolation } = options;

  const keepsThreadBusy = isVirtualBackend(on) || ratePerS === "max" || ratePerS > maxRatePerS;
  // A judge could not load the falsified system of a canary from the plan, and a freeze copies data while it blocks.
  const isOrdinary = canary === undefined && onViolation !== "freeze";
  return isOrdinary && !keepsThreadBusy && sourceOf(options).needsOwnProcess !== true;
}
