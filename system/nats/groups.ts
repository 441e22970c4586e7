// Each stream of NATS is a Raft group of its own, and all of a run's streams have a replica on each server. A plain run
// has one stream. A hunt has several (the threshold `groups`), so that one fault causes several elections:
//
//   group 0   the bucket `minos`,   in the stream `KV_minos`
//   group 1   the bucket `minos-1`, in the stream `KV_minos-1`
//
// A hash of the key decides which bucket holds it.
import { crc32 } from "node:zlib";
import { groupsPerNodeSet, type JsonValue, type Thresholds } from "../../cluster/index.js";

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
