// How Minos starts a replica set of MongoDB, and what it may expect of it. README.md explains the choices.
import { realpathSync } from "node:fs";
import { withLimit } from "../../common/index.js";
import {
  textOf,
  type Address,
  type DocumentedWeakness,
  type NodeContext,
  type System,
  type SystemDescription,
} from "../../cluster/index.js";
import { defaultFields, failoverFaults, lossClasses, type CatalogueEntry, type Release } from "../common/entry.js";
import { programOf } from "../common/releases.js";
import { retry } from "../common/retry.js";
import { digest, hello, runCommand } from "./admin.js";
import { mongoDbClient } from "./client.js";
import { collection, database, functions } from "./documents.js";
import type { MongoDbSettings } from "./index.js";

// What an operator asks of a member.
const adminActions = {
  checkpoint: {
    on: "any",
    async perform({ admin, signal }) {
      const { ok } = await runCommand<{ ok: number }>(admin, { fsync: 1 }, signal);
      return { ok };
    },
  },
  compact: {
    on: "any",
    async perform({ admin, signal }) {
      const command = { compact: collection, force: true, freeSpaceTargetMB: 1, $db: database };
      const { bytesFreed } = await runCommand<{ bytesFreed: number }>(admin, command, signal);
      return { bytesFreed };
    },
  },
  "step-down": {
    on: "leader",
    needsPeers: true,
    async perform({ admin, others, signal, untilLeads }) {
      // The old primary does not stand for election in the next three seconds, so another member wins.
      await runCommand(admin, { replSetStepDown: 3, secondaryCatchUpPeriodSecs: 2 }, signal);
      return untilLeads(others);
    },
  },
} satisfies System["adminActions"];

const bootTimeoutMs = 120_000;
const replicaSet = "minos";
/** Shorter time-outs. By default, an election begins after 10 s, and its winner may try to catch up without a limit. */
const shortTimes = {
  electionTimeoutMillis: 2_000,
  heartbeatIntervalMillis: 500,
  heartbeatTimeoutSecs: 2,
  catchUpTimeoutMillis: 300,
};

export function describeMongoDb(entry: CatalogueEntry, release: Release, settings: MongoDbSettings): SystemDescription {
  // The build of conda-forge finds its libraries relative to its real path, so a link must be resolved.
  const path = release.path === null ? null : realpathSync(release.path);
  const program = programOf(entry, { ...release, path }, { command: ["mongod"] });
  return {
    ...defaultFields(entry, release),
    unsupportedFaults: {
      "disk-full": "MongoDB's oplog grows to 64 MB, and such a disk has 32 MB",
    },
    functions,
    ports: { client: 27_017, peer: 27_017, admin: 27_017 },
    timing: {
      electionTimeoutMs: 3_000,
      bootTimeoutMs,
      stopTimeoutMs: 60_000,
      loadAfterReturnMs: 5_000,
      statusEveryMs: 300,
    },
    defaults: {
      // With w=1, a primary that is cut off keeps acknowledging writes, and loses them later. The workload `set` shows
      // each such loss, whereas a later write to a register would hide it.
      ...(settings.w === "1" ? { nemesis: "partitions", workload: "set" } : {}),
      rate_per_s: 150,
      concurrency: 18,
      keys: 8,
      time_limit_ms: 40_000,
      operation_timeout_ms: 1_500,
      recovery_bound_ms: 60_000,
    },
    documentedWeaknesses: weaknessesOf(settings),
    // The log is JSON, and "F" is the severity "fatal".
    crashPatterns: [/"s":"F"/],
    damagePromise: {
      message:
        "Corrupt files may keep a server from starting. A member of a replica set then needs a backup or a resync.",
      source: "https://mongodb.com/docs/manual/tutorial/recover-data-following-unexpected-shutdown/",
    },
    electsLeaders: true,
    onlyLeaderServes: true,
    claimsDurability: settings.w === "majority",
    adminActions,
    // `syncdelay` is the seconds between two checkpoints.
    thresholds: { syncdelay: [1, 5], replBatchLimitOperations: [2, 20], minSnapshotHistoryWindowInSeconds: [1, 5] },
    snapshotLines: { taken: /saving checkpoint snapshot min/ },
    refuses: (nodes, replication) =>
      nodes === replication && nodes <= 7 ? null : "all nodes form one replica set, in which at most seven vote",
    launch: (context) => ({ program, args: argsOf(context) }),
    setUp: (clients, signal, first) =>
      withLimit(signal, bootTimeoutMs, (limited) => setUp([...clients.values()], first, limited)),
    async status(admin, signal, { nodes }) {
      const { hosts = [], primary = "" } = await hello(admin, signal);
      return { leader: nodes[hosts.indexOf(primary)] ?? null };
    },
    digest,
    connect: async (address) => mongoDbClient(address, settings),
  };
}

