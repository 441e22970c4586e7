// The shape of a seed: the system's settings, the size of the cluster, and how hard clients load it.
import { sparesOf, type DeterministicSystem, type System } from "../../cluster/index.js";
import { createRandom, type Random } from "../../history/index.js";
import type { Plan } from "../../run/index.js";
import type { HuntShape } from "../../nemesis/index.js";

interface ShapeInput {
  readonly system: System;
  readonly deterministic: DeterministicSystem;
  readonly settings?: string | undefined;
  readonly timeLimitMs: number;
  readonly ratePerS: number;
}

export interface Shape extends Omit<HuntShape, "groups"> {
  readonly settings: Readonly<Record<string, string>>;
  /** Without spare nodes. */
  readonly size: Size;
  readonly loadFactor: number;
  readonly keyFactor: number;
  /** Clients of each node. */
  readonly perNode: number;
}

/** Sizes that a hunt draws from: one group of three, one of five, two of three. */
const sizes = [
  { nodes: 3, replication: 3 },
  { nodes: 5, replication: 5 },
  { nodes: 6, replication: 3 },
] as const;
/** It replaces some groups of five. Its heartbeats cost twice as much. */
const seven = { nodes: 7, replication: 7 } as const;
type Size = Pick<Plan, "nodes" | "replication">;

/** No factor takes a run beyond this number of operations. */
const maxOperations = 50_000;

/** How many times the asked load a seed gets. Some bugs need a long log, but long runs are costly. */
function loadFactorOf(seed: number, { timeLimitMs, ratePerS }: ShapeInput): number {
  const factor = createRandom(seed, "load").pickWeighted([
    [1, 94.5],
    [10, 2.8],
    [25, 2.6],
    [100, 0.1],
  ] as const);
  return (factor * ratePerS * timeLimitMs) / 1000 > maxOperations ? 1 : factor;
}

/** The system's settings by name: those that the seed draws, overridden by those that are pinned. */
function settingsOf(
  seed: number,
  { deterministic, settings = "" }: ShapeInput,
  loadFactor: number,
): Readonly<Record<string, string>> {
  const random = createRandom(seed, "system settings");
  const drawn = Object.entries(
    deterministic.drawSettings?.({ pick: (values) => random.pick(values), loadFactor }) ?? {},
  );
  const pinned = settings.split(",").flatMap((pair) => (pair === "" ? [] : [pair.split("=")]));
  return Object.fromEntries([...drawn, ...pinned].map(([name, value]) => [name, String(value)]));
}

export const pairsOf = (settings: Readonly<Record<string, string>>): readonly string[] =>
  Object.entries(settings).map((pair) => pair.join("="));

export function drawShape(seed: number, random: Random, input: ShapeInput): Shape {
  const { system, deterministic } = input;
  const loadFactor = loadFactorOf(seed, input);
  const settings = settingsOf(seed, input, loadFactor);
  const boundMs = deterministic.leaseOf?.(pairsOf(settings).join(","))?.clockBoundMs ?? null;
  const fits = (size: Size): boolean => system.refuses(size.nodes + sparesOf(system), size.replication) === null;
  const fitting = sizes.filter(fits);
  // An operation costs least in the smallest size.
  const smallest = (): Size => random.pick(fitting.slice(0, 1));
  const shape = { settings, boundMs, directed: null, loadFactor, keyFactor: 1, perNode: 2 };
  if (loadFactor > 10) {
    const directed = random.fork("absence").chance(0.7) ? "absence" : null;
    return { ...shape, directed, size: smallest(), keyFactor: 8, perNode: 16 };
  }
  // A write blocks a client of a leader that is cut off. In a duel, some must be left to read.
  if (boundMs !== null && loadFactor === 1 && random.fork("duel").chance(0.35))
    return { ...shape, directed: "duels", size: smallest(), loadFactor: 2, perNode: 6 };
  const mayTargetLeaders = system.electsLeaders === true && loadFactor === 1;
  // Late answers need a free client at the old leader even after the election.
  if (mayTargetLeaders && random.fork("answers").chance(0.08))
    return { ...shape, directed: "late-answers", size: smallest(), loadFactor: 2, perNode: 24 };
  // Only a large group tells a majority from a fixed number of nodes.
  if (mayTargetLeaders && fits(seven) && random.fork("halves").chance(0.07))
    return { ...shape, directed: "splits", size: seven, perNode: 4 };
  // Clients wait long on slow links. More of them keep writes under way during each handshake.
  if (mayTargetLeaders && random.fork("links").chance(0.13))
    return { ...shape, directed: "flaky-links", size: smallest(), loadFactor: 2, perNode: 12 };
  const picked = random.pick(fitting);
  const grows = picked.replication === 5 && fits(seven) && loadFactor === 1 && random.fork("seven").chance(0.25);
  return { ...shape, size: grows ? seven : picked };
}
