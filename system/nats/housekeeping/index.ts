// What the clients of NATS do beside the workload, in a run with thresholds (../../common/housekeeping.ts).
//
// They force snapshots, for which NATS has no setting. And they purge, delete, expire and consume messages in the very
// streams that hold the workload's data. The subjects of these scratch messages lie outside of the bucket. Tasks that
// concern a whole stream have one of their own (streams.ts).
import type { Thresholds } from "../../../cluster/index.js";
import { createRandom } from "../../../common/index.js";
import { Housekeeping, housekeepingThreshold } from "../../common/housekeeping.js";
import { groupsOf, hasRemovals, scratchPrefixOf, scratchStream, streamNameOf } from "../groups.js";
import { consumerTasks } from "./consumers.js";
import { forceSnapshot, messageTasks } from "./messages.js";
import type { TaskSite } from "./site.js";
import { streamTasks, withScratchStream } from "./streams.js";

/** The threshold that counts the operations in the first group between two snapshots of its stream. */
export const snapshotThreshold = "snapshot-every";

/**
 * No task comes for this long after the first operation. Tasks write to the log of the meta group, and a run's first
 * fault is to meet that log as the set-up has left it.
 */
const firstTaskAfterMs = 8_000;

/** The stream of a group, as one client reaches it. */
export interface StreamSite extends Pick<TaskSite, "connection" | "client"> {
  readonly group: number;
}

/** Returns the function that all clients of a cluster call after each successful operation on a stream. */
export function createHousekeeper(thresholds: Thresholds, serverCount: number): (site: StreamSite) => void {
  const { [snapshotThreshold]: snapshotEvery, [housekeepingThreshold]: taskEvery } = thresholds;
  // The thresholds differ from run to run, and a repeat has the same ones. So they decide the order of the tasks.
  const random = createRandom(0, JSON.stringify(thresholds));
  const harmlessTasks = [...messageTasks, ...consumerTasks];

  const ofScratchStream = new Housekeeping(random.shuffle([...harmlessTasks, ...streamTasks]).map(withScratchStream));
  const ofGroups = groupsOf(thresholds).map(() => ({
    snapshots: new Housekeeping([forceSnapshot]),
    removals: new Housekeeping(random.shuffle(harmlessTasks)),
  }));

  let firstOperationMs: number | undefined;

  return ({ group, connection, client }) => {
    const shared = { connection, client, serverCount, random };
    const site = { ...shared, stream: streamNameOf(group), scratchPrefix: scratchPrefixOf(group) };

    // Later groups take fewer snapshots. A server that returns then catches up with some groups from a snapshot, and
    // with others from their logs.
    if (snapshotEvery !== undefined) ofGroups[group]?.snapshots.countOperation(site, snapshotEvery * (group + 1));

    firstOperationMs ??= performance.now();
    if (performance.now() < firstOperationMs + firstTaskAfterMs) return;

    if (hasRemovals(group)) ofGroups[group]?.removals.countOperation(site, taskEvery);
    ofScratchStream.countOperation({ ...shared, stream: scratchStream, scratchPrefix: scratchStream }, taskEvery);
  };
}
