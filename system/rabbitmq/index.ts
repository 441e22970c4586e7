// RabbitMQ with one quorum queue.
import type { CatalogueEntry } from "../common/entry.js";
import { errors } from "./errors.js";
import { serverScript, versionOf } from "./installation.js";

export const entry: CatalogueEntry = {
  name: "rabbitmq",
  title: "RabbitMQ quorum queue",
  claim: {
    message: "A quorum queue keeps each confirmed message, unless a majority of its nodes is gone for good.",
    source: "https://www.rabbitmq.com/docs/quorum-queues#data-safety",
  },
  settings: {},
  packages: ["amqplib"],
  errors,
  server: {
    file: serverScript,
    folders: ["/usr/lib/rabbitmq/bin"],
    versionOf: (path) => Promise.resolve(versionOf(path)),
    debianPackages: ["rabbitmq-server"],
    image: (version) => `rabbitmq:${version}`,
    pinnedVersion: "3.10.8",
  },
  describe: async (release) => (await import("./description.js")).describeRabbitMq(entry, release),
};
