// Kafka 4 in the catalogue.
import { realpath } from "node:fs/promises";
import type { CatalogueEntry, Chosen, Settings } from "../common/entry.js";
import { fromMaven } from "../common/install/maven.js";
import { errors } from "./errors.js";

const settings = {
  acks: { help: "who has a record before its answer: all in-sync replicas, or only the leader", values: ["all", "1"] },
  flush: { help: "always syncs each record to the disk; Kafka's own default is never", values: ["never", "always"] },
  producer: {
    help: "lean sends one request; the others are the producer of kafkajs, without retries or with idempotent: true",
    values: ["lean", "kafkajs", "kafkajs-idempotent"],
  },
  transaction_protocol: {
    help: "what the client of log-transactions speaks: v2 raises the epoch with each transaction (KIP-890), and v1 does not",
    values: ["v2", "v1"],
  },
} as const satisfies Settings;

export type KafkaSettings = Chosen<typeof settings>;

export const entry: CatalogueEntry<typeof settings> = {
  name: "kafka",
  title: "Apache Kafka",
  claim: {
    message: "With acks=all, Kafka keeps an acknowledged record as long as one in-sync replica survives.",
    source: "https://kafka.apache.org/documentation/#producerconfigs_acks",
  },
  settings,
  packages: ["kafkajs"],
  errors,
  server: {
    // This file is a link to the server's jar, whose name has the version and whose folder has all other jars.
    file: "kafka.jar",
    versionOf: async (link) => /kafka_[\d.]+-([\d.]+)\.jar$/.exec(await realpath(link))?.[1] ?? null,
    debianPackages: ["default-jre-headless", "maven"],
    isOutsideDebian: true,
    installer: { ...fromMaven("org.apache.kafka", "kafka_2.13"), oldestVersion: "4.0" },
    pinnedVersion: "4.4.0",
  },
  describe: async (...chosen) => (await import("./description.js")).describeKafka(entry, ...chosen),
};
