// What `npm run systems` measures on each system of the catalogue.
import { entry as etcd } from "../../system/etcd/index.js";
import { entry as nats } from "../../system/nats/index.js";
import type { CatalogueEntry } from "../../system/index.js";

/** One row of bench/SYSTEMS.md. */
export interface Experiment {
  /** As for `--set`, such as `reads=serializable`. Empty: the defaults. */
  readonly settings: string;
  /** What the system promises with these settings, in a few words. */
  readonly claim: string;
  /** Further arguments for `minos run`. */
  readonly flags?: readonly string[];
  /** The versions to try. Default: all that the machine has. */
  readonly versions?: readonly string[];
}

interface Experiments {
  /** The strongest claim comes first. It also runs on docker. */
  readonly experiments: readonly [Experiment, ...Experiment[]];
  /** The rows of the table of upgrades: the first version, and then each step. */
  readonly upgrades?: readonly (readonly [string, string, ...string[]])[];
  /** The rows of the table of power cuts. The safest comes first, and also gets the long runs if the system can take them. */
  readonly durability: readonly Experiment[];
}

const newestEtcd = etcd.server.pinnedVersion;
const newestNats = nats.server.pinnedVersion;
const brokenWatches = ["--plan", "examples/etcd3-skips-events.yaml"];
const powerCuts = ["--nemesis", "power-cut"];
const longPowerCuts = [...powerCuts, "--time-limit", "20s"];
const asSerializable = ["--consistency", "serializable"];

