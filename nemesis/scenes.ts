// Scenes are faults of several steps that follow the protocol. Random faults rarely reach these
// situations. There are two kinds.
//
// Partial connectivity (Ng, Haridi, Carbone: Omni-Paxos, EuroSys 2023, section 2): quorum loss,
// constrained election, chained. Some node still hears a majority, so the group must keep serving.
//
// Hand-over: after each new decision, a leader or follower is isolated, paused or killed, and the
// previous target returns. `leads-twice` continues until the first leader leads again.
//
// Scenes name protocol events, never a mutant. `nemesis/generators/hunt/scenes.ts` draws them.
import * as v from "valibot";
import type { JsonValue } from "../history/index.js";
import * as fields from "./faults/fields.js";
import { cutModes } from "./faults/partitions.js";

export const connectivityCases = ["quorum-loss", "constrained-election", "chained"] as const;
export const stepActions = ["cut", "kill", "pause"] as const;
export const stepTargets = ["leader", "follower"] as const;
export const maxScenes = 20;
const maxSteps = 12;

const timed = {
  group: fields.number(0),
  /** Earliest start, in ms since the load began. The scene waits for a healthy group. */
  at_ms: fields.number(0),
  /** The duration; in a hand-over, the limit of each step. */
  for_ms: fields.number(0),
};

const connectivity = fields.object({
  scene: v.picklist(connectivityCases),
  ...timed,
  mode: fields.oneOf(cutModes),
  /** For `constrained-election`: how long one node lags before the other links are cut. */
  lag_ms: fields.number(0),
});

const step = fields.object({
  target: fields.oneOf(stepTargets),
  do: fields.oneOf(stepActions),
  mode: fields.oneOf(cutModes),
  /** The next step starts after this many new decisions. */
  decides: fields.number(0),
  /** How long the previous target stays away after this step begins. */
  overlap_ms: fields.number(0),
});

const handOvers = ["hand-over", "leads-twice"] as const;
const handOver = fields.object({ scene: v.picklist(handOvers), ...timed, steps: fields.listOf(step, maxSteps) });

const scene = v.variant(
  "scene",
  [connectivity, handOver],
  `expected one of ${[...connectivityCases, ...handOvers].join(", ")}`,
);

export type ConnectivityScene = fields.Frozen<v.InferOutput<typeof connectivity>>;
export type HandOverStep = fields.Frozen<v.InferOutput<typeof step>>;
export type HandOverScene = fields.Frozen<v.InferOutput<typeof handOver>>;
export type Scene = ConnectivityScene | HandOverScene;

export const isConnectivity = (one: Scene): one is ConnectivityScene => "lag_ms" in one;

/** Parses a plan's scenes. Errors name the wrong field. */
export function parseScenes(value: JsonValue = []): readonly Scene[] {
  return fields.read(fields.listOf(scene, maxScenes), value, "scenes");
}
