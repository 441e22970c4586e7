// ZooKeeper 3.6 to 3.9 in the catalogue.
import type { CatalogueEntry, Chosen, Settings } from "../common/entry.js";
import { fromMaven } from "../common/install/maven.js";
import { printedVersion } from "../common/releases.js";
import { errors } from "./errors.js";
import { debianFolder } from "./jars.js";

const settings = {
  reads: {
    help: "what a client sends before each read: a write, a sync, or nothing",
    values: ["after-write", "sync", "plain"],
  },
  forceSync: { help: "no acknowledges writes without an fsync of the log", values: ["yes", "no"] },
} as const satisfies Settings;

export type ZooKeeperSettings = Chosen<typeof settings>;

export const entry: CatalogueEntry<typeof settings> = {
  name: "zookeeper",
  title: "ZooKeeper",
  claim: {
    message:
      "Writes are linearizable, and so is a read after a write; a read after a sync is rarely stale, and a plain read is sequential.",
    source: "https://zookeeper.apache.org/doc/current/zookeeperInternals.html#sc_consistency",
  },
  settings,
  packages: ["node-zookeeper-client"],
  errors,
  server: {
    file: "zookeeper.jar",
    folders: [debianFolder],
    versionOf: (jar) =>
      printedVersion("java", ["-XX:-UsePerfData", "-cp", jar, "org.apache.zookeeper.version.VersionInfoMain"]),
    debianPackages: ["zookeeper"],
    installer: { ...fromMaven("org.apache.zookeeper", "zookeeper"), oldestVersion: "3.6" },
    image: (version) => `zookeeper:${version}`,
    pinnedVersion: "3.9.6",
  },
  describe: async (release, chosen) => (await import("./description.js")).describeZooKeeper(entry, release, chosen),
};
