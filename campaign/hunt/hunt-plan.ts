// Draws the plan of one run of a simulated hunt from its seed: the system's settings, the size of the cluster, the
// load, and the faults. The seed alone decides, so the same seed gives the same plan on every machine.
//
// Most seeds get an ordinary cluster and random faults. Some get directed faults: a scripted situation that chance
// would hardly ever produce, together with the size and the load that it needs. The nemesis `generators.hunt` draws
// them.
import { sparesOf, type DeterministicSystem, type System } from "../../cluster/index.js";
import { createRandom, type Random, UsageError } from "../../common/index.js";
import { generators, outlineOfHunt, type HuntShape } from "../../nemesis/index.js";
import { assertFunctionsSupported, consistencyOf, noRequirements, planOfHunt, type Plan } from "../../run/index.js";
import { defaultWorkloadOf, workloadNamed } from "../../plan/index.js";
import { formOf, hasTransactions, type Workload } from "../../workloads/index.js";

/** What the clients of a hunt do. Both default to those of the system, as in a run. */
export interface HuntLoad {
  readonly workload?: string | undefined;
  readonly consistency?: string | undefined;
  /** Pins settings of the system, as `NAME=VALUE,NAME=VALUE`. Each seed draws the others. */
  readonly settings?: string | undefined;
}

/** The load of a plan, for a hunt like the one that found it. */
export const loadOf = ({ workload, consistency }: Plan): HuntLoad => ({ workload: workload.name, consistency });

/** What all plans of a hunt share. */
export interface HuntBase extends HuntLoad {
  readonly system: System;
  readonly deterministic: DeterministicSystem;
  /** How long clients load the system, in simulated time. */
  readonly timeLimitMs: number;
  readonly ratePerS: number;
}

export const defaultLoad = { timeLimitMs: 10_000, ratePerS: 50 } as const;

/** The system's settings, the size of the cluster, and how hard clients load it. */
interface Shape extends Omit<HuntShape, "groups"> {
  readonly settings: Readonly<Record<string, string>>;
  /** The size of the cluster, without spare nodes. */
  readonly size: Size;
  /** The rate of operations is this multiple of the hunt's rate. */
  readonly loadFactor: number;
  /** The number of keys that is drawn is multiplied by this. */
  readonly keyFactor: number;
  /** How many clients each node has. */
  readonly perNode: number;
}

/** Sizes that a hunt draws from: one group of three, one of five, two of three. */
const sizes = [
  { nodes: 3, replication: 3 },
  { nodes: 5, replication: 5 },
  { nodes: 6, replication: 3 },
] as const;
/** A single group of seven. It is drawn rarely, because its heartbeats cost twice as much as those of five nodes. */
const groupOfSeven = { nodes: 7, replication: 7 } as const;
type Size = Pick<Plan, "nodes" | "replication">;

/** No factor takes a run beyond this number of operations. */
const maxOperations = 50_000;

/**
 * The multiple of the hunt's rate that a seed gets. Some bugs need a long log, but long runs are costly, so few get
 * one.
 */
function loadFactorOf(seed: number, { timeLimitMs, ratePerS }: HuntBase): number {
  const factor = createRandom(seed, "load").pickWeighted([
    [1, 94.5],
    [10, 2.8],
    [25, 2.6],
    [100, 0.1],
  ] as const);
  return (factor * ratePerS * timeLimitMs) / 1000 > maxOperations ? 1 : factor;
}

/** The system's settings by name: those that the seed draws, overridden by those that are pinned. */
function settingsOf(seed: number, { deterministic, settings = "" }: HuntBase, loadFactor: number): Shape["settings"] {
  const random = createRandom(seed, "system settings");
  const drawn = Object.entries(
    deterministic.drawSettings?.({ pick: (values) => random.pick(values), loadFactor }) ?? {},
  );
  const pinned = settings
    .split(",")
    .filter((pair) => pair !== "")
    .map((pair) => pair.split("="));
  return Object.fromEntries([...drawn, ...pinned].map(([name, value]) => [name, String(value)]));
}

const pairsOf = (settings: Readonly<Record<string, string>>): readonly string[] =>
  Object.entries(settings).map((pair) => pair.join("="));

