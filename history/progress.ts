// What a history records about the waits in which Minos judges whether a system makes progress
// (docs/checks-between-trials.md#progress).
import type { TimeNs } from "./operation.js";

/** How long Minos was willing to wait. */
export type Bound = {
  readonly bound_ms: number;
  /** Set if the user has stated no bound, so that missing it breaks no promise. */
  readonly is_bound_assumed?: boolean | undefined;
};

/**
 * What can stand still although no fault is active.
 * - `work`: the client's function `settled` never answered true.
 * - `application`: an application that promises at most once has accepted ids, and caused no effect for any of them.
 * - `election`: no candidate led.
 * - `replica`: the position in a node's digest stayed the same while that of another replica changed.
 * - `first-id`: before any fault, no id of an application had its effects and came to rest.
 */
export const stallSubjects = ["work", "application", "election", "replica", "first-id"] as const;

/** A wait for progress that was in vain. It is recorded when Minos gives up. */
export type Stall = Bound & {
  readonly of: (typeof stallSubjects)[number];
  /** The node of a replica. */
  readonly node?: string | undefined;
  /** When progress was last seen. Without it, only the last trial is suspected. */
  readonly well_ns?: TimeNs | undefined;
  /** When the wait began. */
  readonly began_ns: TimeNs;
};

/** Between two trials, the load has rested until now, so that the system could finish its work. */
export type Checkpoint = {
  readonly began_ns: TimeNs;
  /** Present if the system came to rest. The operations from this index on have then read its state, like final reads. */
  readonly first_read?: number | undefined;
};
