// Fits the load of `minos check-system` to an application that does its work in the background.
//
// Such an application accepts ids much faster than it works them off, so its answers do not slow the clients down. At a
// fixed rate, the check would mostly wait for a backlog. So a short run without faults first submits a few ids, and
// measures how fast their effects arrive.
import { type TimeNs } from "../../history/index.js";
import type { PlanRequest } from "../../plan/index.js";
import { noRequirements } from "../../run/index.js";

/** The check uses this share of what the application can do, so that the backlog of a fault shrinks again. */
const shareOfThroughput = 0.7;
/** Below this rate, a short fault would meet no request. */
const minRatePerS = 3;
/** The earliest effects are left out, because an application is slow while it warms up. */
const warmUpShare = 0.2;

/** The run that measures the throughput for this smoke test. */
export const measuringRunOf = ({ flags, file }: PlanRequest): PlanRequest => ({
  flags,
  file: {
    options: { ...file?.options, nemesis: "none", time_limit_ms: 1_000 },
    faults: null,
    requirements: noRequirements,
    workloadOptions: {},
  },
});

/** The rate for an application whose effects came at these times. It is `fullRatePerS` if they show no limit. */
export function fittedRatePerS(effectTimesNs: readonly TimeNs[], fullRatePerS: number): number {
  const timesNs = effectTimesNs
    .toSorted((first, second) => first - second)
    .slice(Math.floor(warmUpShare * effectTimesNs.length));
  const spanS = ((timesNs.at(-1) ?? 0) - (timesNs[0] ?? 0)) / 1e9;
  if (spanS === 0) return fullRatePerS;

  const throughputPerS = (timesNs.length - 1) / spanS;
  return Math.min(fullRatePerS, Math.max(minRatePerS, Math.round(shareOfThroughput * throughputPerS)));
}
