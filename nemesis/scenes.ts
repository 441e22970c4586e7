// A *scene* is a script of several faults in the simulation. Its steps wait for events of the protocol, such as a
// decision (a log entry being committed), and so reach situations that random faults rarely do. There are two kinds.
//
// Partial connectivity cuts some links between the nodes, and not all (Ng, Haridi, Carbone: Omni-Paxos, EuroSys 2023,
// section 2). Some node still reaches a majority, so the group must keep serving. There are three cases:
// - `quorum-loss`: all nodes reach only one follower. The leader is alive, but has no majority.
// - `constrained-election`: likewise, but the leader is cut off from all, and that follower has an outdated log.
// - `chained`: the nodes form a row with the leader at one end, and each reaches only its neighbours.
//
// A hand-over passes an outage from node to node. After a few new decisions, a leader or a follower is isolated, paused
// or killed, and the previous target returns. Its variant `leads-twice` continues until the first leader leads again.
//
// No scene is written for one particular bug. This file defines their fields in a plan, and
// `extensions/simulation/nemesis/scenes.ts` draws them.
import * as v from "valibot";
import type { JsonValue } from "../history/index.js";
import * as fields from "./faults/fields.js";
import { cutModes } from "./faults/partitions.js";

export const connectivityCases = ["quorum-loss", "constrained-election", "chained"] as const;
export const stepActions = ["cut", "kill", "pause"] as const;
export const stepTargets = ["leader", "follower"] as const;
export const maxScenes = 20;
const maxSteps = 12;

const commonFields = {
  /** The number of the replication group in which the scene takes place. */
  group: fields.number(0),
  /** Earliest start, in ms since the load began. The scene waits for a healthy group. */
  at_ms: fields.number(0),
  /** How long the links stay cut. In a hand-over, the longest time that each step may take. */
  for_ms: fields.number(0),
};

const connectivity = fields.object({
  scene: v.picklist(connectivityCases),
  ...commonFields,
  mode: fields.oneOf(cutModes),
  /**
   * For `constrained-election`: the follower that all others will reach is first cut off from the leader for this long,
   * so that its log falls behind. Only then are the other links cut.
   */
  lag_ms: fields.number(0),
});

const step = fields.object({
  target: fields.oneOf(stepTargets),
  /** The fault that the target gets. `cut` isolates it, in the given `mode`. */
  do: fields.oneOf(stepActions),
  mode: fields.oneOf(cutModes),
  /** The next step starts after this many new decisions. */
  decides: fields.number(0),
  /** How long the previous step's fault goes on after this step has begun. */
  overlap_ms: fields.number(0),
});

const handOverCases = ["hand-over", "leads-twice"] as const;
const handOver = fields.object({
  scene: v.picklist(handOverCases),
  ...commonFields,
  steps: fields.listOf(step, maxSteps),
});

const scene = v.variant(
  "scene",
  [connectivity, handOver],
  `expected one of ${[...connectivityCases, ...handOverCases].join(", ")}`,
);

export type ConnectivityScene = fields.Frozen<v.InferOutput<typeof connectivity>>;
export type HandOverStep = fields.Frozen<v.InferOutput<typeof step>>;
export type HandOverScene = fields.Frozen<v.InferOutput<typeof handOver>>;
export type Scene = ConnectivityScene | HandOverScene;

export const isConnectivity = (candidate: Scene): candidate is ConnectivityScene => "lag_ms" in candidate;

/** Parses a plan's scenes. Errors name the wrong field. */
export function parseScenes(value: JsonValue = []): readonly Scene[] {
  return fields.read(fields.listOf(scene, maxScenes), value, "scenes");
}
