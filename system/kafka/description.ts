// What Minos must know about Kafka. README.md gives the reasons.
import { withLimit } from "../../common/index.js";
import {
  type Address,
  type DocumentedWeakness,
  type LibraryFlaw,
  type SystemDescription,
  type AdminAction,
} from "../../cluster/index.js";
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
import { createTopic, digestOf, electFirst, metadataOf } from "./partition.js";
import { adminAt } from "./wire.js";

const bootTimeoutMs = 120_000;

export function describeKafka(entry: CatalogueEntry, release: Release, settings: KafkaSettings): SystemDescription {
  const isIdempotent = settings.producer === "kafkajs-idempotent";
  return {
    ...defaultFields(entry, release),
    functions: ["send", "poll"],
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
    setUp: (clients, signal) => withLimit(signal, bootTimeoutMs, (limited) => setUp([...clients.values()], limited)),
    async status(admin, signal, { nodes }) {
      // A broker's id is its node's index + 1. `isr` lists the ids of the in-sync replicas.
      const { leader = -1, isr = [] } = (await metadataOf(adminAt(admin, signal))) ?? {};
      return { leader: nodes[leader - 1] ?? null, extra: { isr } };
    },
    digest: ({ admin, signal }) => digestOf(adminAt(admin, signal)),
    connect: async (address) => kafkaClient(address, settings),
  };
}

/** Creates the topic, and waits until each broker knows that all replicas are in sync. */
async function setUp(brokers: readonly Address[], signal: AbortSignal): Promise<void> {
  for (const query of brokers.map((address) => adminAt(address, signal)))
    await retry("Kafka did not create the topic", signal, async () => {
      const partition = await metadataOf(query);
      if (partition === null) await createTopic(query, brokers.length);
      if (partition?.isr.length !== brokers.length) throw new Error("not all replicas are in sync");
    });
}

const moveLeader: AdminAction = {
  on: "leader",
  needsPeers: true,
  async perform({ admin, others, signal, untilLeads }) {
    const query = adminAt(admin, signal);
    const { leader, isr = [], replicas = [] } = (await metadataOf(query)) ?? {};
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
    "Run again with --set producer=kafkajs to find out.",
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
