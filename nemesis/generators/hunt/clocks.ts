// Draws the clock faults of a seed. A system with leases gets only those that it claims to survive.
import { createRandom, type Random } from "../../../common/index.js";
import type { HuntInput } from "./random-faults.js";
import type { BuiltInFault, Target } from "../../faults/index.js";
import { cutInGroup } from "../../faults/partitions.js";

/** The least offset and drift that a fault may have. */
const minOffsetMs = 100;
const minMsPerS = 20;
const dayMs = 86_400_000;

type Timed = Pick<BuiltInFault, "at_ms" | "for_ms" | "glitch"> & { readonly target: Target };

/**
 * Draws faults at random times, and faults that begin just after one of `others` has hit a leader:
 * a lease matters most when its holder is cut off. `boundMs`: how wrong a clock may be; null: any.
 */
export function drawClocks(input: HuntInput, others: readonly BuiltInFault[], boundMs: number | null): BuiltInFault[] {
  const { seed, groups, timeLimitMs, electionTimeoutMs } = input;
  const random = createRandom(seed, "clocks");
  const endMs = timeLimitMs - electionTimeoutMs;
  if (!random.chance(boundMs === null ? 0.25 : 0.9)) return [];
  const anyTimes = Array.from({ length: random.integer(1, 3) }, () => ({
    atMs: random.unit() * endMs,
    group: random.integer(0, groups - 1),
  }));
  const afterLeaders = (chance: number) =>
    others.flatMap((fault) => {
      const group = leaderHitBy(fault);
      const atMs = fault.at_ms + 1 + random.unit() * 0.1 * electionTimeoutMs;
      return group !== null && atMs < endMs && random.chance(chance) ? [{ atMs, group }] : [];
    });
  // A lease must also outlast the processes that granted it.
  const restarts = afterLeaders(boundMs === null ? 0 : 0.4).map(({ atMs, group }): BuiltInFault => {
    const target = { by: "followers", group } as const;
    return { at_ms: Math.round(atMs), for_ms: 1, glitch: true, kind: "restart", how: "kill", target };
  });
  const clocks = [...anyTimes, ...afterLeaders(boundMs === null ? 0.2 : 0.8)].flatMap(({ atMs, group }) => {
    const lastsMs = Math.floor(Math.min(electionTimeoutMs * 10 ** random.unit(), endMs - atMs));
    const target = random.pickWeighted<Target>([
      [{ by: "leader", group }, 4],
      [{ by: "followers", group }, 1],
      [{ by: "random", count: 1 }, 1],
    ]);
    const timed = { at_ms: Math.round(atMs), for_ms: lastsMs, glitch: true, target };
    return lastsMs < 1 ? [] : drawKind(random, timed, boundMs ?? dayMs ** random.unit() + minOffsetMs);
  });
  return [...clocks, ...restarts];
}

function leaderHitBy(fault: BuiltInFault): number | "random" | null {
  if (fault.kind === "partition") return fault.shape === "isolate-leader" ? (fault.group ?? 0) : null;
  return fault.kind === "pause" && fault.target.by === "leader" ? (fault.target.group ?? 0) : null;
}

/** A fault that makes a clock wrong by up to `maxMs`; none if each fault would exceed that. */
function drawKind(random: Random, timed: Timed, maxMs: number): readonly BuiltInFault[] {
  // A lease seems too long if its holder's clock goes back, or if the others' go forward.
  const sign = (timed.target.by === "leader" ? -1 : 1) * random.pick([1, 1, 1, -1]);
  const kind = maxMs < minOffsetMs ? "drift" : random.pick(["jump", "jump", "strobe", "drift"] as const);
  const offset_ms = sign * Math.floor(maxMs);
  if (kind === "jump") return [{ ...timed, kind: "clock-jump", offset_ms }];
  if (kind === "strobe") return [{ ...timed, kind: "clock-strobe", offset_ms, period_ms: random.integer(100, 400) }];
  const msPerS = Math.min(900, Math.floor((1000 * maxMs) / timed.for_ms));
  return msPerS < minMsPerS ? [] : [{ ...timed, kind: "clock-drift", ms_per_s: sign * msPerS }];
}

/** Cuts off one leader after another, each for longer than its lease can seem to last. */
export function drawDuels({ seed, timeLimitMs, electionTimeoutMs }: HuntInput, boundMs: number): BuiltInFault[] {
  const random = createRandom(seed, "duels");
  const forMs = Math.round(1.5 * electionTimeoutMs + boundMs);
  const everyMs = forMs + electionTimeoutMs + 2 * boundMs;
  return Array.from({ length: Math.max(0, Math.floor((timeLimitMs - electionTimeoutMs) / everyMs)) }, (_, at) => ({
    at_ms: Math.round((at + 1) * everyMs - forMs),
    for_ms: forMs,
    glitch: true,
    kind: "partition",
    ...cutInGroup("isolate-leader", random.pick(["reset", "drop", "stall"] as const)),
  }));
}
