// How Minos starts NATS, and what it may expect of it. All servers of the cluster hold a replica of each stream.
import { withLimit } from "../../common/index.js";
import {
  isOlder,
  textOf,
  password,
  type NodeContext,
  type StatusSite,
  type System,
  type SystemDescription,
} from "../../cluster/index.js";
import { defaultFields, type CatalogueEntry, type Release } from "../common/entry.js";
import { goVariables } from "../common/go-runtime.js";
import { objectsThreshold } from "../common/objects.js";
import { programOf } from "../common/releases.js";
import { natsClient, objectsAccount, operator, user } from "./client.js";
import { digest, localPrefix } from "./digest.js";
import { groupOfKey, groupsOf, streamNameOf } from "./groups.js";
import { bucketFunctionsOf } from "./lifecycle.js";
import { queueFunctions } from "./queue.js";
import { membership } from "./membership.js";
import { isHealthy, jetStreamAt, nodeOfServer, runningVersion, serverNameOf, streamsInCatchUp } from "./monitoring.js";
import { adminActions } from "./admin-actions.js";
import { setUp } from "./set-up.js";
import { weaknessesOf, type NatsSettings } from "./settings.js";
import { forceSnapshots } from "./snapshots.js";
import { jetStreamOptionsOf, thresholdChoicesOf } from "./thresholds.js";
import { natsModels } from "./objects/index.js";
import { withObjectModels } from "../../extensions/model-based/index.js";
import { watchFunctions } from "../../extensions/streams/index.js";

const bootTimeoutMs = 45_000;
const whyNoLoneMember = "before 2.15, a stream that is left with one server may stay without a quorum";
const configurationFile = "server.conf";

export function describeNats(entry: CatalogueEntry, release: Release, settings: NatsSettings): SystemDescription {
  const { version } = release;
  const isBefore = (laterVersion: string): boolean => isOlder(version, laterVersion);
  /** Each cluster gets new counts at its set-up. */
  let countOperation = forceSnapshots({});
  const description: SystemDescription = {
    ...defaultFields(entry, release),
    functions: [
      "get",
      "put",
      "cas",
      "delete",
      "generate",
      "send",
      "poll",
      ...watchFunctions,
      ...bucketFunctionsOf(version),
      ...Object.keys(queueFunctions),
    ],
    unsupportedFaults: { "lone-member": isBefore("2.15") ? whyNoLoneMember : null },
    peerAddressing: "per-observer",
    ports: { client: 4222, peer: 6222, admin: 8222 },
    // Each follower waits 4 to 9 s for its leader, and no option changes that.
    timing: { electionTimeoutMs: 5_000, bootTimeoutMs, statusEveryMs: 400 },
    defaults: {
      nodes: 3,
      time_limit_ms: 50_000,
      rate_per_s: 300,
      // By default, each read confirms its value by writing it back (register.ts). Reads of one key therefore compete
      // with each other, so the load is spread over many keys.
      keys: 16,
      // Many clients, so that a deposed leader still gets requests while other clients wait for their time limit.
      concurrency: 18,
      operation_timeout_ms: 1_000,
      // A replaced leader needs up to 4 s for each write that it could not commit (README.md).
      recovery_bound_ms: settings.catch_up === "checked" ? 300_000 : 60_000,
    },
    documentedWeaknesses: weaknessesOf(settings),
    dataFiles: [
      "*/streams/*.blk",
      "*/streams/*/index.db",
      "*/_js_/*.blk",
      "*/_js_/_meta_/snapshots/*",
      "*/_js_/S-*/snapshots/*",
    ],
    toleratesDamage: true,
    damagePromise: {
      message:
        "JetStream aims to heal itself. Three replicas tolerate the loss of one server, and five the loss of two.",
      source: "https://docs.nats.io/nats-concepts/jetstream",
    },
    runningVersion,
    crashPatterns: [/^panic: /, /^fatal error: /, /\[FTL\]/],
    electsLeaders: true,
    // The servers stamp and expire all messages themselves, so no clock of a client matters.
    maxSpeed: 4,
    claimsDurability: settings.sync_interval === "always",
    adminActions,
    thresholds: thresholdChoicesOf(version, settings),
    // NATS logs no line when it takes a snapshot. The leader logs this one when it has brought a replica up to one.
    snapshotLines: { sent: /Catchup for stream '.*?KV_minos(?:-(?<group>\d+))?' complete\b/ },
    groupOfKey,
    membership,
    refuses(nodes, replication) {
      if (settings.sync_interval === "always" && isBefore("2.10"))
        return `nats ${version} has no sync_interval; choose 2.10 or later with --system-version`;
      return nodes === replication && nodes <= 5 ? null : "nats needs 1 to 5 nodes in one group";
    },
    launch: (context) => ({
      program: programOf(entry, release, { command: ["nats-server"] }),
      args: ["--config", `${context.dataDirectory}/${configurationFile}`],
      environment: goVariables(context.thresholds),
      files: [{ path: configurationFile, content: configuration(context, settings) }],
    }),
    setUp(clients, signal, { thresholds }, functions) {
      countOperation = forceSnapshots(thresholds);
      return withLimit(signal, bootTimeoutMs, (limited) =>
        setUp([...clients.values()], thresholds, limited, functions),
      );
    },
    // In 2.9.20, the page of the queues answers with an error and a stack trace in the log, so the 2.9 line is not asked.
    status: statusWith(settings, { showsQueues: !isBefore("2.10") }),
    digest,
    connect: async (address, _signal, _servers, thresholds = {}) =>
      natsClient(address, {
        reads: settings.reads,
        paddedBytes: Number(settings.padding),
        groups: groupsOf(thresholds),
        onSuccess: (group, client) => countOperation(group, client),
      }),
  };
  return withObjectModels(description, ({ thresholds, nodes }) =>
    natsModels(thresholds, nodes.length, settings, version),
  );
}

