// Draws the plan of one run of a simulated hunt from its seed: the system's settings, the size of the cluster, the
// load, and the faults. The seed alone decides, so the same seed gives the same plan on every machine.
//
// Most seeds get an ordinary cluster and random faults. Some get directed faults instead: a scripted situation that
// chance would hardly ever produce. This file chooses the situation, together with the size and the load that it needs.
// The nemesis `huntNemesis` then draws its faults.
//
//   absence        one follower misses nearly the whole load, and then has to catch up
//   duels          leaders are cut off for longer than their leases, so an old and a new one may both serve
//   late-answers   a leader gets the answers of its followers only after another leader was elected
//   splits         the group is split into new halves again and again
//   flaky-links    the leader's links are slow, and its connections break during their handshakes
import { hasOneNode, sparesOf, type DeterministicSystem, type System } from "../../../cluster/index.js";
import { createRandom, type Random, UsageError } from "../../../common/index.js";
import { huntNemesis, outlineOfHunt, type HuntShape } from "../nemesis/nemesis.js";
import { assertFunctionsSupported, consistencyOf, noRequirements, type Plan } from "../../../run/index.js";
import { defaultWorkloadOf, workloadNamed } from "../../../plan/index.js";
import { hasTransactions, partsOf, formOf, type Workload } from "../../../workloads/index.js";
import { planOfHunt } from "./plan-of-hunt.js";

/** What the clients of a hunt do. The workload and the consistency model default to those of the system. */
export interface HuntLoad {
  readonly workload?: string | undefined;
  readonly consistency?: string | undefined;
  /** Pins settings of the system, as `NAME=VALUE,NAME=VALUE`. Each seed draws the others. */
  readonly settings?: string | undefined;
}

/** The workload and the consistency model of a plan, for a hunt like the one that found it. */
export const loadOf = ({ workload, consistency }: Plan): HuntLoad => ({ workload: workload.name, consistency });

/** What all plans of a hunt share. */
export interface HuntBase extends HuntLoad {
  readonly system: System;
  /** The system's nodes in the form that the simulator can run. */
  readonly deterministic: DeterministicSystem;
  /** How long clients load the system, in simulated time. */
  readonly timeLimitMs: number;
  readonly ratePerS: number;
}

export const defaultLoad = { timeLimitMs: 10_000, ratePerS: 50 } as const;

/** What a seed draws before its faults: the system's settings, the size of the cluster, and the load of the clients. */
interface Shape extends Omit<HuntShape, "groups"> {
  readonly settings: Readonly<Record<string, string>>;
  /** The size of the cluster, without spare nodes. */
  readonly size: Size;
  /** The rate of operations is this multiple of the hunt's rate. */
  readonly loadFactor: number;
  /** `huntPlan` draws a small number of keys, and multiplies it by this factor. */
  readonly keyFactor: number;
  readonly clientsPerNode: number;
}

/** The sizes that a hunt draws from: one group of three nodes, one group of five, and two groups of three. */
const sizes = [
  { nodes: 3, replication: 3 },
  { nodes: 5, replication: 5 },
  { nodes: 6, replication: 3 },
] as const;
/** A single group of seven. It is drawn rarely, because its heartbeats cost twice as much as those of five nodes. */
const groupOfSeven = { nodes: 7, replication: 7 } as const;
type Size = Pick<Plan, "nodes" | "replication">;

/** The size of a system that has none of those. If it names no size, it gets the smallest that it accepts. */
function ownSizeOf(system: HuntBase["system"]): Size {
  const accepted = [1, 2, 4, 7].find((count) => system.refuses(count, count) === null) ?? 3;
  const { nodes = accepted, replication = nodes } = system.defaults ?? {};
  return { nodes, replication: Math.min(replication, nodes) };
}

/** A seed keeps the hunt's plain rate if its load factor would give it more operations than this. */
const maxOperations = 50_000;

/**
 * The multiple of the hunt's rate that a seed gets. Some bugs need a long replicated log, and so many operations. But
 * such runs are costly, so only about one seed in twenty gets a factor above 1.
 */