function argsOf({ listen, dataDirectory, thresholds }: NodeContext): readonly string[] {
  const parameters = {
    diagnosticDataCollectionEnabled: false,
    // By default, a member waits 15 s for its clients before it stops.
    shutdownTimeoutMillisForSignaledShutdown: 1_000,
    ...thresholds,
  };
  return [
    `--replSet=${replicaSet}`,
    `--dbpath=${dataDirectory}`,
    `--bind_ip=${listen.client.host}`,
    `--port=${listen.client.port}`,
    "--nounixsocket",
    "--noscripting",
    "--wiredTigerCacheSizeGB=0.25",
    // The journal is not compressed, so that the written values can be found in the files of a failed run.
    "--wiredTigerJournalCompressor=none",
    // By default, each member reserves two journal files of 100 MB.
    "--wiredTigerEngineConfigString=log=(file_max=4MB)",
    "--oplogSize=64",
    "--quiet",
    ...Object.entries(parameters).map(([name, value]) => `--setParameter=${name}=${value}`),
  ];
}

/** Forms the replica set, and waits until all members have the collection. */
async function setUp(addresses: readonly Address[], first: NodeContext, signal: AbortSignal): Promise<void> {
  const members = first.nodes.map((node, _id) => ({ _id, host: textOf(first.addressOf(node)) }));
  const [initiator] = addresses as readonly [Address];
  await retry("MongoDB formed no replica set", signal, async () => {
    const hellos = await Promise.all(addresses.map((address) => hello(address, signal)));
    if (hellos.every(({ hosts }) => hosts === undefined))
      await runCommand(initiator, { replSetInitiate: { _id: replicaSet, members, settings: shortTimes } }, signal);

    const primary = addresses[hellos.findIndex((member) => member.isWritablePrimary)];
    if (primary === undefined) throw new Error("the replica set has no primary");
    if (!hellos.every((member) => member.isWritablePrimary || member.secondary))
      throw new Error("a member of the replica set is not in sync");
    await runCommand(primary, { create: collection, writeConcern: { w: members.length }, $db: database }, signal);
  });
}

function weaknessesOf({ w, reads }: MongoDbSettings): readonly DocumentedWeakness[] {
  const rollback = {
    classes: lossClasses,
    afterFaults: failoverFaults,
    message: "With w: 1, MongoDB rolls a write back if its primary steps down before a secondary has it.",
    source: "https://www.mongodb.com/docs/manual/core/replica-set-rollbacks/",
  };
  const source = `https://www.mongodb.com/docs/manual/reference/read-concern-${reads}/`;
  const stale = {
    classes: ["stale read"],
    message: "A member answers a majority read from its own copy, which may be old.",
    source,
  };
  const dirty = {
    classes: ["stale read", "dirty read"],
    message: "A local read may return old data, or data that is rolled back later.",
    source,
  };
  const byReadConcern = { linearizable: [], majority: [stale], local: [dirty] };
  return [...byReadConcern[reads], ...(w === "1" ? [rollback] : [])];
}