function drawShape(seed: number, random: Random, base: HuntBase): Shape {
  const { system, deterministic } = base;
  const loadFactor = loadFactorOf(seed, base);
  const settings = settingsOf(seed, base, loadFactor);
  const boundMs = deterministic.leaseOf?.(pairsOf(settings).join(","))?.clockBoundMs ?? null;
  const fits = (size: Size): boolean => system.refuses(size.nodes + sparesOf(system), size.replication) === null;
  const fitting = sizes.filter(fits);
  // An operation costs least in the smallest size.
  const smallest = (): Size => random.pick(fitting.slice(0, 1));
  const shape = { settings, boundMs, directed: null, loadFactor, keyFactor: 1, perNode: 2 };

  // With a long log, a node that was absent has much to catch up on.
  if (loadFactor > 10) {
    const directed = random.fork("absence").chance(0.7) ? "absence" : null;
    return { ...shape, directed, size: smallest(), keyFactor: 8, perNode: 16 };
  }

  // Only a system with leases has a bound on its clocks. In a duel, an old and a new leader both serve. A write blocks
  // its client at a leader that is cut off, so there must be enough clients that some are left to read.
  if (boundMs !== null && loadFactor === 1 && random.fork("duel").chance(0.35))
    return { ...shape, directed: "duels", size: smallest(), loadFactor: 2, perNode: 6 };

  const mayTargetLeaders = system.electsLeaders === true && loadFactor === 1;
  // For late answers, the old leader must still have a client that is not blocked after the election.
  if (mayTargetLeaders && random.fork("answers").chance(0.08))
    return { ...shape, directed: "late-answers", size: smallest(), loadFactor: 2, perNode: 24 };

  // Only in a large group does a majority differ from a quorum that is wrongly fixed at two or three nodes.
  if (mayTargetLeaders && fits(groupOfSeven) && random.fork("halves").chance(0.07))
    return { ...shape, directed: "splits", size: groupOfSeven, perNode: 4 };

  // Clients wait long on slow links. More of them keep writes under way during each handshake.
  if (mayTargetLeaders && random.fork("links").chance(0.13))
    return { ...shape, directed: "flaky-links", size: smallest(), loadFactor: 2, perNode: 12 };

  const picked = random.pick(fitting);
  const grows = picked.replication === 5 && fits(groupOfSeven) && loadFactor === 1 && random.fork("seven").chance(0.25);
  return { ...shape, size: grows ? groupOfSeven : picked };
}

function workloadOf({ system, workload: name, consistency }: HuntBase): Workload {
  const workload = formOf(workloadNamed(name ?? defaultWorkloadOf(system, consistency), system), system);
  if (workload.ownFaults !== null) throw new UsageError(`a hunt draws its faults, and ${workload.name} has its own`);
  assertFunctionsSupported(workload, system);
  return workload;
}

/**
 * Decides the number of spare nodes, which a change of membership can add to a group. The faults want `wanted` of them.
 * The plan gets them only if the system has a setting for it, and the user has not pinned that. `pairs` are all
 * settings.
 */
function withSpares(settings: Readonly<Record<string, string>>, wanted: number | null, base: HuntBase) {
  const { sparesSetting: name } = base.deterministic;
  const pairs = pairsOf(settings);
  if (name === undefined) return { spares: sparesOf(base.system), pairs };
  if (name in settings || wanted === null || wanted === 0) return { spares: Number(settings[name] ?? 0), pairs };
  return { spares: wanted, pairs: [...pairs, `${name}=${wanted}`] };
}

/** The plan of a seed. Throws UsageError if the system cannot be hunted with the workload. */
export function huntPlan(seed: number, base: HuntBase): Plan {
  const { system, deterministic, timeLimitMs, ratePerS } = base;
  const workload = workloadOf(base);
  const { consistency } = consistencyOf(workload, system, base.consistency);
  const random = createRandom(seed, "hunt");

  const { settings: drawnSettings, boundMs, directed, size, ...clients } = drawShape(seed, random, base);
  const shape = { groups: size.nodes / size.replication, directed, boundMs };
  const { spares, pairs } = withSpares(drawnSettings, outlineOfHunt(seed, shape, base).wantedSpares, base);
  const nodes = size.nodes + spares;
  const settings = pairs.join(",");

  // Enough keys to reach every group, because the system assigns keys to groups. Most
  // anomalies of transactions need two keys.
  const keys = shape.groups === 1 ? random.integer(hasTransactions(workload) ? 2 : 1, 4) : random.integer(6, 8);
  return planOfHunt({
    system,
    workload,
    consistency,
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
    requirements: noRequirements,
    labels: settings === "" ? {} : { settings },
  });
}
