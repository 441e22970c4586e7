// Puts the measured rate of a failure into words.
import { plural } from "../../../common/index.js";
import type { Measurement } from "./measurement.js";

/** Rounds down, so that neither a bound nor a confidence is ever overstated. */
export function percentAtLeast(share: number): string {
  const percent = share * 100;
  return `${percent >= 10 ? Math.floor(percent) : Math.floor(percent * 10) / 10} %`;
}

/** As in "10 of 34 trials, and in 10 of 11 clusters". */
export function describeRate({ failures, trials, clusters }: Omit<Measurement, "effects">): string {
  const ofTrials = `${failures} of ${plural(trials, "trial")}`;
  return trials === clusters ? ofTrials : `${ofTrials}, and in ${failures} of ${plural(clusters, "cluster")}`;
}
