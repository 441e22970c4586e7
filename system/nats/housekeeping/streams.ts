// The tasks that would destroy a workload's data or weaken its promise, and that therefore get a stream of their own.
// This *scratch stream* is filled, thinned out, purged, resized, deleted, and made again under the same name. It shares
// the servers, their disks and the meta group with the streams of the workload.
import { RetentionPolicy, StorageType } from "@nats-io/jetstream";
import { featuresOf, scratchStream } from "../groups.js";
import { managerOf, publish, publishMany, type StreamTask, type TaskSite } from "./site.js";

/** NATS sizes the files of a stream by its limit. With this one, each has 32 kB, so a few messages span several files. */
const maxBytes = 125_000;
const messageBytes = 4_000;
const messagesPerFill = 12;

/** The quota of the account for streams in memory. One fill exceeds it. No workload has such a stream. */
export const memoryQuotaBytes = 32_768;

const create: StreamTask = async (site) => {
  const { streams } = await managerOf(site);
  const { Limits, Interest, Workqueue } = RetentionPolicy;
  const onDisk = { num_replicas: site.serverCount, max_bytes: maxBytes };
  const inMemory = { num_replicas: site.random.pick([1, site.serverCount]), storage: StorageType.Memory };

  await streams.add({
    name: scratchStream,
    subjects: [`${site.scratchPrefix}.>`],
    retention: site.random.pick([Limits, Limits, Interest, Workqueue]),
    ...(site.random.chance(0.15) ? inMemory : onDisk),
    ...featuresOf(site.connection),
  });
};

async function infoOf(site: TaskSite) {
  const { streams } = await managerOf(site);
  return streams.info(scratchStream);
}

/** Creates the stream before a task if it is missing, as it is at first, or after a fault has interrupted `recreate`. */
export const withScratchStream =
  (task: StreamTask): StreamTask =>
  async (site) => {
    await infoOf(site).catch(() => create(site));
    return task(site);
  };

/** Writes a few files of messages, and removes most of them again. The files then have gaps, and some are empty. */
const fillAndThinOut: StreamTask = async (site) => {
  const { streams } = await managerOf(site);
  await publish(site, "kept");
  await Promise.all([publishMany(site, "bulk", messagesPerFill, messageBytes), publish(site, "deleted")]);
  await streams.purge(scratchStream, { filter: `${site.scratchPrefix}.bulk`, keep: site.random.integer(0, 4) });
};

/** Deletes messages by numbers of which some are in use, some are gone, and some are yet to come. */
const deleteByNumbers: StreamTask = async (site) => {
  const { state } = await infoOf(site);
  const { streams } = await managerOf(site);
  const sequences = Array.from({ length: 4 }, () => site.random.integer(state.first_seq, state.last_seq + 4));
  await Promise.all(sequences.map((sequence) => streams.deleteMessage(scratchStream, sequence, false)));
};

/** Purges the whole stream, or its older messages. */
const purge: StreamTask = async (site) => {
  const { state } = await infoOf(site);
  const { streams } = await managerOf(site);
  const seq = site.random.integer(state.first_seq, state.last_seq + 1);
  await streams.purge(scratchStream, site.random.chance(0.5) ? { seq } : undefined);
};

/** Shrinks a stream that all servers hold, and lets any other grow again. */
const resize: StreamTask = async (site) => {
  const { config } = await infoOf(site);
  const { streams } = await managerOf(site);
  // A single server may accept two replicas, and then refuses the stream at its next start.
  const fewer = Math.min(site.serverCount, site.random.pick([1, 1, 2]));
  const replicas = config.num_replicas < site.serverCount ? site.serverCount : fewer;
  await streams.update(scratchStream, { num_replicas: replicas });
};

/** Takes the stream away from a running server. NATS moves that replica to another one, if there is any. */
const moveReplica: StreamTask = async (site) => {
  const { cluster } = await infoOf(site);
  const peer = site.random.pick([cluster?.leader, cluster?.replicas?.[0]?.name]);
  await site.connection.request(`$JS.API.STREAM.PEER.REMOVE.${scratchStream}`, JSON.stringify({ peer }));
};

const recreate: StreamTask = async (site) => {
  const { streams } = await managerOf(site);
  await streams.delete(scratchStream);
  await create(site);
  await fillAndThinOut(site);
};

/** The stream is to age between two purges, so the tasks that fill it come most often. */
export const streamTasks: readonly StreamTask[] = [
  ...Array.from({ length: 4 }, () => fillAndThinOut),
  deleteByNumbers,
  purge,
  purge,
  resize,
  resize,
  moveReplica,
  recreate,
];
