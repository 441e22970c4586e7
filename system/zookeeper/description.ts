// How Minos starts ZooKeeper, and what it may expect of it. README.md explains the choices.
import { withLimit } from "../../common/index.js";
import { type Address, type DocumentedWeakness, type SystemDescription } from "../../cluster/index.js";
import { withObjectModels } from "../../extensions/model-based/index.js";
import { lossClasses, defaultFields, type CatalogueEntry, type Release } from "../common/entry.js";
import { javaCrash } from "../common/java.js";
import { objectsThreshold } from "../common/objects.js";
import { retry } from "../common/retry.js";
import { thresholdsOfSwitches } from "../common/switches.js";
import { digestOf, zooKeeperClient } from "./client.js";
import type { ZooKeeperSettings } from "./index.js";
import { lifecycleFunctions } from "./lifecycle.js";
import { launch, switches, syncLimitMs } from "./launch.js";
import { membership } from "./membership.js";
import { redialMs } from "./named-peers.js";
import { zooKeeperModels } from "./objects/model.js";
import { openSession } from "./session.js";
import { status } from "./status.js";

type Entry = Pick<CatalogueEntry, "name" | "claim" | "server">;

const bootTimeoutMs = 60_000;

export function describeZooKeeper(entry: Entry, release: Release, settings: ZooKeeperSettings): SystemDescription {
  const description: SystemDescription = {
    ...defaultFields(entry, release),
    functions: ["get", "put", "cas", "delete", "set-add", "set-get", "generate", ...Object.keys(lifecycleFunctions)],
    peerAddressing: "per-observer",
    unsupportedFaults: { "hold-threads": "ZooKeeper runs on the JVM, whose functions have no fixed addresses" },
    // Peers vote at the port `election`. If a relay listens there (election-relay.ts), the server uses `behindRelay`.
    ports: { client: 2181, admin: 2181, peer: 2888, election: 3888, behindRelay: 3889 },
    timing: {
      // The followers first wait `syncLimitMs` for the old leader. The rest is for voting and joining the new one.
      electionTimeoutMs: syncLimitMs + 500,
      bootTimeoutMs,
      loadAfterReturnMs: 5_000,
      statusEveryMs: 300,
      redialMs,
    },
    defaults: {
      // Plain reads may be stale, and latency shows that best: a server that is cut off soon stops serving, but one
      // behind a slow link keeps serving old values.
      ...(settings.reads === "plain" ? { consistency: "ordered-sequential", nemesis: "latency" } : {}),
      time_limit_ms: 50_000,
      rate_per_s: 300,
      keys: 12,
      // Many clients, so that a paused leader still gets requests while other clients wait for their time limit.
      concurrency: 18,
      operation_timeout_ms: 1_000,
      recovery_bound_ms: 30_000,
    },
    documentedWeaknesses: weaknessesOf(entry, settings),
    // The line "Severe unrecoverable error" is not listed, because a follower that loses its leader may log it and
    // recover.
    crashPatterns: [javaCrash],
    // After each transaction, a server compares a hash of its data with the leader's. A snapshot from the leader may
    // hold later transactions already, so a correct server complains until it has replayed those.
    assertionPatterns: { "the digests of the data tree match": { line: /Digests are not matching/, lastsMs: 5_000 } },
    dataFiles: ["version-2/log.*", "version-2/snapshot.*", "version-2/*Epoch"],
    damagePromise: {
      message:
        "A server with a corrupt transaction log may fail to start. An operator then deletes its files, if all others work.",
      source: "https://zookeeper.apache.org/doc/current/zookeeperAdmin.html#sc_troubleshooting",
    },
    filesToCollect: ["zoo.cfg"],
    electsLeaders: true,
    claimsDurability: settings.forceSync === "yes",
    // A follower gets a snapshot if it missed more than `commitLogCount` writes. ZooKeeper takes no less than 500.
    thresholds: {
      snapCount: [300, 600, 1_200],
      commitLogCount: [500, 750, 1_000],
      [objectsThreshold]: [2],
      ...thresholdsOfSwitches(switches),
    },
    snapshotLines: {
      taken: /Snapshot taken in /,
      receiving: /Getting a snapshot from leader/,
      // This line ends each kind of catch-up, once the follower has stored what it got and the leader knows that.
      received: /Learner received UPTODATE message/,
    },
    membership,
    // ZooKeeper uses the time of day only for the stamps in `Stat` (its Programmer's Guide, "Time in ZooKeeper").
    clockTolerance: { offsetMs: Infinity },
    // At speed 3, a leader and a follower part after half a second of silence. Java's own pauses come close to that.
    maxSpeed: 3,
    shortensTimeouts: true,
    launch: (context) => launch(entry, release, settings, context),
    async setUp(clients, signal) {
      for (const address of clients.values())
        await withLimit(signal, bootTimeoutMs, (limited) => untilServing(address, limited));
    },
    status,
    digest: async ({ client, signal }) => digestOf(await openSession(client, signal), signal),
    connect: async (address) => zooKeeperClient((signal, zxid) => openSession(address, signal, zxid), settings.reads),
  };
  return withObjectModels(description, ({ thresholds }) => zooKeeperModels(thresholds, settings));
}

/**
 * Waits until a server grants a session. A server counts as ready before the first election, but serves only after it.
 */
async function untilServing(address: Address, signal: AbortSignal): Promise<void> {
  const session = await retry("ZooKeeper elected no leader", signal, () => openSession(address, signal));
  session.close();
}

function weaknessesOf({ claim }: Entry, { reads, forceSync }: ZooKeeperSettings): readonly DocumentedWeakness[] {
  const weaknesses: DocumentedWeakness[] = [];
  // Under a model that ignores real time, a "stale read" has broken the order of a session, which ZooKeeper promises.
  const stale = { classes: ["stale read"], breaks: ["linearizable", "regular"], source: claim.source };
  if (reads === "plain")
    weaknesses.push({ ...stale, message: "A server answers a read from its own copy, which may be old." });
  if (reads === "sync")
    weaknesses.push({
      ...stale,
      // A lost write can look like a stale read, and must not be excused by this weakness. So the weakness is limited
      // to the known case, in which a leader has just resumed from a pause.
      afterFaults: ["pause", "pause-program"],
      withinMs: 3_000,
      message: "A sync does not ask a majority, so a deposed leader may answer it and then serve an old value.",
    });
  if (forceSync === "no")
    weaknesses.push({
      classes: [...lossClasses, "replica divergence", "assertion"],
      afterFaults: ["power-cut"],
      message: "With the unsafe option forceSync=no, a server acknowledges writes that are not yet on its disk.",
      source: "https://zookeeper.apache.org/doc/current/zookeeperAdmin.html#Unsafe+Options",
    });
  return weaknesses;
}
