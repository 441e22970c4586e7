// The settings of NATS, and what its makers say about each.
import type { DocumentedWeakness } from "../../cluster/index.js";
import { failoverFaults, lossClasses, lostMessageClasses, type Chosen, type Settings } from "../common/entry.js";

export const manual = "https://docs.nats.io/nats-concepts/jetstream#persistent-and-consistent-distributed-storage";

export const settings = {
  reads: {
    help: "confirmed: Minos writes the value back with its revision, because NATS has no linearizable read; leader: a plain get from the leader; replica: a plain get from any replica, the default of a new bucket",
    values: ["confirmed", "leader", "replica"],
  },
  sync_interval: {
    help: "default: a server syncs its files from time to time; always: before it acknowledges a write (since 2.10)",
    values: ["default", "always"],
  },
  catch_up: {
    help: "unchecked: replicas may lag at the end, because NATS promises no time; checked: each must catch up within the recovery bound, which can take minutes",
    values: ["unchecked", "checked"],
  },
  padding: {
    help: "the least bytes in a message of the workload log; with 16384, a short run fills several files of the stream",
    values: ["0", "16384"],
  },
} as const satisfies Settings;

export type NatsSettings = Chosen<typeof settings>;
export type Reads = NatsSettings["reads"];

const staleReads: Readonly<Record<Reads, readonly DocumentedWeakness[]>> = {
  confirmed: [],
  leader: [
    {
      classes: ["stale read"],
      afterFaults: [...failoverFaults, "operation step-down"],
      withinMs: 10_000,
      message: "A maintainer of NATS explains that a replaced leader may still answer a get with an old value.",
      source: "https://github.com/nats-io/nats-server/pull/7146",
    },
  ],
  replica: [
    {
      classes: ["stale read"],
      message: "A follower may answer a direct get, so a client may miss even its own write.",
      source: manual,
    },
  ],
};

const unsyncedWrites: DocumentedWeakness = {
  classes: [...lossClasses, ...lostMessageClasses, "replica divergence", "assertion"],
  afterFaults: ["power-cut"],
  message: "By default NATS acknowledges writes before it syncs them, so failures of machines can lose them.",
  source: manual,
};

export const weaknessesOf = ({ reads, sync_interval }: NatsSettings): readonly DocumentedWeakness[] => [
  ...staleReads[reads],
  ...(sync_interval === "always" ? [] : [unsyncedWrites]),
];
