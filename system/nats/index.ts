// The key-value store of NATS JetStream. README.md explains the set-up and the findings.
import type { CatalogueEntry } from "../common/entry.js";
import { printedVersion } from "../common/releases.js";
import { errors } from "./errors.js";
import { manual, settings } from "./settings.js";

const newest = "2.15.3";
const powerCuts = ["--nemesis", "power-cut"];

export const entry: CatalogueEntry<typeof settings> = {
  name: "nats",
  title: "NATS JetStream key-value store",
  claim: {
    sentence: "Writes are linearizable, and an update with a revision is atomic. A plain read may be stale.",
    source: manual,
  },
  settings,
  upgradePath: {
    // There is no 2.13.
    lines: ["2.9", "2.10", "2.11", "2.12", "2.14", "2.15"],
    minVersionBefore: { "2.15": "2.14.7" },
    source: "https://docs.nats.io/release-notes/",
  },
  upgrades: [["2.10.29", "2.11.17", "2.12.15", "2.14.10", newest]],
  durability: [
    { settings: "sync_interval=always,catch_up=checked", claim: "durable" },
    { settings: "", claim: "may lose two minutes of writes" },
  ],
  packages: ["@nats-io/transport-node", "@nats-io/jetstream", "@nats-io/kv"],
  errors,
  server: {
    file: "nats-server",
    versionOf: printedVersion,
    debianPackages: ["nats-server"],
    install: (version, folder) => `GOBIN="${folder}" go install github.com/nats-io/nats-server/v2@v${version}`,
    image: (version) => `nats:${version}-alpine`,
    pinnedVersion: newest,
  },
  experiments: [
    { settings: "", claim: "linearizable, because a write confirms each read" },
    { settings: "catch_up=checked", claim: "replicas catch up in the end", versions: [newest] },
    {
      settings: "",
      claim: "a stream keeps each acknowledged message",
      flags: ["--workload", "log"],
      versions: [newest],
    },
    { settings: "", claim: "watches are ordered and complete", flags: ["--workload", "watch"], versions: [newest] },
    { settings: "reads=leader", claim: "a replaced leader may serve stale reads", versions: [newest] },
    { settings: "reads=replica", claim: "reads may be stale", versions: [newest] },
    { settings: "", claim: "power cuts may lose two minutes of writes", flags: powerCuts, versions: [newest] },
    { settings: "sync_interval=always", claim: "power cuts lose nothing", flags: powerCuts, versions: [newest] },
  ],
  describe: async (release, chosen) => (await import("./description.js")).describeNats(entry, release, chosen),
};
