// The random faults of a simulated hunt: many kills, pauses, partitions and slow links that overlap, and a few faults
// of disks. Only a simulation can inject and confirm faults this fast.
//
// The seed of each run first draws a *mix*: how often faults come, which kinds are used, and how often they hit a
// leader. One mix for all runs would hide bugs. If it deposed leaders often, for example, no leader would last long
// enough to do harm (Groce et al., "Swarm Testing").
import { createRandom, type Random } from "../../../common/index.js";
import type { CutMode } from "../../../cluster/index.js";
import { logUniform, type Target } from "../../../nemesis/index.js";
import { timesEndingBy, type FaultTimes, type HuntInput, type HuntFault } from "./input.js";

const shapes = ["isolate-one", "isolate-leader", "halves", "majorities-ring", "one-way-in", "one-way-out"] as const;
/** The most faults in one schedule. Further ones would hardly reach any new state. */
const maxFaults = 400;
/** The least number of faults for each full minute of load. Faults that will find no target count too. */
const minFaultsPerMinute = 10;

export const minFaultsOf = (timeLimitMs: number): number => Math.floor(timeLimitMs / 60_000) * minFaultsPerMinute;

/** What one seed draws all its random faults from. */
interface FaultMix {
  /** The weight of each kind. A weight of 0 turns the kind off for this seed. */
  readonly kindWeights: readonly (readonly ["kill" | "pause" | "partition" | "latency", number])[];
  /** The chance that a fault aims at a leader. */
  readonly leaderChance: number;
  /** The modes in which partitions cut links. */
  readonly cutModes: readonly CutMode[];
}

/** Draws faults that arrive as a Poisson process, sorted by time. Each lasts from 0.1 to 20 election timeouts. */
export function drawRandomFaults(input: HuntInput): readonly HuntFault[] {
  const { seed, groups, timeLimitMs, electionTimeoutMs } = input;
  const random = createRandom(seed, "swarm");
  // The mean gap is from 0.4 to 16 election timeouts, log-uniformly.
  const meanGapMs = electionTimeoutMs * 0.4 * 40 ** random.unit();
  const mix = drawMix(random);
  const endMs = timeLimitMs - electionTimeoutMs;

  const faults: HuntFault[] = [];
  let atMs = random.exponential(meanGapMs);
  while (atMs < endMs && faults.length < maxFaults) {
    const forMs = logUniform(random, 0.1, 20) * electionTimeoutMs;
    faults.push(drawFault(random, mix, groups, timesEndingBy(endMs, atMs, forMs)));
    atMs += random.exponential(meanGapMs);
  }

  // A long run without faults is useless, so add faults at random times up to the minimum.
  const minFaults = input.minFaults ?? minFaultsOf(timeLimitMs);
  while (faults.length < minFaults) {
    const forMs = Math.round(electionTimeoutMs * (1 + 2 * random.unit()));
    const startMs = random.integer(0, Math.floor(endMs) - forMs);
    faults.push(drawFault(random, mix, groups, { at_ms: startMs, for_ms: forMs, glitch: true }));
  }
  return faults.sort((one, other) => one.at_ms - other.at_ms);
}

function drawMix(random: Random): FaultMix {
  return {
    kindWeights: [
      ["kill", random.pick([0, 1, 3])],
      ["pause", random.pick([0, 1, 2])],
      ["partition", random.pick([1, 3])],
      ["latency", random.pick([0, 0, 1])],
    ],
    leaderChance: random.pick([0.2, 0.5, 0.8]),
    cutModes: random.pick([["reset", "drop", "stall"], ["stall"], ["drop"], ["reset"]] as const),
  };
}

function drawFault(random: Random, mix: FaultMix, groupCount: number, times: FaultTimes): HuntFault {
  const group = random.integer(0, groupCount - 1);
  const kind = random.pickWeighted(mix.kindWeights);
  const otherTargets = [
    [{ by: "random", count: 1 }, 8],
    [{ by: "follower", group }, 8],
    [{ by: "minority", group }, 4],
    [{ by: "majority", group }, 2],
    [{ by: "all" }, 1],
  ] as const;
  const targetsLeader = random.chance(mix.leaderChance);
  const target: Target = targetsLeader ? { by: "leader", group } : random.pickWeighted<Target>(otherTargets);

  if (kind === "latency")
    return { ...times, kind, target, latency_ms: random.integer(5, 400), jitter_ms: random.integer(0, 100) };
  if (kind !== "partition") return { ...times, kind, target };

  // A partition has a shape in place of a target.
  const shape = random.chance(mix.leaderChance) ? "isolate-leader" : random.pick(shapes);
  return { ...times, kind, shape, mode: random.pick(mix.cutModes), group, scope: "group" };
}

/** The chance that a run damages a disk. It is low, so that in most runs all nodes take part until the end. */
const damageChance = 0.3;

/**
 * Draws up to two faults of disks. Each can cost the group a node for good. `hasFiles` says whether the simulated
 * nodes keep their data in files. If they do not, an unreadable sector stands in for a damaged file.
 */
export function drawDamage(input: HuntInput, hasFiles: boolean): readonly HuntFault[] {
  const { seed, groups, timeLimitMs, electionTimeoutMs } = input;
  const random = createRandom(seed, "disk damage");
  const endMs = timeLimitMs - electionTimeoutMs;
  if (!random.chance(damageChance) || endMs < 2 * electionTimeoutMs) return [];

  return Array.from({ length: random.integer(1, 2) }, (): HuntFault => {
    const group = random.integer(0, groups - 1);
    const target: Target = random.pick([
      { by: "leader", group },
      { by: "follower", group },
      { by: "random", count: 1 },
    ]);
    const atMs = Math.round(endMs * (0.05 + 0.75 * random.unit()));
    const times = timesEndingBy(endMs, atMs, logUniform(random, 0.1, 10) * electionTimeoutMs);

    const kind = random.pickWeighted([
      ["damage-file", 2],
      ["wipe-disk", 2],
      ["latent-error", 1],
    ] as const);
    if (kind !== "damage-file") return { ...times, kind, target };

    const mode = random.pick(["flip", "flip", "zero", "truncate", "swap"] as const);
    return hasFiles ? { ...times, kind, target, how: mode } : { ...times, kind: "latent-error", target };
  });
}
