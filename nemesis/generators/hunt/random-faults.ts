// Draws many overlapping faults, which only a simulation can inject and confirm.
import { createRandom, type Random } from "../../../common/index.js";
import type { BuiltInFault, Target } from "../../faults/index.js";
import { cutInGroup, cutModes } from "../../faults/partitions.js";

export interface HuntInput {
  readonly seed: number;
  readonly groups: number;
  readonly timeLimitMs: number;
  readonly electionTimeoutMs: number;
  /** Minimum number of faults; default: ten per full minute. */
  readonly minFaults?: number;
}

const shapes = ["isolate-one", "isolate-leader", "halves", "majorities-ring", "one-way-in", "one-way-out"] as const;
/** More faults than this in one schedule say nothing new. */
const maxFaults = 400;
/** Includes faults that find no target. */
const minFaultsPerMinute = 10;

export const minFaultsOf = (timeLimitMs: number): number => Math.floor(timeLimitMs / 60_000) * minFaultsPerMinute;

/** A number from `low` to `high`. Each order of magnitude is as likely as another. */
export const logUniform = (random: Random, low: number, high: number): number => low * (high / low) ** random.unit();

/** The times of a fault that ends by `endMs`. */
export const timedUntil = (endMs: number, atMs: number, lastsMs: number) => ({
  at_ms: Math.round(atMs),
  for_ms: Math.max(1, Math.round(Math.min(lastsMs, endMs - atMs))),
  glitch: true,
});

/** Draws the schedule. A fault lasts from 0.1 to 20 election timeouts, log-uniformly. */
export function drawRandomFaults(input: HuntInput): readonly BuiltInFault[] {
  const { seed, groups, timeLimitMs, electionTimeoutMs } = input;
  const random = createRandom(seed, "swarm");
  const meanGapMs = electionTimeoutMs * 0.4 * 40 ** random.unit();
  const weights = [
    ["kill", random.pick([0, 1, 3])],
    ["pause", random.pick([0, 1, 2])],
    ["partition", random.pick([1, 3])],
    ["latency", random.pick([0, 0, 1])],
  ] as const;
  // Some seeds use few targets and modes: a constant mix deposes leaders before they can do harm.
  const leaderBias = random.pick([0.2, 0.5, 0.8]);
  const modes = random.pick([["reset", "drop", "stall"], ["stall"], ["drop"], ["reset"]] as const);
  const faults: BuiltInFault[] = [];
  function drawFault(timed: ReturnType<typeof timedUntil>): BuiltInFault {
    const group = random.integer(0, groups - 1);
    const kind = random.pickWeighted(weights);
    const others = [
      [{ by: "random", count: 1 }, 8],
      [{ by: "follower", group }, 8],
      [{ by: "minority", group }, 4],
      [{ by: "majority", group }, 2],
      [{ by: "all" }, 1],
    ] as const;
    const target: Target = random.chance(leaderBias) ? { by: "leader", group } : random.pickWeighted<Target>(others);
    if (kind === "latency")
      return { ...timed, kind, target, latency_ms: random.integer(5, 400), jitter_ms: random.integer(0, 100) };
    if (kind !== "partition") return { ...timed, kind, target };
    const shape = random.chance(leaderBias) ? "isolate-leader" : random.pick(shapes);
    return { ...timed, kind, shape, mode: random.pick(modes), group, scope: "group" };
  }
  const endMs = timeLimitMs - electionTimeoutMs;
  let atMs = random.exponential(meanGapMs);
  for (; atMs < endMs && faults.length < maxFaults; atMs += random.exponential(meanGapMs))
    faults.push(drawFault(timedUntil(endMs, atMs, logUniform(random, 0.1, 20) * electionTimeoutMs)));
  // A long run without faults is useless, so add faults at random times up to the minimum.
  const min = input.minFaults ?? minFaultsOf(timeLimitMs);
  while (faults.length < min) {
    const forMs = Math.round(electionTimeoutMs * (1 + 2 * random.unit()));
    const at_ms = random.integer(0, Math.floor(endMs) - forMs);
    faults.push(drawFault({ at_ms, for_ms: forMs, glitch: true }));
  }
  return faults.sort((one, other) => one.at_ms - other.at_ms);
}

/** One follower misses nearly the whole load, so that it has the most to catch up with. */
export function longAbsence({ timeLimitMs }: HuntInput): readonly BuiltInFault[] {
  const timed = { at_ms: Math.round(0.02 * timeLimitMs), for_ms: Math.ceil(0.9 * timeLimitMs), glitch: true };
  return [{ ...timed, kind: "kill", target: { by: "follower", group: 0 } }];
}

