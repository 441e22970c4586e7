// Draws the scenes of a seed. Every hunt draws from the same set with the same weights.
import type { Random } from "../../../common/index.js";
import { cutModes } from "../../faults/partitions.js";
import {
  connectivityCases,
  maxScenes,
  stepActions,
  stepTargets,
  type ConnectivityScene,
  type HandOverScene,
  type HandOverStep,
  type Scene,
} from "../../scenes.js";
import type { HuntInput } from "./random-faults.js";

type SceneInput = Omit<HuntInput, "seed">;

const sceneEveryMs = 10_000;

/** Draws scenes for a third of the seeds, unless the load is short. Kinds are not mixed. */
export function drawScenes(random: Random, { groups, timeLimitMs, electionTimeoutMs }: SceneInput): readonly Scene[] {
  if (!random.chance(1 / 3) || timeLimitMs < 12 * electionTimeoutMs) return [];
  const count = Math.min(maxScenes, Math.max(1, Math.floor(timeLimitMs / sceneEveryMs)));
  const partMs = timeLimitMs / count;
  let connectivity: boolean | null = null;
  return Array.from({ length: count }, (_, index): Scene => {
    const group = random.integer(0, groups - 1);
    connectivity ??= random.chance(0.45);
    const slot = { group, fromMs: index * partMs, partMs, electionTimeoutMs };
    return connectivity ? drawConnectivity(random, slot) : drawHandOver(random, slot);
  });
}

interface SceneSlot extends Pick<SceneInput, "electionTimeoutMs"> {
  readonly group: number;
  /** The part of the load that the scene begins in. */
  readonly fromMs: number;
  readonly partMs: number;
}

function drawConnectivity(random: Random, { group, fromMs, partMs, electionTimeoutMs }: SceneSlot): ConnectivityScene {
  const forMs = Math.round(electionTimeoutMs * (6 + 6 * random.unit()));
  return {
    scene: random.pick(connectivityCases),
    group,
    at_ms: Math.round(fromMs + random.unit() * Math.max(0, partMs - forMs - 2 * electionTimeoutMs)),
    for_ms: forMs,
    mode: random.pick(cutModes),
    lag_ms: random.integer(10, 500),
  };
}

function drawHandOver(random: Random, { group, fromMs, partMs, electionTimeoutMs }: SceneSlot): HandOverScene {
  const one = random.chance(0.5) ? random.pick(stepActions) : null;
  const drawStep = (): HandOverStep => ({
    target: random.pick(stepTargets),
    do:
      one ??
      random.pickWeighted([
        ["cut", 4],
        ["kill", 2],
        ["pause", 1],
      ] as const),
    mode: random.pick(cutModes),
    decides: random.pick([1, 1, 2, 5, 20]),
    overlap_ms: random.chance(0.7) ? 0 : random.integer(1, 500),
  });
  const twice = random.chance(0.3);
  const steps = Array.from({ length: random.integer(3, 8) }, drawStep).map((step, at) =>
    twice || at === 0 ? { ...step, target: "leader" as const } : step,
  );
  return {
    scene: twice ? "leads-twice" : "hand-over",
    group,
    at_ms: Math.round(fromMs + random.unit() * 0.4 * partMs),
    for_ms: Math.round(electionTimeoutMs * (2 + 4 * random.unit())),
    steps,
  };
}