function loadFactorOf(seed: number, { timeLimitMs, ratePerS }: HuntBase): number {
  // Each pair is a factor and its chance in percent.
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

/** The settings as a list of `NAME=VALUE`. */
const pairsOf = (settings: Readonly<Record<string, string>>): readonly string[] =>
  Object.entries(settings).map((pair) => pair.join("="));

/** Draws the settings, the size and the load of a seed, and decides whether it gets directed faults. */
function drawShape(seed: number, random: Random, base: HuntBase): Shape {
  const { system, deterministic } = base;
  const loadFactor = loadFactorOf(seed, base);
  const settings = settingsOf(seed, base, loadFactor);
  // How far clocks may be off without breaking the system's leases. It is null if these settings use no leases.
  const boundMs = deterministic.leaseOf?.(pairsOf(settings).join(","))?.clockBoundMs ?? null;
  const fits = (size: Size): boolean =>
    !hasOneNode(system) && system.refuses(size.nodes + sparesOf(system), size.replication) === null;
  const fitting: readonly Size[] = sizes.some(fits) ? sizes.filter(fits) : [ownSizeOf(system)];
  // Most directed faults use the smallest size that the system accepts, because an operation is simulated fastest
  // there. The list has at most one entry, so `pick` has no real choice.
  const smallest = (): Size => random.pick(fitting.slice(0, 1));
  const shape = { settings, boundMs, directed: null, loadFactor, keyFactor: 1, clientsPerNode: 2 };

  // Each directed schedule needs peers.
  if (fitting[0]?.nodes === 1) return { ...shape, size: smallest() };

  // A heavy load makes a long log, so a node that was absent has much to catch up on.
  if (loadFactor > 10) {
    const directed = random.fork("absence").chance(0.7) ? "absence" : null;
    return { ...shape, directed, size: smallest(), keyFactor: 8, clientsPerNode: 16 };
  }

  // Duels need leases. At a leader that is cut off, each write blocks its client. So each node gets more clients, and
  // some of them are still free to send the reads that may turn out stale.
  if (boundMs !== null && loadFactor === 1 && random.fork("duel").chance(0.35))
    return { ...shape, directed: "duels", size: smallest(), loadFactor: 2, clientsPerNode: 6 };

  const mayTargetLeaders = system.electsLeaders === true && loadFactor === 1;
  // Late answers need even more clients: when the election is over, the old leader must still have a client that is
  // not blocked in an earlier request.
  if (mayTargetLeaders && random.fork("answers").chance(0.08))
    return { ...shape, directed: "late-answers", size: smallest(), loadFactor: 2, clientsPerNode: 24 };

  // Splits look for a system that wrongly takes a fixed number of nodes, two or three, for a quorum. In a group of
  // five, three nodes really are a majority, so that bug would not show. It takes a group of seven.
  if (mayTargetLeaders && fits(groupOfSeven) && random.fork("halves").chance(0.07))
    return { ...shape, directed: "splits", size: groupOfSeven, clientsPerNode: 4 };

  // On slow links each operation takes long. With more clients, some write is under way during each handshake.
  if (mayTargetLeaders && random.fork("links").chance(0.13))
    return { ...shape, directed: "flaky-links", size: smallest(), loadFactor: 2, clientsPerNode: 12 };

  const picked = random.pick(fitting);
  // A quarter of the groups of five become groups of seven.
  const grows = picked.replication === 5 && fits(groupOfSeven) && loadFactor === 1 && random.fork("seven").chance(0.25);
  return { ...shape, size: grows ? groupOfSeven : picked };
}

function workloadOf({ system, workload: name, consistency }: HuntBase): Workload {
  const workload = formOf(workloadNamed(name ?? defaultWorkloadOf(system, consistency), system), system);
  if (workload.ownFaults !== null)
    throw new UsageError(
      `the workload ${workload.name} brings its own faults, so a hunt cannot choose any`,
      "choose another --workload, or test this one with minos run",
    );
  assertFunctionsSupported(workload, system);
  return workload;
}

/**
 * Decides the number of spare nodes, which a change of membership can add to a group. `wanted` is the number that the
 * faults ask for, or null for none. The plan gets that number only if the system has a setting for it, and `settings`
 * has no value for that setting yet. Returns the number in `spares`, and all settings as `NAME=VALUE` in `pairs`.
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

  const { settings: drawnSettings, boundMs, directed, size, ...load } = drawShape(seed, random, base);
  const shape = { groups: size.nodes / size.replication, directed, boundMs, isSingleNode: size.nodes === 1 };
  const { spares, pairs } = withSpares(drawnSettings, outlineOfHunt(seed, shape, base).wantedSpares, base);
  const nodes = size.nodes + spares;
  const settings = pairs.join(",");

  // The system assigns keys to groups, so several groups need enough keys that each gets some. A workload with
  // transactions gets at least two keys, because most of its anomalies need two.
  const keys = shape.groups === 1 ? random.integer(hasTransactions(workload) ? 2 : 1, 4) : random.integer(6, 8);
  return planOfHunt({
    system,
    workload,
    consistency,
    nemesis: huntNemesis({ ...shape, deterministic, settings, spares }),
    seed,
    nodes,
    replication: size.replication,
    load: {
      timeLimitMs,
      ratePerS: ratePerS * load.loadFactor,
      concurrency: nodes * load.clientsPerNode * partsOf(workload).length,
      keys: keys * load.keyFactor,
      operationTimeoutMs: 500,
    },
    requirements: noRequirements,
    labels: settings === "" ? {} : { settings },
  });
}
