// Makes the replicas of a stream take snapshots and drop their Raft logs, for which NATS has no setting.
//
// NATS takes a snapshot only after 8 MB or two minutes, or when it refuses a conditional write that has entered the log.
// So the clients send such a write after every so many operations. Newer servers refuse it before the log.
import type { JetStreamClient } from "@nats-io/jetstream";
import type { Thresholds } from "../../cluster/index.js";
import { bucketNameOf } from "./groups.js";

/** The threshold that counts the operations in the first group between two snapshots of its stream. */
export const snapshotThreshold = "snapshot-every";

/** Takes the group of each successful operation, and the client that has sent it. */
export type CountOperation = (group: number, client: JetStreamClient) => void;

/** All clients of a cluster share the returned function, because each of them may be short-lived. */
export function forceSnapshots(thresholds: Thresholds): CountOperation {
  const interval = thresholds[snapshotThreshold] ?? 0;
  const countsByGroup = new Map<number, number>();

  return (group, client) => {
    const count = (countsByGroup.get(group) ?? 0) + 1;
    countsByGroup.set(group, count);

    // Later groups take fewer snapshots. A server that returns then catches up with some groups from a snapshot, and
    // with others from their logs.
    const isDue = interval > 0 && count % (interval * (group + 1)) === 0;
    if (!isDue) return;

    // The write expects that the stream ends at its first message, which is long past.
    client.publish(`$KV.${bucketNameOf(group)}.refused`, "", { expect: { lastSequence: 1 } }).catch(() => undefined);
  };
}
