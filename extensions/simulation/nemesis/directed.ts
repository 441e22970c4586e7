// Directed schedules. Some situations are so rare among random faults that a simulated hunt would hardly ever reach
// them. So some runs get no random faults, and instead repeat one such situation in the first group of nodes (group 0)
// through the whole load.
import { createRandom } from "../../../common/index.js";
import { cutInGroup, cutModes } from "../../../nemesis/index.js";
import { timesEndingBy, type FaultTimes, type HuntInput, type HuntFault } from "./input.js";

/**
 * The name of a directed schedule.
 * - `stale-leaders`: one follower misses nearly the whole load.
 * - `duels`: one leader after another is cut off for longer than its lease, so that an old and a new leader coexist.
 * - `late-answers`: one leader after another gets answers that were sent before it was replaced.
 * - `splits`: the group is split into new halves again and again.
 * - `flaky-links`: the leader's links are slow, and connections keep breaking.
 */
export type DirectedSchedule = "absence" | "duels" | "late-answers" | "splits" | "flaky-links";

/** Kills one follower for nearly the whole load, so that it has as much as possible to catch up with. */
export function longFollowerOutage({ timeLimitMs }: HuntInput): readonly HuntFault[] {
  const times = { at_ms: Math.round(0.02 * timeLimitMs), for_ms: Math.ceil(0.9 * timeLimitMs), glitch: true };
  return [{ ...times, kind: "kill", target: { by: "follower", group: 0 } }];
}

/**
 * Cuts off one leader after another. Each cut outlasts the lease, even if a wrong clock stretches it. The other members
 * elect a new leader while the old one may still trust its lease. `maxClockErrorMs` is how wrong a clock may be.
 */
export function drawLeaseDuels(input: HuntInput, maxClockErrorMs: number): HuntFault[] {
  const { seed, timeLimitMs, electionTimeoutMs } = input;
  const random = createRandom(seed, "duels");
  const forMs = Math.round(1.5 * electionTimeoutMs + maxClockErrorMs);
  const periodMs = forMs + electionTimeoutMs + 2 * maxClockErrorMs;
  const count = Math.max(0, Math.floor((timeLimitMs - electionTimeoutMs) / periodMs));

  return Array.from({ length: count }, (_, index) => ({
    at_ms: Math.round((index + 1) * periodMs - forMs),
    for_ms: forMs,
    glitch: true,
    kind: "partition",
    ...cutInGroup("isolate-leader", random.pick(["reset", "drop", "stall"] as const)),
  }));
}

/**
 * Splits the group into new halves again and again. Each split outlasts an election, so both sides get writes. In
 * some splits the leader has the largest minority on its side, which exposes a quorum that is one node too small.
 */
export function drawSplits(input: HuntInput): readonly HuntFault[] {
  const random = createRandom(input.seed, "splits");
  return periodicTimes(input, { length: 2.4, gap: 0.7 }).map((times) => ({
    ...times,
    kind: "partition",
    ...cutInGroup("halves", random.pick(cutModes)),
  }));
}

/**
 * Slows the links of one leader after another. With `flakyNetworkSettings`, connections end faster than a handshake
 * takes, so the messages of several attempts to connect cross each other.
 */
export function drawSlowLeaders(input: HuntInput): readonly HuntFault[] {
  const random = createRandom(input.seed, "slow leaders");
  return periodicTimes(input, { length: 2.8, gap: 0.3 }).map((times) => {
    const latency_ms = Math.ceil(input.electionTimeoutMs * (0.1 + 0.15 * random.unit()));
    const jitter_ms = Math.floor(latency_ms / 10);
    return { ...times, kind: "latency", target: { by: "leader", group: 0 }, latency_ms, jitter_ms };
  });
}

/** The settings of a simulated network that resets some connection five times in each election timeout. */
export const flakyNetworkSettings = ({ electionTimeoutMs }: HuntInput) => ({ resetEveryMs: electionTimeoutMs / 5 });

/**
 * Gives one leader after another the fault `late-answers`, which holds its followers' answers back until it has been
 * replaced. Random partitions seldom do that: the cut must begin while an answer is under way, and end while a read
 * waits. `leaseWaitMs` is how long the old leader's lease can delay an election.
 */
export function drawLateAnswers(input: HuntInput, leaseWaitMs: number): HuntFault[] {
  const { seed, timeLimitMs, electionTimeoutMs } = input;
  const random = createRandom(seed, "late answers");
  const periodMs = 3 * electionTimeoutMs + leaseWaitMs;

  return periodicStartsMs(timeLimitMs, electionTimeoutMs, periodMs).map((atMs) => ({
    at_ms: Math.round(atMs),
    for_ms: random.integer(1, Math.ceil(electionTimeoutMs / 4)),
    glitch: true,
    kind: "late-answers",
    target: { by: "leader", group: 0 },
  }));
}

/** The times of faults that follow each other through the load. `length` and `gap` are in election timeouts. */
function periodicTimes(input: HuntInput, { length, gap }: { length: number; gap: number }): readonly FaultTimes[] {
  const { timeLimitMs, electionTimeoutMs } = input;
  const periodMs = (length + gap) * electionTimeoutMs;
  return periodicStartsMs(timeLimitMs, electionTimeoutMs / 2, periodMs).map((atMs) =>
    timesEndingBy(timeLimitMs, atMs, length * electionTimeoutMs),
  );
}

/** The start of each period that fits into the load. Even a short load gets one, which begins in its first quarter. */
function periodicStartsMs(timeLimitMs: number, wantedFirstMs: number, periodMs: number): readonly number[] {
  const firstMs = Math.min(wantedFirstMs, timeLimitMs / 4);
  const count = Math.max(1, Math.floor((timeLimitMs - firstMs) / periodMs));
  return Array.from({ length: count }, (_, index) => firstMs + index * periodMs);
}