/** Most seeds damage no disk, so that all nodes take part. */
const damageChance = 0.3;

/**
 * Draws a few disk faults; each can cost a node permanently. A separate random stream keeps the
 * rest of the seed unchanged.
 */
export function drawDamage(input: HuntInput, hasFiles: boolean): readonly BuiltInFault[] {
  const { seed, groups, timeLimitMs, electionTimeoutMs } = input;
  const random = createRandom(seed, "disk damage");
  const endMs = timeLimitMs - electionTimeoutMs;
  if (!random.chance(damageChance) || endMs < 2 * electionTimeoutMs) return [];
  return Array.from({ length: random.integer(1, 2) }, (): BuiltInFault => {
    const group = random.integer(0, groups - 1);
    const target: Target = random.pick([
      { by: "leader", group },
      { by: "follower", group },
      { by: "random", count: 1 },
    ]);
    const at_ms = Math.round(endMs * (0.05 + 0.75 * random.unit()));
    const timed = timedUntil(endMs, at_ms, logUniform(random, 0.1, 10) * electionTimeoutMs);
    const kind = random.pickWeighted([
      ["damage-file", 2],
      ["wipe-disk", 2],
      ["latent-error", 1],
    ] as const);
    if (kind !== "damage-file") return { ...timed, kind, target };
    const how = random.pick(["flip", "flip", "zero", "truncate", "swap"] as const);
    return hasFiles ? { ...timed, kind, target, how } : { ...timed, kind: "latent-error", target };
  });
}

/** The starts of turns that follow each other through the load; at least one. The first is in its first quarter. */
export function startsOfTurnsMs(timeLimitMs: number, wantedFirstMs: number, everyMs: number): readonly number[] {
  const firstMs = Math.min(wantedFirstMs, timeLimitMs / 4);
  const length = Math.max(1, Math.floor((timeLimitMs - firstMs) / everyMs));
  return Array.from({ length }, (_, at) => firstMs + at * everyMs);
}

// Draws schedules that repeat one hard situation of the links. Random faults seldom reach these.

/** The times of faults that follow each other through the load; at least one. Lengths are in election timeouts. */
function turnsOf({ timeLimitMs, electionTimeoutMs }: HuntInput, lasts: number, rests: number) {
  const everyMs = (lasts + rests) * electionTimeoutMs;
  return startsOfTurnsMs(timeLimitMs, electionTimeoutMs / 2, everyMs).map((atMs) =>
    timedUntil(timeLimitMs, atMs, lasts * electionTimeoutMs),
  );
}

/**
 * Splits the group into new halves again and again. Each split outlasts an election, so both sides get
 * writes. In some splits the leader has the largest minority, which tests the size of a quorum.
 */
export function drawSplits(input: HuntInput): readonly BuiltInFault[] {
  const random = createRandom(input.seed, "splits");
  return turnsOf(input, 2.4, 0.7).map((timed) => ({
    ...timed,
    kind: "partition",
    ...cutInGroup("halves", random.pick(cutModes)),
  }));
}

/**
 * Slows the links of one leader after another. With `flakyWorld`, connections end faster than a
 * handshake takes, so the messages of several attempts cross.
 */
export function drawSlowLeaders(input: HuntInput): readonly BuiltInFault[] {
  const random = createRandom(input.seed, "slow leaders");
  return turnsOf(input, 2.8, 0.3).map((timed) => {
    const latency_ms = Math.ceil(input.electionTimeoutMs * (0.1 + 0.15 * random.unit()));
    const jitter_ms = Math.floor(latency_ms / 10);
    return { ...timed, kind: "latency", target: { by: "leader", group: 0 }, latency_ms, jitter_ms };
  });
}

/** The settings of a world that resets some connection five times in an election timeout. */
export const flakyWorld = ({ electionTimeoutMs }: HuntInput) => ({ resetEveryMs: electionTimeoutMs / 5 });

/**
 * One leader after another gets late answers. A cut must begin while an answer is under way, and end while a read
 * waits. `leaseMs`: how long an old leader's lease can delay an election.
 */
export function drawLateAnswers({ seed, timeLimitMs, electionTimeoutMs }: HuntInput, leaseMs: number): BuiltInFault[] {
  const random = createRandom(seed, "late answers");
  const everyMs = 3 * electionTimeoutMs + leaseMs;
  return startsOfTurnsMs(timeLimitMs, electionTimeoutMs, everyMs).map((atMs) => ({
    at_ms: Math.round(atMs),
    for_ms: random.integer(1, Math.ceil(electionTimeoutMs / 4)),
    glitch: true,
    kind: "late-answers",
    target: { by: "leader", group: 0 },
  }));
}