const bySystem: Readonly<Record<string, Experiments>> = {
  etcd: {
    experiments: [
      { settings: "", claim: "linearizable" },
      {
        settings: "",
        claim: "watches are ordered and complete",
        flags: ["--workload", "watch"],
        versions: [newestEtcd],
      },
      { settings: "", claim: "watchers that resume skip nothing", flags: brokenWatches, versions: [newestEtcd] },
      { settings: "client=etcd3", claim: "this library skips events", flags: brokenWatches, versions: [newestEtcd] },
      { settings: "reads=serializable", claim: "reads may be stale" },
      { settings: "", claim: "power cuts lose nothing", flags: powerCuts, versions: [newestEtcd] },
      { settings: "fsync=off", claim: "power cuts may lose writes", flags: powerCuts, versions: [newestEtcd] },
      {
        settings: "",
        claim: "locks on leases exclude and fence",
        flags: ["--workload", "mutex"],
        versions: [newestEtcd],
      },
    ],
    upgrades: [["3.5.37", "3.6.17", newestEtcd]],
    durability: [
      { settings: "", claim: "durable" },
      { settings: "fsync=off", claim: "may lose writes" },
    ],
  },
  galera: {
    experiments: [
      { settings: "", claim: "REPEATABLE READ loses no update between nodes" },
      { settings: "innodb_snapshot_isolation=on", claim: "snapshot isolation" },
      { settings: "isolation=serializable", claim: "serializable only within a node" },
      { settings: "isolation=read-committed", claim: "read committed" },
      { settings: "innodb_snapshot_isolation=on", claim: "a bank keeps its total", flags: ["--workload", "bank"] },
    ],
    durability: [{ settings: "", claim: "durable if one node at a time loses power" }],
  },
  kafka: {
    experiments: [
      { settings: "", claim: "acks=all loses no record" },
      { settings: "acks=1", claim: "a failover may lose records" },
    ],
    // The tools behind these tables follow registers and queues, but no logs.
    durability: [],
  },
  mongodb: {
    experiments: [
      { settings: "", claim: "linearizable" },
      { settings: "w=1", claim: "a failover may lose writes" },
    ],
    durability: [
      { settings: "", claim: "durable" },
      { settings: "w=1", claim: "may lose writes" },
    ],
  },
  nats: {
    experiments: [
      { settings: "", claim: "linearizable, because a write confirms each read" },
      { settings: "catch_up=checked", claim: "replicas catch up in the end", versions: [newestNats] },
      {
        settings: "",
        claim: "a stream keeps each acknowledged message",
        flags: ["--workload", "log"],
        versions: [newestNats],
      },
      {
        settings: "",
        claim: "watches are ordered and complete",
        flags: ["--workload", "watch"],
        versions: [newestNats],
      },
      { settings: "reads=leader", claim: "a replaced leader may serve stale reads", versions: [newestNats] },
      { settings: "reads=replica", claim: "reads may be stale", versions: [newestNats] },
      { settings: "", claim: "power cuts may lose two minutes of writes", flags: powerCuts, versions: [newestNats] },
      { settings: "sync_interval=always", claim: "power cuts lose nothing", flags: powerCuts, versions: [newestNats] },
    ],
    upgrades: [["2.10.29", "2.11.17", "2.12.15", "2.14.10", newestNats]],
    durability: [
      { settings: "sync_interval=always,catch_up=checked", claim: "durable" },
      { settings: "", claim: "may lose two minutes of writes" },
    ],
  },
  patroni: {
    experiments: [
      { settings: "", claim: "serializable; a failover loses no acknowledged commit" },
      { settings: "standby=asynchronous", claim: "a failover may lose commits" },
    ],
    durability: [{ settings: "", claim: "durable" }],
  },
  postgresql: {
    experiments: [
      { settings: "", claim: "serializable" },
      { settings: "", claim: "serializable, with registers", flags: ["--workload", "rw-register"] },
      { settings: "isolation=repeatable-read", claim: "snapshot isolation" },
      { settings: "isolation=repeatable-read", claim: "allows write skew", flags: asSerializable },
      { settings: "isolation=read-committed", claim: "read committed" },
      { settings: "isolation=read-committed", claim: "allows lost updates", flags: asSerializable },
      { settings: "isolation=repeatable-read", claim: "a bank keeps its total", flags: ["--workload", "bank"] },
      { settings: "isolation=read-committed", claim: "a bank may lose its total", flags: ["--workload", "bank"] },
      { settings: "", claim: "power cuts lose nothing", flags: longPowerCuts },
      { settings: "synchronous_commit=off", claim: "power cuts may lose commits", flags: longPowerCuts },
    ],
    durability: [
      { settings: "", claim: "durable" },
      { settings: "synchronous_commit=off", claim: "may lose commits" },
    ],
  },
  rabbitmq: {
    experiments: [{ settings: "", claim: "confirmed messages are delivered at least once" }],
    durability: [{ settings: "", claim: "durable" }],
  },
  redis: {
    experiments: [
      { settings: "", claim: "a failover may lose writes" },
      { settings: "min-replicas-to-write=1", claim: "loses writes for a limited time" },
      { settings: "wait=1,appendfsync=always", claim: "safer, but not strongly consistent" },
      { settings: "", claim: "a failover may give a lock twice", flags: ["--workload", "mutex"] },
      { settings: "", claim: "a failover may lose increments", flags: ["--workload", "counter"] },
    ],
    durability: [
      { settings: "wait=1,appendfsync=always", claim: "a failover may still lose writes" },
      { settings: "", claim: "may lose a second of writes" },
    ],
  },
  zookeeper: {
    experiments: [
      { settings: "", claim: "linearizable" },
      { settings: "reads=sync", claim: "reads after a sync are rarely stale" },
      { settings: "reads=plain", claim: "ordered sequential" },
      { settings: "reads=plain", claim: "ordered sequential", flags: ["--nemesis", "standard"] },
      { settings: "reads=plain", claim: "reads may be stale", flags: ["--consistency", "linearizable"] },
      {
        settings: "",
        claim: "sequential znodes have unique numbers",
        flags: ["--workload", "unique-ids"],
        versions: ["3.9.6"],
      },
    ],
    durability: [
      { settings: "", claim: "durable" },
      { settings: "forceSync=no", claim: "may lose writes" },
    ],
  },
};

/** Throws if the system has none. */
export function experimentsOf({ name }: CatalogueEntry): Experiments {
  const found = bySystem[name];
  if (found === undefined) throw new Error(`add ${name} to tools/systems/experiments.ts`);
  return found;
}
