// An *excuse* says why a correct system may have misbehaved: for which reason, when, on which nodes, and in what way.
//
//   the disk of n2 was full          n2      |-------- until its restart --------|          recovery
//   a fault has damaged n3           n3              |---------------------------------►    everything
//   the machine was too busy         all   |-------------------------------------------►    lateness
//
// Most excuses follow from events that a history has anyway, such as the stages of a fault. Any other is recorded as the
// event `excuse`, by the monitor that has made use of it. checker/common/excuses.ts asks a list of them.
import type { JsonValue, TimeNs } from "./operation.js";

/**
 * What an excuse can cover.
 * - `recovery`: the system does not serve again, or does not catch up, after its faults.
 * - `lateness`: the system misses any time bound, including that of its recovery.
 * - `wrong-data`: an answer or a replica is wrong.
 * - `everything`: all of these, and also a crash.
 */
export const excuseScopes = ["recovery", "lateness", "wrong-data", "everything"] as const;

export type Excuse = {
  /** The cause (docs/causes.md) of the unknown verdict that takes the place of an excused violation. */
  readonly cause: string;
  /** A clause that can follow "because". */
  readonly why: string;
  readonly covers: (typeof excuseScopes)[number];
  /** When the excuse begins to hold. Absent if it holds from the start. */
  readonly from_ns?: TimeNs | undefined;
  /** When it stops holding. Absent if it holds until the end. */
  readonly to_ns?: TimeNs | undefined;
  /** The nodes that are excused. Absent if the whole system is. */
  readonly nodes?: readonly string[] | undefined;
  /** Narrows the excuse to the violations on these keys. */
  readonly keys?: readonly JsonValue[] | undefined;
};
