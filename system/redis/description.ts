// How Minos starts Redis. Each node runs a server and, beside it, a Sentinel. The Sentinels watch the primary, and
// promote a replica when a majority of them agrees that it has failed.
import { createHash } from "node:crypto";
import { unlessAborted, withLimit } from "../../common/index.js";
import {
  password,
  type Address,
  type DocumentedWeakness,
  type NodeContext,
  type NodeName,
  type SystemDescription,
} from "../../cluster/index.js";
import { withObjectModels } from "../../extensions/model-based/index.js";
import { failoverFaults, lossClasses, defaultFields, type CatalogueEntry, type Release } from "../common/entry.js";
import { objectsThreshold } from "../common/objects.js";
import { programOf } from "../common/releases.js";
import { retry } from "../common/retry.js";
import { settingsOf, thresholdsOfSwitches, type Switches } from "../common/switches.js";
import { digest, functions, openRedis, redisClient } from "./client.js";
import type { RedisSettings } from "./index.js";
import { adminActions } from "./admin-actions.js";
import { redisModels } from "./objects/model.js";
import { Sentinels, service } from "./sentinels.js";

const bootTimeoutMs = 30_000;

const switches: Switches = {
  "sync-through-disk": ["repl-diskless-sync no"],
  "log-of-commands": ["aof-use-rdb-preamble no", "aof-timestamp-enabled yes"],
  "lazy-freeing": [
    "lazyfree-lazy-expire yes",
    "lazyfree-lazy-server-del yes",
    "lazyfree-lazy-user-del yes",
    "replica-lazy-flush yes",
  ],
  "small-encodings": [
    "set-max-intset-entries 4",
    "hash-max-listpack-entries 4",
    "zset-max-listpack-entries 4",
    "list-max-listpack-size 4",
    "stream-node-max-entries 4",
  ],
};

export function describeRedis(entry: CatalogueEntry, release: Release, settings: RedisSettings): SystemDescription {
  const program = programOf(entry, release, { command: ["redis-server"] });
  const sentinels = new Sentinels();
  const description: SystemDescription = {
    ...defaultFields(entry, release),
    functions,
    ports: { client: 6379, peer: 6379, admin: 26_379, sentinel: 26_379 },
    timing: {
      electionTimeoutMs: 4_000,
      bootTimeoutMs,
      // A primary waits up to 10 s for its replicas before it stops.
      stopTimeoutMs: 25_000,
      // A deposed primary that returns keeps serving for a long time. A Sentinel asks a server for its role only every
      // 10 s, and then waits another 8 s before it turns the server into a replica. The load must last that long.
      loadAfterReturnMs: 20_000,
      statusEveryMs: 400,
    },
    defaults: {
      workload: "set",
      // The workload limits the size of a set. With this many sets, none reaches that limit, so the final reads show
      // exactly which additions have survived.
      keys: 48,
      // Only partitions are used. The preset `standard` would also pause nodes, after which a Sentinel does nothing for
      // 30 s (its TILT mode).
      nemesis: "partitions",
      rate_per_s: 400,
      time_limit_ms: 45_000,
      operation_timeout_ms: 1_000,
      recovery_bound_ms: 30_000,
      // When there are two primaries, the first violation is usually a stale read. The run continues after it, to show
      // also the writes that are lost when one of them steps down.
      on_violation: "continue",
    },
    documentedWeaknesses: weaknessesOf(entry, settings),
    dataFiles: ["*.aof", "*.rdb"],
    damagePromise: {
      message: "Redis loads an append-only file that has lost its end, and aborts at invalid bytes in the middle.",
      source: "https://redis.io/docs/latest/operate/oss_and_stack/management/persistence/",
    },
    crashPatterns: [/REDIS BUG REPORT START/],
    electsLeaders: true,
    claimsDurability: false,
    onlyLeaderServes: true,
    adminActions,
    thresholds: {
      // These two are in bytes.
      "auto-aof-rewrite-min-size": [16_384, 65_536],
      "repl-backlog-size": [16_384, 65_536],
      [objectsThreshold]: [1],
      ...thresholdsOfSwitches(switches),
    },
    snapshotLines: {
      taken: /Background (?:AOF rewrite|saving) terminated with success/,
      receiving: /REPLICA sync: receiving /,
      received: /REPLICA sync: Finished with success/,
    },
    refuses(nodes, replication) {
      if (Number.parseInt(release.version, 10) < 7) return "the script for cas needs Redis 7 or later";
      return nodes >= 3 && nodes === replication ? null : "Sentinel needs one group of at least three nodes";
    },
    launch(context) {
      const { node, dataDirectory } = context;
      sentinels.learn(node, context.addressOf(node));
      // A program that cannot read its configuration starts with its defaults, and would then listen on all addresses.
      const bind = ["--bind", context.listenOn("client").host];
      return {
        program,
        args: [`${dataDirectory}/redis.conf`, ...bind],
        companions: [{ program, args: [`${dataDirectory}/sentinel.conf`, "--sentinel", ...bind] }],
        // Both programs write the result of each failover into their configuration, so Minos writes each file only
        // once.
        files: [
          { path: "redis.conf", content: serverConfiguration(context, settings), once: true },
          { path: "sentinel.conf", content: sentinelConfiguration(context), once: true },
        ],
      };
    },
    setUp: (clients, signal) => withLimit(signal, bootTimeoutMs, (limited) => untilReplicating(clients, limited)),
    status: sentinels.status,
    digest,
    connect: async (address) => redisClient(address, Number(settings.wait)),
  };
  return withObjectModels(description, ({ thresholds }) => redisModels(thresholds, settings));
}

