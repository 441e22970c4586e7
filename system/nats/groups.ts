// Each stream of NATS is a Raft group of its own, and all of a run's streams have a replica on each server. A plain run
// has one stream. A hunt has several (the threshold `groups`), so that one fault causes several elections:
//
//   group 0   the bucket `minos`,   in the stream `KV_minos`
//   group 1   the bucket `minos-1`, in the stream `KV_minos-1`
//
// A hash of the key decides which bucket holds it.
import { crc32 } from "node:zlib";
import type { NatsConnection } from "@nats-io/transport-node";
import { groupsPerNodeSet, isOlder, type JsonValue, type Thresholds } from "../../cluster/index.js";

export const bucketNameOf = (group: number): string => (group === 0 ? "minos" : `minos-${group}`);

/** The name that NATS gives to the stream of a bucket. A plain stream for logs gets the same name. */
export const streamNameOf = (group: number): string => `KV_${bucketNameOf(group)}`;

/** The numbers of all groups of a run. */
export const groupsOf = (thresholds: Thresholds | undefined): readonly number[] =>
  Array.from({ length: groupsPerNodeSet(thresholds) }, (_, group) => group);

export const groupOfKey = (key: JsonValue, groups: readonly unknown[]): number =>
  crc32(JSON.stringify(key)) % Math.max(1, groups.length);

/** Whether this is the stream of a group. Other streams come and go, and need not be on all servers. */
export const isStreamOfGroup = (name: string): boolean => /^KV_minos(?:-\d+)?$/.test(name);

/** The stream for the tasks of housekeeping that would destroy a workload's data. */
export const scratchStream = "SCRATCH";

/** The prefix of the subjects that housekeeping uses within the stream of a group. */
export const scratchPrefixOf = (group: number): string => `scratch.${bucketNameOf(group)}`;

/**
 * Whether tasks remove messages from the stream of this group. A removal has no sequence number, so two correct
 * replicas with the same last message may then hold different numbers of messages. Half of the groups are spared, so
 * that their digests can compare these numbers (digest.ts).
 */
export const hasRemovals = (group: number): boolean => group % 2 === 1;

/** The options of a stream that the tasks of housekeeping need, as far as the connected server knows them. */
export function featuresOf({ info }: NatsConnection) {
  const isAtLeast = (version: string): boolean => !isOlder(info?.version ?? "", version);
  return {
    allow_rollup_hdrs: true,
    ...(isAtLeast("2.11") && { allow_msg_ttl: true }),
    ...(isAtLeast("2.12") && { allow_atomic: true }),
  };
}
