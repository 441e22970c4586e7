// A threshold is a setting of the system that a run makes small, so that rare code such as a snapshot runs often
// (`System.thresholds`). A plan keeps the chosen values as one text, such as `snapshotEvery=20,segmentBytes=4096`.
//
// The threshold `groups` shapes the cluster. It is the number of replication groups that share each set of nodes, as
// the streams of NATS or the ranges of a store with multi-Raft do. One fault then causes several elections and several
// catch-ups. The groups are dealt out to the sets in rotation, so six nodes with `replication: 3` and `groups=2` have:
//
//   n1 n2 n3   groups 0 and 2
//   n4 n5 n6   groups 1 and 3
import { sparesOf } from "./membership.js";
import type { System } from "./system.js";

/** The value of each threshold of a run, by its name. */
export type Thresholds = Readonly<Record<string, number>>;

/** Up to 64 pairs of `NAME=NUMBER`, with commas between them. */
export const thresholdsPattern = /^(?:[\w.-]+=\d{1,12}(?:,(?!$)|$)){1,64}$/;

/** Reads a text that fits `thresholdsPattern`. A later value wins. */
export const thresholdsIn = (text = ""): Thresholds =>
  Object.fromEntries([...text.matchAll(/([^,=]+)=(\d+)/g)].map(([, name = "", value]) => [name, Number(value)]));

/** The name of the threshold that says how many replication groups share each set of nodes. */
export const groupsThreshold = "groups";

/** The name of the threshold that says how many threads of a program in Go may run at once. */
export const goProcessorsThreshold = "gomaxprocs";

/** How many replication groups share each set of nodes. */
export const groupsPerNodeSet = (thresholds: Thresholds = {}): number => thresholds[groupsThreshold] ?? 1;

/** The number of disjoint sets of nodes that replicate data. */
export const nodeSetCountOf = (
  { nodes, replication }: { readonly nodes: number; readonly replication: number },
  system: Pick<System, "membership">,
): number => Math.max(1, Math.floor((nodes - sparesOf(system)) / replication));
