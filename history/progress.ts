// What a history records about the waits in which Minos judges whether a system makes progress
// (docs/verdict.md#checks-between-trials).
import type { TimeNs } from "./operation.js";

/** How long Minos was willing to wait. */
export type Bound = {
  readonly bound_ms: number;
  /** Set if the user has stated no bound, so that missing it breaks no promise. */
  readonly is_bound_assumed?: boolean | undefined;
};

/** A wait for progress that was in vain. It is recorded when Minos gives up. */
export type Stall = Bound & {
  /** The name of the subject that has stood still, such as `replica`. */
  readonly of: string;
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

/** An outage of a service that lasts this long outlasts the few quick retries that most libraries make. */
export const longOutageMs = 12_000;