function configuration(context: NodeContext, { sync_interval }: NatsSettings): string {
  const { listen, peers, dataDirectory, clusterId } = context;
  // The time-out is in seconds. The default of 2 would close connections that a fault only delays.
  const authorization = { user, password, timeout: 600 };
  const hasObjects = (context.thresholds[objectsThreshold] ?? 0) > 0;
  const options = {
    server_name: serverNameOf(context),
    listen: textOf(listen.client),
    authorization: { timeout: authorization.timeout },
    accounts: {
      [user]: { jetstream: "enabled", users: [{ user, password }] },
      [operator]: { users: [{ user: operator, password }] },
      ...(hasObjects && { [objectsAccount]: { jetstream: "enabled", users: [{ user: objectsAccount, password }] } }),
    },
    system_account: operator,
    http: textOf(listen.admin),
    jetstream: {
      store_dir: dataDirectory,
      ...jetStreamOptionsOf(context.thresholds),
      ...(sync_interval === "always" && { sync_interval }),
    },
    cluster:
      peers.size === 0
        ? undefined
        : {
            name: clusterId,
            listen: textOf(listen.peer),
            authorization,
            routes: [...peers.values()].map((peer) => `nats-route://${user}:${password}@${textOf(peer)}`),
            // Servers tell each other this address, and dial it. The server's real address would bypass Minos' proxies,
            // so this is one at which nothing listens.
            advertise: "127.0.0.1:1",
            // Only the reads of single replicas use these subjects (digest.ts).
            permissions: { import: { deny: [`${localPrefix}.>`] }, export: { deny: [`${localPrefix}.>`] } },
          },
  };
  return JSON.stringify(options, null, 2);
}

/** For each cluster, the highest sequence number that any server has reported for each stream. */
const newestByCluster = new WeakMap<StatusSite["nodes"], Map<string, number>>();

/** Takes a server's streams, and returns whether it lacks a stream or a message that some server has had before. */
function isBehind(streams: Awaited<ReturnType<typeof jetStreamAt>>["streams"], nodes: StatusSite["nodes"]): boolean {
  const newest = newestByCluster.getOrInsertComputed(nodes, () => new Map());
  const own = new Map(streams.map(({ name, state }) => [name, state.last_seq]));

  for (const [name, lastSeq] of own) newest.set(name, Math.max(lastSeq, newest.get(name) ?? 0));
  return newest.entries().some(([name, lastSeq]) => (own.get(name) ?? -1) < lastSeq);
}

/** One request tells the status of all groups. Only a server that is behind can be in a catch-up, which takes a second one. */
const statusWith =
  ({ catch_up }: NatsSettings, { showsQueues }: { readonly showsQueues: boolean }): System["status"] =>
  async (admin, signal, { node, nodes, thresholds }) => {
    const { meta, streams } = await jetStreamAt(admin, signal);
    const inCatchUp = showsQueues && isBehind(streams, nodes) ? await streamsInCatchUp(admin, signal) : [];
    const isAlone = nodes.length === 1;

    const groups = groupsOf(thresholds).map((group) => {
      const stream = streams.find(({ name }) => name === streamNameOf(group));
      // A restarted server wrongly names itself as the leader until it has joined the stream's Raft group. Until then
      // it also lists no replicas. So the leader that a server names is ignored while it lists none.
      const namedLeader = stream?.cluster?.replicas === undefined ? undefined : stream.cluster.leader;
      const leader = isAlone ? node : nodeOfServer(namedLeader, nodes);
      const decidedIndex = catch_up === "checked" ? (stream?.state.last_seq ?? 0) : undefined;
      const receivesSnapshot = inCatchUp.includes(streamNameOf(group)) || undefined;
      return { group, members: nodes, leader, decidedIndex, receivesSnapshot };
    });

    // The meta group is JetStream's Raft group of all servers. A single server has none, so its health check decides.
    const ready = isAlone ? await isHealthy(admin, signal) : meta !== undefined;
    return { node, ready, groups };
  };
