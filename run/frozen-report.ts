// The file `frozen/frozen.json` of a run. With `--on-violation freeze`, Minos pauses all nodes at the first violation
// and copies their data, so that a person can inspect them (execute/real/freeze.ts). This file says how that went.
import type { NodeName } from "../cluster/index.js";

export interface FrozenReport {
  readonly version: 1;
  /** The time from the detection of the violation until the last node was seen paused. Null if a node never was. */
  readonly all_paused_after_ms: number | null;
  readonly nodes: readonly FrozenNode[];
  /** How long it took to copy the data of all nodes. */
  readonly copied_ms: number;
  /** The time from the detection until the release, or until now while the nodes are frozen. */
  readonly held_ms: number;
  /** Why the nodes were released, or null while they are frozen. These texts are stored values. */
  readonly released: "nobody waits" | "the time was over" | "asked to" | null;
}

export interface FrozenNode {
  readonly node: NodeName;
  /** A node is `down` if its process did not run, and `not paused` if the pause failed. */
  readonly state: "paused" | "down" | "not paused";
  /** The time from the detection until the signal was sent or the container engine answered. */
  readonly asked_after_ms: number | null;
  /** The time from the detection until the kernel or the engine confirmed the pause. */
  readonly confirmed_after_ms: number | null;
  /** Tells a person how to inspect the node. */
  readonly attach: string | null;
  /** The copy of the node's data, relative to the run's folder. Null if the node had a problem. */
  readonly data: string | null;
  /** Why the node was not paused, or why its data was not copied. */
  readonly problem: string | null;
}
