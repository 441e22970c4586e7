// The plan of a seed: size, load, faults. The seed alone decides.
import { sparesOf, type DeterministicSystem, type System } from "../../cluster/index.js";
import { createRandom } from "../../history/index.js";
import { generators, outlineOfHunt } from "../../nemesis/index.js";
import { assertFunctionsSupported, isolationOf, noFloors, planOfHunt, UsageError, type Plan } from "../../run/index.js";
import { workloadNamed } from "../../plan/index.js";
import { drawShape, pairsOf } from "./draw-shape.js";
import { formOf, type Workload } from "../../workloads/index.js";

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

export const defaultLoad = { timeLimitMs: 10_000, ratePerS: 50 } as const;

function workloadOf({ system, workload: name }: HuntBase): Workload {
  const workload = formOf(workloadNamed(name ?? undefined, system), system);
  if (workload.ownFaults !== null) throw new UsageError(`a hunt draws its faults, and ${workload.name} has its own`);
  assertFunctionsSupported(workload, system);
  return workload;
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
  const workload = workloadOf(base);
  const { isolation } = isolationOf(workload, system, base.isolation);
  const random = createRandom(seed, "hunt");
  const { settings: drawnSettings, boundMs, directed, size, ...clients } = drawShape(seed, random, base);
  const shape = { groups: size.nodes / size.replication, directed, boundMs };
  const { spares, pairs } = withSpares(drawnSettings, outlineOfHunt(seed, shape, base).wantedSpares, base);
  const [nodes, settings] = [size.nodes + spares, pairs.join(",")];
  // Enough keys to reach every group, because the system assigns keys to groups. Most
  // anomalies of transactions need two keys.
  const keys = shape.groups === 1 ? random.integer(isolation === undefined ? 1 : 2, 4) : random.integer(6, 8);
  return planOfHunt({
    system,
    workload,
    isolation,
    nemesis: generators.hunt({ ...shape, deterministic, settings, spares }),
    seed,
    nodes,
    replication: size.replication,
    load: {
      timeLimitMs,
      ratePerS: ratePerS * clients.loadFactor,
      concurrency: nodes * clients.perNode,
      keys: keys * clients.keyFactor,
      operationTimeoutMs: 500,
      recoveryBoundMs: 10_000,
    },
    floors: noFloors,
    labels: settings === "" ? {} : { settings },
  });
}
