// Draws the scenes of a simulated hunt. nemesis/scenes.ts describes their two kinds: partial connectivity, and a
// hand-over, which passes an outage from node to node. Every hunt draws from the same scenes with the same weights,
// whichever bug it looks for.
import type { Random } from "../../../common/index.js";
import {
  connectivityCases,
  cutModes,
  maxScenes,
  stepActions,
  stepTargets,
  type ConnectivityScene,
  type HandOverScene,
  type HandOverStep,
  type Scene,
} from "../../../nemesis/index.js";
import type { HuntInput } from "./input.js";

/** A load gets one scene for each 10 s of its length. */
const loadPerSceneMs = 10_000;
/** A load that is shorter than this many election timeouts has no room for a scene. */
const minLoadInTimeouts = 12;

/** The part of the load in which one scene begins, and the group that it disturbs. */
interface SceneSlot {
  readonly group: number;
  readonly startMs: number;
  readonly lengthMs: number;
  readonly electionTimeoutMs: number;
}

/** Draws scenes for a third of the seeds, unless the load is short. All scenes of one seed are of the same kind. */
export function drawScenes(random: Random, input: Omit<HuntInput, "seed">): readonly Scene[] {
  const { groups, timeLimitMs, electionTimeoutMs } = input;
  if (!random.chance(1 / 3) || timeLimitMs < minLoadInTimeouts * electionTimeoutMs) return [];

  const count = Math.min(maxScenes, Math.max(1, Math.floor(timeLimitMs / loadPerSceneMs)));
  const lengthMs = timeLimitMs / count;
  let testsConnectivity: boolean | null = null;
  return Array.from({ length: count }, (_, index): Scene => {
    const group = random.integer(0, groups - 1);
    // The first scene decides the kind for all.
    testsConnectivity ??= random.chance(0.45);

    const slot = { group, startMs: index * lengthMs, lengthMs, electionTimeoutMs };
    return testsConnectivity ? drawConnectivity(random, slot) : drawHandOver(random, slot);
  });
}

/**
 * Draws partial connectivity for 6 to 12 election timeouts. If the slot is long enough, the scene ends at least two
 * timeouts before the slot does.
 */
function drawConnectivity(random: Random, slot: SceneSlot): ConnectivityScene {
  const { group, startMs, lengthMs, electionTimeoutMs } = slot;
  const forMs = Math.round(electionTimeoutMs * (6 + 6 * random.unit()));
  const slackMs = Math.max(0, lengthMs - forMs - 2 * electionTimeoutMs);

  return {
    scene: random.pick(connectivityCases),
    group,
    at_ms: Math.round(startMs + random.unit() * slackMs),
    for_ms: forMs,
    mode: random.pick(cutModes),
    lag_ms: random.integer(10, 500),
  };
}

const stepActionWeights = [
  ["cut", 4],
  ["kill", 2],
  ["pause", 1],
] as const;

/** Draws a hand-over of three to eight steps. The first step always targets the leader, and in `leads-twice` all do. */
function drawHandOver(random: Random, { group, startMs, lengthMs, electionTimeoutMs }: SceneSlot): HandOverScene {
  // In half of the scenes, all steps take the same action.
  const commonAction = random.chance(0.5) ? random.pick(stepActions) : null;
  const drawStep = (): HandOverStep => ({
    target: random.pick(stepTargets),
    do: commonAction ?? random.pickWeighted(stepActionWeights),
    mode: random.pick(cutModes),
    decides: random.pick([1, 1, 2, 5, 20]),
    overlap_ms: random.chance(0.7) ? 0 : random.integer(1, 500),
  });

  const leadsTwice = random.chance(0.3);
  const steps = Array.from({ length: random.integer(3, 8) }, drawStep).map((step, index) =>
    leadsTwice || index === 0 ? { ...step, target: "leader" as const } : step,
  );

  return {
    scene: leadsTwice ? "leads-twice" : "hand-over",
    group,
    at_ms: Math.round(startMs + random.unit() * 0.4 * lengthMs),
    for_ms: Math.round(electionTimeoutMs * (2 + 4 * random.unit())),
    steps,
  };
}
