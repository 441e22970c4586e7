// The timing of a node, in one place. The core has no clock, and counts the ticks of a timer instead. All times here
// are in ticks, unless their name says otherwise. `CoreConfiguration` explains each period.
import type { CoreConfiguration } from "../core/interface.js";

/** The time between two ticks. */
export const tickMs = 30;

/** About how long it takes to replace a leader on a healthy machine. */
export const electionTimeoutMs = 500;

export const timing: CoreConfiguration["timing"] = {
  // A round of the election takes 4 ticks, or 120 ms. That is short enough to replace a leader within 0.5 s, and long
  // enough that heartbeats come in time even when six nodes share two cores.
  heartbeat: 4,
  resend: 7,
  detector: 17,
  detectorStep: 7,
};
