// The faults of clocks in a simulated hunt.
//
// A system with leases states how wrong a clock may be. Most of its runs get faults of clocks, which go right up to
// that bound and never beyond it. A lease matters most when its holder is cut off, so many of these faults begin just
// after another fault has hit a leader. A system that trusts no clock gets such faults in fewer runs, but its clocks
// may then be wrong by up to a day.
import { createRandom, type Random } from "../../../common/index.js";
import type { Target } from "../../../nemesis/index.js";
import type { FaultTimes, HuntInput, HuntFault } from "./input.js";

/** The least offset that a jump or a strobe may have. */
const minOffsetMs = 100;
/** The least and the greatest drift that a fault may have, in milliseconds per second. */
const minDriftMsPerS = 20;
const maxDriftMsPerS = 900;
const dayMs = 86_400_000;

/** When and in which group a fault begins. */
interface Start {
  readonly atMs: number;
  readonly group: number | "random";
}

/**
 * Draws faults of clocks at random times, and just after those of `otherFaults` that hit a leader. `maxClockErrorMs`
 * is how wrong a clock may be, or null if the system trusts no clock.
 */
export function drawClocks(
  input: HuntInput,
  otherFaults: readonly HuntFault[],
  maxClockErrorMs: number | null,
): HuntFault[] {
  const { seed, groups, timeLimitMs, electionTimeoutMs } = input;
  const random = createRandom(seed, "clocks");
  const endMs = timeLimitMs - electionTimeoutMs;
  const trustsClocks = maxClockErrorMs !== null;
  if (!random.chance(trustsClocks ? 0.9 : 0.25)) return [];

  /** Takes each fault that hits a leader with this chance, and draws a moment just after its start. */
  function drawStartsAfterLeaderFaults(chance: number): Start[] {
    const starts: Start[] = [];
    for (const fault of otherFaults) {
      const group = groupWhoseLeaderIsHit(fault);
      const atMs = fault.at_ms + 1 + random.unit() * 0.1 * electionTimeoutMs;
      if (group !== null && atMs < endMs && random.chance(chance)) starts.push({ atMs, group });
    }
    return starts;
  }

  const randomStarts = Array.from({ length: random.integer(1, 3) }, () => ({
    atMs: random.unit() * endMs,
    group: random.integer(0, groups - 1),
  }));

  // Followers must honour a lease that they have granted even after a restart. To test that, all followers are
  // sometimes restarted just after their leader was hit.
  const restarts = drawStartsAfterLeaderFaults(trustsClocks ? 0.4 : 0).map(({ atMs, group }): HuntFault => {
    const target = { by: "followers", group } as const;
    return { at_ms: Math.round(atMs), for_ms: 1, glitch: true, kind: "restart", how: "kill", target };
  });

  const starts = [...randomStarts, ...drawStartsAfterLeaderFaults(trustsClocks ? 0.8 : 0.2)];
  const clockFaults: HuntFault[] = [];
  for (const { atMs, group } of starts) {
    // A fault lasts from one to ten election timeouts.
    const forMs = Math.floor(Math.min(electionTimeoutMs * 10 ** random.unit(), endMs - atMs));
    const target = random.pickWeighted<Target>([
      [{ by: "leader", group }, 4],
      [{ by: "followers", group }, 1],
      [{ by: "random", count: 1 }, 1],
    ]);
    if (forMs < 1) continue;

    const errorMs = maxClockErrorMs ?? dayMs ** random.unit() + minOffsetMs;
    const fault = drawClockFault(random, { at_ms: Math.round(atMs), for_ms: forMs, glitch: true }, target, errorMs);
    if (fault !== null) clockFaults.push(fault);
  }
  return [...clockFaults, ...restarts];
}

/** The group whose leader the fault isolates or pauses. Null for any other fault. */
function groupWhoseLeaderIsHit(fault: HuntFault): number | "random" | null {
  if (fault.kind === "partition" && fault.shape === "isolate-leader") return fault.group ?? 0;
  if (fault.kind === "pause" && fault.target.by === "leader") return fault.target.group ?? 0;
  return null;
}

/** Draws a fault that makes a clock wrong by up to `errorMs`. Null if even the slowest drift would exceed that. */
function drawClockFault(random: Random, times: FaultTimes, target: Target, errorMs: number): HuntFault | null {
  // A lease lasts too long if its holder's clock goes back, or if the other nodes' clocks go forward. Three in four
  // faults move the clock in that harmful direction.
  const harmfulDirection = target.by === "leader" ? -1 : 1;
  const direction = harmfulDirection * random.pick([1, 1, 1, -1]);
  const kind = errorMs < minOffsetMs ? "drift" : random.pick(["jump", "jump", "strobe", "drift"] as const);

  const offset_ms = direction * Math.floor(errorMs);
  if (kind === "jump") return { ...times, target, kind: "clock-jump", offset_ms };
  if (kind === "strobe")
    return { ...times, target, kind: "clock-strobe", offset_ms, period_ms: random.integer(100, 400) };

  const driftMsPerS = Math.min(maxDriftMsPerS, Math.floor((1000 * errorMs) / times.for_ms));
  if (driftMsPerS < minDriftMsPerS) return null;
  return { ...times, target, kind: "clock-drift", ms_per_s: direction * driftMsPerS };
}
