// The faults of a program's run.
import { createRandom, type Random } from "../history/index.js";
import {
  drawRough,
  schedule,
  swarmOptions,
  usualBeatMs,
  type Nemesis,
  type RoughInput,
  type ScheduleLimits,
} from "../nemesis/index.js";
import { unknownWord, UsageError } from "../run/index.js";
import type { ProgramSettings } from "./cluster/settings.js";

const oneNode = { by: "random", count: 1 };

/** These leave the greater side whole. In a ring, a correct consensus protocol may stand still. */
const splits = ["isolate-one", "minority-third", "halves"];
const partition = (shape: string) => ({ shape, mode: "drop", group: 0, scope: "group" });

/** The fields of each kind of fault, and the nodes that it needs. */
const kinds: Readonly<Record<string, { readonly leastNodes: number; draw(random: Random, nodes: number): object }>> = {
  partition: {
    leastNodes: 2,
    draw: (random, nodes) => partition(random.pick([...splits, ...(nodes < 3 ? [] : ["majorities-ring"])])),
  },
  latency: { leastNodes: 2, draw: () => ({ target: oneNode, latency_ms: 300, jitter_ms: 200 }) },
  "packet-loss": { leastNodes: 2, draw: () => ({ target: oneNode, percent: 50 }) },
  pause: { leastNodes: 1, draw: () => ({ target: oneNode }) },
  kill: { leastNodes: 1, draw: () => ({ target: oneNode }) },
  "power-cut": { leastNodes: 1, draw: () => ({ target: oneNode }) },
};

/** Maelstrom's mean time between the start and the end of a partition, and until the next. */
const usualIntervalMs = 10_000;
const shortestIntervalMs = 400;
/** A run must also show what the nodes do without a fault. */
const longestShare = 0.8;

/** The kinds that `--nemesis` names. Most programs keep their state in memory, so kills must be asked for. */
export const kindsIn = (words: string): readonly string[] =>
  words === "standard" ? ["partition", "latency", "packet-loss"] : [...new Set(words.trim().split(/\s*,\s*/))];

export const needsLinks = (kind: string): boolean => (kinds[kind]?.leastNodes ?? 1) > 1;

export const roughName = "rough";

/**
 * The kinds of rough faults for the words of `--nemesis`. `rough` stands for all that the cluster can take,
 * except power cuts. Throws UsageError.
 */
export function roughKindsIn(words: string, nodes: number, canPause: boolean): Pick<RoughInput, "kinds" | "named"> {
  const asked = words === "none" ? [] : kindsIn(words);
  const named = asked.filter((word) => word !== roughName);
  for (const kind of named) demand(kind, nodes, canPause);
  // An unasked kill may have to become a pause.
  const usual = [...(nodes > 1 ? kindsIn("standard") : []), ...(canPause ? ["pause", "kill"] : [])];
  return { named, kinds: [...new Set([...(asked.includes(roughName) ? usual : []), ...named])] };
}

/** A message takes its latency, and a little time in the pipes. */
export const hopMsOf = (settings: ProgramSettings): number => settings["latency-ms"] + 0.5;

/** The preset `rough`, with the kinds that `name` adds to it. */
function rough(name: string, settings: ProgramSettings, endsInFault: boolean): Nemesis {
  const intervalMs = settings["fault-interval-ms"];
  const beatsMs: RoughInput["beatsMs"] = intervalMs > 0 ? [intervalMs] : [usualBeatMs, 1_000, 3_000];
  const draw = (seed: number, { nodes: { length: nodes }, timeLimitMs, capabilities }: ScheduleLimits) => {
    const asked = roughKindsIn(name, nodes, capabilities.pause.able);
    const { faults, options } = drawRough(seed, {
      ...asked,
      nodes,
      timeLimitMs,
      beatsMs,
      hopMs: hopMsOf(settings),
      endsInFault,
    });
    return { faults, options: { ...options, [swarmOptions.owedKinds]: asked.named } };
  };
  return {
    name,
    timeLimitMs: 20_000,
    draw: (seed, limits) => draw(seed, limits).faults,
    drawSwarmOptions: (seed, limits) => draw(seed, limits).options,
  };
}

