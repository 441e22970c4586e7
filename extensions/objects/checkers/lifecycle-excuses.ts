// Says for how long a system has promised to keep an entry (lifecycle.ts), apart from deletions. Two things end that
// promise: the entry's time to live, and a fault that is too much for a bucket which has been given fewer replicas.
import type { Operation } from "../../../history/index.js";
import { endNs, numberIn, type FaultSpan } from "../../../checker/index.js";
import { certainShareOfTtl } from "./time-to-live.js";

/** What is known of the clocks by which the nodes let entries expire. */
export interface NodeClocks {
  /** How many times as fast as the clock of the history they run. Infinity if the history does not tell. */
  readonly rate: number;
  /** Even a fault that the system tolerates is among these, because entries may expire by the time of day. */
  readonly faults: readonly FaultSpan[];
}

export const isExpiring = ({ function: name }: Operation): boolean => name === "bucket-put-expiring";

const firstStartNs = (faults: readonly FaultSpan[]): number =>
  Math.min(...faults.map(({ requested }) => requested ?? Infinity));

/** The earliest time at which the time to live of one put can be over. */
function deadlineNs(put: Operation, { rate, faults }: NodeClocks): number {
  if (!isExpiring(put)) return Infinity;

  const certainNs = (certainShareOfTtl * (numberIn(put.input, "ttl_ms") ?? 0) * 1e6) / rate;
  const wrongFromNs = firstStartNs(faults.filter(({ confirmedOff }) => (confirmedOff ?? Infinity) >= put.callNs));
  return Math.max(put.callNs, Math.min(put.callNs + certainNs, wrongFromNs));
}

/**
 * The earliest time at which an entry can expire, given its puts in order of call. A put replaces the deadline only if
 * it was acknowledged before that deadline, because a system may delete an entry some time after it has found it expired.
 */
export function earliestExpiryNs(puts: readonly Operation[], clocks: NodeClocks): number {
  let expiryNs = Infinity;
  let earlierEndNs = -Infinity;
  for (const put of puts) {
    const replacesDeadline = earlierEndNs <= put.callNs && endNs(put) < expiryNs;
    expiryNs = Math.min(deadlineNs(put, clocks), replacesDeadline ? Infinity : expiryNs);
    earlierEndNs = Math.max(earlierEndNs, endNs(put));
  }
  return expiryNs;
}

const takesCopyAway = ({ kind }: FaultSpan): boolean =>
  kind.startsWith("member-") || ["damage-file", "latent-error", "wipe-disk"].includes(kind);

/**
 * The time from which a bucket is not judged, because of these resizes. Minos chooses its faults for data that has a
 * replica on each member of its group. With fewer replicas, a lost disk may be one too many. With less than a majority,
 * any fault may have left just those replicas behind that remain. No answer tells when a bucket has regained its
 * copies, so the excuse never ends.
 */
export function underReplicatedFromNs(resizes: readonly Operation[], faults: readonly FaultSpan[]): number {
  const timesNs = resizes.map(({ input, callNs }) => {
    const replicas = numberIn(input, "replicas") ?? 0;
    const members = numberIn(input, "members") ?? 0;
    if (replicas >= members) return Infinity;

    const keepsMajority = 2 * replicas > members;
    return Math.max(callNs, firstStartNs(keepsMajority ? faults.filter(takesCopyAway) : faults));
  });
  return Math.min(...timesNs);
}