const formatAddress = ({ host, port }: Address): string => `${host} ${port}`;

function configuration({ listenOn, dataDirectory }: NodeContext, portName: string, lines: readonly string[]): string {
  const { host, port } = listenOn(portName);
  const common = [`bind ${host}`, `port ${port}`, `dir ${JSON.stringify(dataDirectory)}`, `requirepass ${password}`];
  return [...common, ...lines, ""].join("\n");
}

function serverConfiguration(context: NodeContext, settings: RedisSettings): string {
  const { node, nodes, addressOf } = context;
  const [primary = node] = nodes;
  const { [objectsThreshold]: _ofClients, ...thresholds } = context.thresholds;
  return configuration(context, "peer", [
    `replica-announce-ip ${addressOf(node).host}`,
    `replica-announce-port ${addressOf(node).port}`,
    ...(node === primary ? [] : [`replicaof ${formatAddress(addressOf(primary))}`]),
    `masterauth ${password}`,
    "repl-diskless-sync-delay 0",
    "appendonly yes",
    `appendfsync ${settings.appendfsync}`,
    `min-replicas-to-write ${settings["min-replicas-to-write"]}`,
    "min-replicas-max-lag 1",
    ...settingsOf(thresholds, switches, (name, value) => `${name} ${value}`),
  ]);
}

function sentinelConfiguration(context: NodeContext): string {
  const { node, nodes, peers, addressOf } = context;
  const [primary = node, ...replicas] = nodes;
  const idOf = (member: NodeName): string => createHash("sha1").update(member).digest("hex");
  const options = [
    `myid ${idOf(node)}`,
    "resolve-hostnames yes",
    "announce-hostnames yes",
    `announce-ip ${addressOf(node, "sentinel").host}`,
    `announce-port ${addressOf(node, "sentinel").port}`,
    `monitor ${service} ${formatAddress(addressOf(primary))} ${Math.floor(nodes.length / 2) + 1}`,
    `auth-pass ${service} ${password}`,
    `down-after-milliseconds ${service} 2000`,
    `failover-timeout ${service} 2000`,
    // A Sentinel would discover the replicas and the other Sentinels by itself, but that takes up to 10 s.
    ...replicas.map((replica) => `known-replica ${service} ${formatAddress(addressOf(replica))}`),
    ...[...peers.keys()].map(
      (peer) => `known-sentinel ${service} ${formatAddress(addressOf(peer, "sentinel"))} ${idOf(peer)}`,
    ),
  ];

  const lines = options.map((option) => `sentinel ${option}`);
  return configuration(context, "sentinel", lines);
}

/** Waits until one primary replicates to all other nodes, so that the load begins on a complete cluster. */
async function untilReplicating(clients: ReadonlyMap<NodeName, Address>, signal: AbortSignal): Promise<void> {
  const hasAllReplicas = async (address: Address): Promise<boolean> => {
    const redis = await openRedis(address, signal);
    const info = await unlessAborted(signal, redis.info("replication")).finally(() => redis.disconnect());
    return info.match(/state=online/g)?.length === clients.size - 1;
  };

  await retry(`Redis was not ready within ${bootTimeoutMs / 1000} s`, signal, async () => {
    // On a busy machine, an early failover may close these connections. So an error only means "not yet".
    for (const address of clients.values()) if (await hasAllReplicas(address).catch(() => false)) return;
    throw new Error("no primary is connected to all of its replicas");
  });
}

function weaknessesOf({ claim }: CatalogueEntry, { wait, appendfsync }: RedisSettings): readonly DocumentedWeakness[] {
  const unsynced = {
    afterFaults: ["power-cut"],
    message: "Without appendfsync always, a server loses its last writes when its machine fails.",
    source: "https://redis.io/docs/latest/operate/oss_and_stack/management/persistence/",
  };
  const failover = {
    afterFaults: [...failoverFaults, "operation failover"],
    message: "A deposed primary serves its clients until it becomes a replica, and then discards their writes.",
    source: claim.source,
  };
  const despiteWait = {
    ...failover,
    message: "WAIT makes a loss less likely, but Redis is not strongly consistent with it either.",
    source: "https://redis.io/docs/latest/commands/wait/",
  };

  const weaknesses = [...(appendfsync === "always" ? [] : [unsynced]), wait === "0" ? failover : despiteWait];
  const expiry = {
    classes: ["lock held twice", "lease ended early"],
    afterFaults: ["clock-jump", "clock-strobe", "clock-drift"],
    message: "Keys expire by the time of day, so a change of it may give a lock to two clients.",
    source: "https://redis.io/docs/latest/develop/clients/patterns/distributed-locks/",
  };
  return [expiry, ...weaknesses.map((weakness) => ({ ...weakness, classes: lossClasses }))];
}
