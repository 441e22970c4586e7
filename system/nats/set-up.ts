// Creates the stream of each group (groups.ts) when the servers have started.
import { DiscardPolicy, jetstream } from "@nats-io/jetstream";
import { nanos } from "@nats-io/transport-node";
import { allOrFirstError } from "../../common/index.js";
import type { Address, Thresholds } from "../../cluster/index.js";
import { retry } from "../common/retry.js";
import { dial } from "./client.js";
import { hangUp } from "./spare-connections.js";
import { bucketNameOf, groupsOf, streamNameOf } from "./groups.js";
import { logFunctions } from "./stream.js";
import { streamOptionsOf } from "./thresholds.js";

/** What the library's `Kvm.create` adds to a plain stream. */
const bucketOptions = {
  // The client needs the old revisions of a key (`successorOf`), so a bucket keeps as many as NATS allows.
  max_msgs_per_subject: 64,
  discard: DiscardPolicy.New,
  allow_rollup_hdrs: true,
};

/**
 * How long NATS remembers the id of a message. A copy that a fault has held for longer would rightly be stored twice,
 * and the default of two minutes passes quickly on a fast clock.
 */
const duplicateWindowMs = 24 * 60 * 60 * 1_000;

/**
 * Creates the streams, and waits until a write to each of them succeeds through each server. They are buckets, unless
 * the workload calls only the functions of logs.
 */
export async function setUp(
  servers: readonly Address[],
  thresholds: Thresholds,
  signal: AbortSignal,
  functions: readonly string[] = [],
): Promise<void> {
  const hasOnlyLogs = functions.length > 0 && functions.every((name) => logFunctions.includes(name));
  const createdGroups = new Set<number>();

  for (const server of servers) {
    const connection = await dial(server);
    const client = jetstream(connection, { timeout: 1_000 });

    const create = async (group: number): Promise<void> => {
      const { streams } = await client.jetstreamManager(false);
      await streams.add({
        name: streamNameOf(group),
        subjects: [`$KV.${bucketNameOf(group)}.>`],
        num_replicas: servers.length,
        allow_direct: true,
        duplicate_window: nanos(duplicateWindowMs),
        ...(hasOnlyLogs ? {} : bucketOptions),
        ...streamOptionsOf(thresholds),
      });
    };
    const createAndWrite = async (group: number): Promise<void> => {
      // Adding a stream again succeeds, but also logs it again. That second entry would hide the loss of the first.
      if (!createdGroups.has(group)) await create(group);
      createdGroups.add(group);

      await client.publish(`$KV.${bucketNameOf(group)}.set-up`);
    };

    const created = groupsOf(thresholds).map((group) =>
      retry("NATS did not create the stream", signal, () => createAndWrite(group)),
    );
    await allOrFirstError(created).finally(() => hangUp(connection));
  }
}
