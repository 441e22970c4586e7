// The plan of a seed: size, load, faults. The seed alone decides.
import { sparesOf, type DeterministicSystem, type System } from "../../cluster/index.js";
import { createRandom } from "../../history/index.js";
import {
  builtInKinds,
  drawChanges,
  drawChangeTriggers,
  drawClocks,
  drawDamage,
  drawDuels,
  drawFileTriggers,
  drawLateAnswers,
  drawRests,
  drawScenes,
  drawSlowLeaders,
  drawSpares,
  drawSplits,
  drawSwarm,
  drawTriggers,
  flakyWorld,
  isConnectivity,
  leastFaultsOf,
  longAbsence,
  parseFaults,
  putRests,
  restMs,
  swarmName,
} from "../../nemesis/index.js";
import { demandFunctions, isolationOf, noFloors, UsageError, type Plan } from "../../run/index.js";
import { workloadNamed } from "../../plan/index.js";
import { drawSettings } from "../../cluster/simulation/index.js";
import { drawShape, pairsOf } from "./draw-shape.js";
import { formOf } from "../../workloads/index.js";

/** What the clients of a hunt do. Both default to those of the system, as in a run. */
export interface HuntLoad {
  readonly workload?: string | undefined;
  readonly isolation?: string | undefined;
  /** Pins settings of the system, as `NAME=VALUE,NAME=VALUE`. Each seed draws the others. */
  readonly settings?: string | undefined;
}

/** The load of a plan, for a hunt like the one that found it. */
export const loadOf = ({ workload, isolation }: Plan): HuntLoad => ({ workload: workload.name, isolation });

/** What all plans of a hunt share. */
export interface HuntBase extends HuntLoad {
  readonly system: System;
  readonly deterministic: DeterministicSystem;
  /** How long clients load the system, in simulated time. */
  readonly timeLimitMs: number;
  readonly ratePerS: number;
}

export const usualLoad = { timeLimitMs: 10_000, ratePerS: 50 } as const;

function workloadOf({ system, workload: name, isolation }: HuntBase): Pick<Plan, "workload" | "isolation"> {
  const workload = formOf(workloadNamed(name ?? undefined, system), system);
  if (workload.ownFaults !== null) throw new UsageError(`a hunt draws its faults, and ${workload.name} has its own`);
  demandFunctions(workload, system);
  return { workload: { name: workload.name, options: {} }, ...isolationOf(workload, system, isolation) };
}

/** Adds the wanted spare nodes to the settings, unless their number is pinned or has no setting. */
function withSpares(settings: Readonly<Record<string, string>>, wanted: number | null, base: HuntBase) {
  const { sparesSetting: name } = base.deterministic;
  const pairs = pairsOf(settings);
  if (name === undefined) return { spares: sparesOf(base.system), pairs };
  if (name in settings || wanted === null || wanted === 0) return { spares: Number(settings[name] ?? 0), pairs };
  return { spares: wanted, pairs: [...pairs, `${name}=${wanted}`] };
}

/** The plan of a seed: size, load, schedule and directed faults. Throws UsageError for the load. */
export function huntPlan(seed: number, base: HuntBase): Plan {
  const { system, deterministic, timeLimitMs, ratePerS } = base;
  const load = workloadOf(base);
  const random = createRandom(seed, "hunt");
  const { settings, boundMs, directed, size, ...clients } = drawShape(seed, random, base);
  const { nodes: members, replication } = size;
  const isDirected = directed !== null;
  const groups = members / replication;
  const { electionTimeoutMs } = system.timing;
  const scenes = isDirected ? [] : drawScenes(createRandom(seed, "scenes"), { groups, timeLimitMs, electionTimeoutMs });
  // Other faults would ruin a scene's setup. So connectivity scenes and most others run alone.
  const alone = isDirected || (scenes.length > 0 && (scenes.some(isConnectivity) || random.fork("alone").chance(0.7)));
  const wanted = alone || system.membership === undefined ? null : drawSpares(seed);
  const { spares, pairs } = withSpares(settings, wanted, base);
  const nodes = members + spares;
  const rests = alone ? [] : drawRests(createRandom(seed, "rests"), timeLimitMs);
  const busyMs = timeLimitMs - restMs(rests);
  const input = { seed, groups, timeLimitMs: busyMs, electionTimeoutMs, leastFaults: leastFaultsOf(timeLimitMs) };
  // Connectivity scenes demand service, so the group needs all its members.
  const isSpared = isDirected || scenes.some(isConnectivity);
  const sparesFiles = alone || deterministic.storage === undefined;
  const onFiles = sparesFiles ? [] : drawFileTriggers(createRandom(seed, "files"), timeLimitMs, electionTimeoutMs);
  const hasFiles = deterministic.storage !== undefined && (onFiles.length > 0 || drawSettings(seed).usesFiles === 1);
  const damaged = deterministic.survivesLostDisks === true && !isSpared ? drawDamage(input, hasFiles) : [];
  const schedules = {
    absence: () => longAbsence(input),
    duels: () => drawDuels(input, boundMs ?? 0),
    "late-answers": () => drawLateAnswers(input, deterministic.leaseOf?.(pairs.join(","))?.waitMs ?? 0),
    splits: () => drawSplits(input),
    "flaky-links": () => drawSlowLeaders(input),
  };
  const swarm = isDirected ? schedules[directed]() : alone ? [] : drawSwarm(input);
  const clocks = alone && directed !== "duels" ? [] : drawClocks(input, swarm, boundMs);
  const changes = wanted === null ? [] : drawChanges(input, spares);
  const drawn = putRests([...swarm, ...damaged, ...clocks, ...changes], rests).toSorted(
    (one, other) => one.at_ms - other.at_ms,
  );
  const faults = parseFaults(drawn, builtInKinds);
  const names = deterministic.nameOf === undefined ? [] : (deterministic.messageNames ?? []);
  const triggers = isSpared ? [] : drawTriggers(createRandom(seed, "triggers"), names, timeLimitMs, electionTimeoutMs);
  // Enough keys to reach every group, because the system assigns keys to groups. Most
  // anomalies of transactions need two keys.
  const keys = groups === 1 ? random.integer(load.isolation === undefined ? 1 : 2, 4) : random.integer(6, 8);
  return {
    version: 1,
    name: "hunt",
    system: system.name,
    ...(pairs.length === 0 ? {} : { settings: pairs.join(",") }),
    build: system.buildHash,
    on: "simulation",
    nodes,
    replication,
    seed,
    ...load,
    nemesis: {
      name: swarmName,
      options: {
        triggers: [
          ...triggers,
          ...onFiles,
          ...drawChangeTriggers(input, faults, deterministic.changeMessageNames ?? []),
        ],
        ...(scenes.length === 0 ? {} : { scenes }),
        ...(onFiles.length === 0 ? {} : { settings: { usesFiles: 1, keptAtCrashChance: 0.2, tornAtCrashChance: 0.6 } }),
        ...(directed === "flaky-links" ? { settings: flakyWorld(input) } : {}),
      },
      faults,
    },
    time_limit_ms: timeLimitMs,
    rate_per_s: ratePerS * clients.loadFactor,
    concurrency: nodes * clients.perNode,
    keys: keys * clients.keyFactor,
    operation_timeout_ms: 500,
    recovery_bound_ms: 10_000,
    floors: noFloors,
    checker: { time_ms: 20_000, memory_mb: 512 },
  };
}
