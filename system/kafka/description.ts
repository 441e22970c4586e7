// What Minos must know about Kafka. README.md gives the reasons.
import { withLimit } from "../../common/index.js";
import {
  isOlder,
  type Address,
  type DocumentedWeakness,
  type LibraryFlaw,
  type SystemDescription,
  type AdminAction,
} from "../../cluster/index.js";
import { transactFunction } from "../../history/index.js";
import {
  failoverFaults,
  lostMessageClasses,
  defaultFields,
  type CatalogueEntry,
  type Release,
} from "../common/entry.js";
import { javaCrash } from "../common/java.js";
import { retry } from "../common/retry.js";
import { kafkaClient } from "./client.js";
import type { KafkaSettings } from "./index.js";
import { configurationFile, launch } from "./launch.js";
import { createTopic, digestOf, electFirst, partitionsOf } from "./partition.js";
import { partitionCount, transactionalClient } from "./transactions/client.js";
import { setUpCoordinators } from "./transactions/set-up.js";
import { adminAt } from "./wire.js";
import { committedOffsetFunction } from "../../extensions/streams/index.js";

const bootTimeoutMs = 120_000;

export function describeKafka(
  entry: CatalogueEntry,
  release: Release,
  settings: KafkaSettings,
  functions: readonly string[] = [],
): SystemDescription {
  const description = describeForLogs(entry, release, settings);
  return functions.includes(transactFunction) ? withTransactions(description, release, settings) : description;
}

function describeForLogs(entry: CatalogueEntry, release: Release, settings: KafkaSettings): SystemDescription {
  const isIdempotent = settings.producer === "kafkajs-idempotent";
  return {
    ...defaultFields(entry, release),
    functions: ["send", "poll", transactFunction, committedOffsetFunction],
    unsupportedFaults: { "hold-threads": "Kafka runs on the JVM, whose functions have no fixed addresses" },
    ports: { client: 9092, admin: 9092, controller: 9093, peer: 9094 },
    timing: {
      // This allows for the slow case, in which the leader was also the active controller. A new controller must then
      // be elected first, and only that one can notice that the leader's session has timed out.
      electionTimeoutMs: 3_500,
      bootTimeoutMs,
      stopTimeoutMs: 30_000,
      loadAfterReturnMs: 5_000,
      statusEveryMs: 300,
    },
    defaults: {
      workload: "log",
      // With acks=1, network partitions are the fault most likely to lose records. A killed leader has passed on nearly
      // all its records, but one that is cut off keeps acknowledging new ones.
      ...(settings.acks === "1" ? { nemesis: "partitions" } : {}),
      rate_per_s: 150,
      concurrency: 18,
      time_limit_ms: 40_000,
      operation_timeout_ms: 2_000,
      recovery_bound_ms: 60_000,
    },
    documentedWeaknesses: weaknessesOf(entry, settings),
    libraryFlaws: isIdempotent ? [reusedSequence] : [],
    crashPatterns: [javaCrash, /Encountered fatal fault/],
    filesToCollect: [configurationFile],
    damagePromise: {
      message: "A start checks the records of the newest segment of a log, and cuts the log at the first corrupt one.",
      source: "https://kafka.apache.org/43/implementation/log/",
    },
    electsLeaders: true,
    onlyLeaderServes: true,
    claimsDurability: settings.acks === "all" && settings.flush === "always",
    adminActions: { "move-leader": moveLeader },
    thresholds: {
      "log.roll.ms": [2_000, 10_000],
      "log.index.interval.bytes": [128, 1_024],
      "metadata.log.max.record.bytes.between.snapshots": [1_024, 4_096],
    },
    snapshotLines: { taken: /Successfully wrote snapshot/ },
    refuses: () => (isIdempotent && settings.acks !== "all" ? "an idempotent producer needs acks=all" : null),
    launch: (context) => launch(release, settings, context),
    setUp: (clients, signal) =>
      withLimit(signal, bootTimeoutMs, (limited) => setUpTopic([...clients.values()], 1, limited)),
    async status(admin, signal, { nodes }) {
      // A broker's id is its node's index + 1. `isr` lists the ids of the in-sync replicas.
      const { leader = -1, isr = [] } = (await partitionsOf(adminAt(admin, signal)))[0] ?? {};
      return { leader: nodes[leader - 1] ?? null, extra: { isr } };
    },
    digest: ({ admin, signal }) => digestOf(adminAt(admin, signal), 1),
    connect: async (address) => kafkaClient(address, settings),
  };
}

