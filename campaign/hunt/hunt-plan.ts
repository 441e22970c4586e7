// The plan of a seed: size, load, faults. The seed alone decides.
import type { DeterministicSystem, SystemUnderTest } from "../../cluster/index.js";
import { createRandom } from "../../history/index.js";
import { parseFaults } from "../../nemesis/index.js";
import { noFloors, type Plan } from "../plan.js";
import { isConnectivity } from "../run/simulated/scenes.js";
import { swarmName } from "../run/simulated/swarm.js";
import { drawRests, putRests, restMs } from "./calm.js";
import { drawScenes } from "./draw-scenes.js";
import { drawDamage, drawSwarm, leastFaultsOf } from "./draw-swarm.js";
import { drawTriggers } from "./draw-triggers.js";

/** What all plans of a hunt share. */
export interface HuntBase {
  readonly system: SystemUnderTest;
  readonly deterministic: DeterministicSystem;
  readonly mutant: string | null;
  /** How long clients load the system, in simulated time. */
  readonly timeLimitMs: number;
  readonly ratePerS: number;
}

export const usualLoad = { timeLimitMs: 10_000, ratePerS: 50 } as const;

/** Sizes that a hunt draws from: one group of three, one of five, two of three. */
const sizes = [
  { nodes: 3, replication: 3 },
  { nodes: 5, replication: 5 },
  { nodes: 6, replication: 3 },
] as const;

/** The plan of a seed: size, load, the swarm's schedule and its directed faults. */
export function huntPlan(seed: number, { system, deterministic, mutant, timeLimitMs, ratePerS }: HuntBase): Plan {
  const random = createRandom(seed, "hunt");
  const { nodes, replication } = random.pick(
    sizes.filter((size) => system.refuses(size.nodes, size.replication) === null),
  );
  const groups = nodes / replication;
  const { electionTimeoutMs } = system.timing;
  const scenes = drawScenes(createRandom(seed, "scenes"), { groups, timeLimitMs, electionTimeoutMs });
  // Other faults would ruin a scene's setup. So connectivity scenes and most others run alone.
  const alone = scenes.length > 0 && (scenes.some(isConnectivity) || random.fork("alone").chance(0.7));
  const rests = alone ? [] : drawRests(createRandom(seed, "rests"), timeLimitMs);
  const busyMs = timeLimitMs - restMs(rests);
  const input = { seed, groups, timeLimitMs: busyMs, electionTimeoutMs, leastFaults: leastFaultsOf(timeLimitMs) };
  // Connectivity scenes demand service, so the group needs all its members.
  const damaged = deterministic.survivesLostDisks === true && !scenes.some(isConnectivity) ? drawDamage(input) : [];
  const drawn = putRests([...(alone ? [] : drawSwarm(input)), ...damaged], rests).toSorted(
    (one, other) => one.at_ms - other.at_ms,
  );
  const faults = parseFaults(drawn);
  const names = deterministic.nameOf === undefined ? [] : (deterministic.messageNames ?? []);
  const triggers = scenes.some(isConnectivity)
    ? []
    : drawTriggers(createRandom(seed, "triggers"), names, timeLimitMs, electionTimeoutMs);
  return {
    version: 1,
    name: "hunt",
    system: system.name,
    build: system.buildHash,
    mutant,
    on: "simulation",
    nodes,
    replication,
    seed,
    workload: { name: "register", options: {} },
    nemesis: {
      name: swarmName,
      options: {
        triggers,
        ...(scenes.length === 0 ? {} : { scenes }),
      },
      faults,
    },
    time_limit_ms: timeLimitMs,
    rate_per_s: ratePerS,
    concurrency: nodes * 2,
    // Enough keys to reach every group, because the system assigns keys to groups.
    keys: groups === 1 ? random.integer(1, 4) : random.integer(6, 8),
    operation_timeout_ms: 500,
    recovery_bound_ms: 10_000,
    floors: noFloors,
    checker: { time_ms: 20_000, memory_mb: 512 },
  };
}