/** The nemesis for the words of `--nemesis`. If the workload `converges`, a fault lasts until the load ends. */
export const nemesisOf = (words: string, settings: ProgramSettings, converges: boolean): Nemesis =>
  kindsIn(words).includes(roughName)
    ? rough(words, settings, converges)
    : oneByOne(words, { intervalMs: settings["fault-interval-ms"], endsInPartition: converges });

interface FaultTiming {
  /** The mean length of a fault, and of the time between two; 0 lets the time limit decide. */
  readonly intervalMs: number;
  /** The longest partition ends with the load, so no later request helps the nodes to converge. */
  readonly endsInPartition: boolean;
}

/**
 * Draws faults and calm times in turn, as Maelstrom does. A program's clients wait seconds for an
 * answer, so the presets would fit no fault into a short run. Throws UsageError.
 */
function oneByOne(name: string, timing: FaultTiming): Nemesis {
  const draw: Nemesis["draw"] = (seed, limits) => {
    const asked = name === "none" ? [] : kindsIn(name);
    for (const kind of asked) demand(kind, limits.nodes.length, limits.capabilities.pause.able);
    const drawing = { ...timing, random: createRandom(seed, "faults of a program"), nodes: limits.nodes.length };
    const { timeLimitMs } = limits;
    const faults =
      asked.join() === "partition" ? partitions(drawing, timeLimitMs) : inTurn(asked, drawing, timeLimitMs);
    return schedule(faults.map((fault) => ({ ...fault, glitch: true }))).draw(seed, limits);
  };
  return { name, draw };
}

function demand(kind: string, nodes: number, canPause: boolean): void {
  if (!Object.hasOwn(kinds, kind))
    throw unknownWord("fault", kind, ["none", "standard", roughName, ...Object.keys(kinds)], "for a program: ");
  if (kind === "pause" && !canPause)
    throw new UsageError(
      "--nemesis pause needs Linux or macOS: Windows has no signal that stops a process",
      "leave it out, or use WSL",
    );
  if (nodes < 2 && needsLinks(kind)) throw new UsageError(`--nemesis ${kind} needs two nodes or more`);
}

interface Drawing extends FaultTiming {
  readonly random: Random;
  readonly nodes: number;
}

function inTurn(asked: readonly string[], { random, nodes, intervalMs }: Drawing, timeLimitMs: number) {
  const wantedMs = intervalMs || Math.min(usualIntervalMs, timeLimitMs / (2 * asked.length + 2));
  // Even a short run gets a fault.
  const meanMs = Math.max(shortestIntervalMs, Math.min(wantedMs, timeLimitMs / 2.5));
  const drawMs = (): number => Math.round(meanMs * (0.5 + random.unit()));
  const order = random.shuffle(asked);
  const faults: { readonly kind: string; readonly at_ms: number; readonly for_ms: number }[] = [];
  for (let atMs = drawMs(); order.length > 0 && atMs + meanMs / 2 <= timeLimitMs; atMs += drawMs()) {
    const kind = order[faults.length % order.length] ?? "";
    const forMs = Math.min(drawMs(), timeLimitMs - atMs);
    faults.push({ kind, at_ms: atMs, for_ms: forMs, ...kinds[kind]?.draw(random, nodes) });
    atMs += forMs;
  }
  return faults;
}

/** A partition of Maelstrom lasts up to twice the interval. Each run gets one from the upper half of that range. */
function partitions(drawing: Drawing, timeLimitMs: number) {
  const { random, intervalMs, endsInPartition } = drawing;
  const wantedMs = Math.max(shortestIntervalMs, intervalMs || usualIntervalMs) * (1 + random.unit());
  const longMs = Math.round(Math.min(wantedMs, longestShare * timeLimitMs));
  const faults = [
    { kind: "partition", at_ms: 0, for_ms: longMs, ...partition(random.pick(splits)) },
    ...inTurn(["partition"], drawing, timeLimitMs - longMs).map((one) => ({ ...one, at_ms: longMs + one.at_ms })),
  ];
  return endsInPartition
    ? faults.map((one) => ({ ...one, at_ms: timeLimitMs - one.at_ms - one.for_ms })).toReversed()
    : faults;
}