/**
 * Transactions need several partitions and the coordinators, which may be on any broker. So their client talks to all
 * brokers, and the history names none.
 */
function withTransactions(
  description: SystemDescription,
  release: Release,
  settings: KafkaSettings,
): SystemDescription {
  const { acks, producer, transaction_protocol: protocol } = settings;
  return {
    ...description,
    clientsRoute: true,
    onlyLeaderServes: false,
    // A transaction takes about ten requests, and has time to outlast a failover. A fault lasts three such time-outs, so
    // the run must be longer too.
    defaults: {
      ...description.defaults,
      rate_per_s: 40,
      concurrency: 6,
      operation_timeout_ms: 6_000,
      time_limit_ms: 80_000,
    },
    refuses() {
      if (acks !== "all") return "a transactional producer needs acks=all";
      if (producer !== "lean") return "only the producer lean runs transactions";
      if (protocol === "v2" && isOlder(release.version, "4.0")) return "before Kafka 4.0, set transaction_protocol=v1";
      return null;
    },
    setUp: (clients, signal) =>
      withLimit(signal, bootTimeoutMs, async (limited) => {
        await setUpTopic([...clients.values()], partitionCount, limited);
        await setUpCoordinators([...clients.values()], limited);
      }),
    digest: ({ admin, signal }) => digestOf(adminAt(admin, signal), partitionCount),
    connect: async (address, _, servers) =>
      transactionalClient(address, [...(servers?.values() ?? [address])], protocol),
  };
}

/** Creates the topic, and waits until each broker knows that all replicas are in sync. */
async function setUpTopic(brokers: readonly Address[], count: number, signal: AbortSignal): Promise<void> {
  for (const query of brokers.map((address) => adminAt(address, signal)))
    await retry("Kafka did not create the topic", signal, async () => {
      const partitions = await partitionsOf(query);
      if (partitions.length === 0) await createTopic(query, count, brokers.length);
      const inSync = partitions.filter(({ isr }) => isr.length === brokers.length);
      if (inSync.length !== count) throw new Error("not all replicas are in sync");
    });
}

const moveLeader: AdminAction = {
  on: "leader",
  needsPeers: true,
  async perform({ admin, others, signal, untilLeads }) {
    const query = adminAt(admin, signal);
    const { leader, isr = [], replicas = [] } = (await partitionsOf(query))[0] ?? {};
    const next = isr.find((id) => id !== leader);
    if (next === undefined) throw new Error("no follower is in sync");
    await electFirst(query, [next, ...replicas.filter((id) => id !== next)]);
    return untilLeads(others);
  },
};

const reusedSequence: LibraryFlaw = {
  functions: ["send", "poll"],
  advice:
    "After an error, the idempotent producer of kafkajs 2.2.4 can give one sequence number to two records. " +
    "To see whether that is the cause, run again with --set producer=kafkajs, which is not idempotent.",
};

function weaknessesOf({ claim }: CatalogueEntry, { acks, flush }: KafkaSettings): readonly DocumentedWeakness[] {
  const unreplicated = {
    afterFaults: [...failoverFaults, "operation move-leader"],
    message: "With acks=1, a record is lost if the leader fails before its followers have copied it.",
    source: claim.source,
  };
  const unsynced = {
    classes: [...lostMessageClasses, "replica divergence"],
    afterFaults: ["power-cut"],
    message: "By default Kafka does not sync its log, so a record is lost if all its replicas lose power.",
    source: "https://kafka.apache.org/43/operations/hardware-and-os/",
  };
  const weaknesses = [...(acks === "1" ? [unreplicated] : []), ...(flush === "never" ? [unsynced] : [])];
  return weaknesses.map((weakness) => ({ classes: lostMessageClasses, ...weakness }));
}
