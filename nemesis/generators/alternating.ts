// Draws faults and quiet times in turn, as Maelstrom does. A program's clients wait seconds for an
// answer, so the presets would fit no fault into a short run.
import { createRandom, type Random } from "../../common/index.js";
import { parseListed, type Nemesis } from "./nemesis.js";

const oneNode = { by: "random", count: 1 };

/** These leave the greater side whole. In a ring, a correct consensus protocol may stand still. */
const splits = ["isolate-one", "minority-third", "halves"];
const partition = (shape: string) => ({ shape, mode: "drop", group: 0, scope: "group" });

/** The fields of each kind of fault, and the nodes that it needs. */
export const programKinds: Readonly<
  Record<string, { readonly minNodes: number; draw(random: Random, nodes: number): object }>
> = {
  partition: {
    minNodes: 2,
    draw: (random, nodes) => partition(random.pick([...splits, ...(nodes < 3 ? [] : ["majorities-ring"])])),
  },
  latency: { minNodes: 2, draw: () => ({ target: oneNode, latency_ms: 300, jitter_ms: 200 }) },
  "packet-loss": { minNodes: 2, draw: () => ({ target: oneNode, percent: 50 }) },
  pause: { minNodes: 1, draw: () => ({ target: oneNode }) },
  kill: { minNodes: 1, draw: () => ({ target: oneNode }) },
  "power-cut": { minNodes: 1, draw: () => ({ target: oneNode }) },
};

/** Maelstrom's mean time between the start and the end of a partition, and until the next. */
const defaultIntervalMs = 10_000;
const shortestIntervalMs = 400;
/** A run must also show what the nodes do without a fault. */
const longestShare = 0.8;

interface FaultTiming {
  /** The mean length of a fault, and of the time between two; 0 lets the time limit decide. */
  readonly intervalMs: number;
  /** The longest partition ends with the load, so no later request helps the nodes to converge. */
  readonly endsInPartition: boolean;
}

/** Takes turns with these `kinds`, which must be among `programKinds`. */
export const alternating = (name: string, kinds: readonly string[], timing: FaultTiming): Nemesis => ({
  name,
  draw(seed, limits) {
    const drawing = { ...timing, random: createRandom(seed, "faults of a program"), nodes: limits.nodes.length };
    const { timeLimitMs } = limits;
    const drawn = kinds.join() === "partition" ? partitions(drawing, timeLimitMs) : inTurn(kinds, drawing, timeLimitMs);
    const glitches = drawn.map((fault) => ({ ...fault, glitch: true }));
    return { timing: "timetable", faults: parseListed(glitches, limits) };
  },
});

interface Drawing extends FaultTiming {
  readonly random: Random;
  readonly nodes: number;
}

function inTurn(asked: readonly string[], { random, nodes, intervalMs }: Drawing, timeLimitMs: number) {
  const wantedMs = intervalMs || Math.min(defaultIntervalMs, timeLimitMs / (2 * asked.length + 2));
  // Even a short run gets a fault.
  const meanMs = Math.max(shortestIntervalMs, Math.min(wantedMs, timeLimitMs / 2.5));
  const drawMs = (): number => Math.round(meanMs * (0.5 + random.unit()));
  const order = random.shuffle(asked);
  const faults: { readonly kind: string; readonly at_ms: number; readonly for_ms: number }[] = [];
  for (let atMs = drawMs(); order.length > 0 && atMs + meanMs / 2 <= timeLimitMs; atMs += drawMs()) {
    const kind = order[faults.length % order.length] ?? "";
    const forMs = Math.min(drawMs(), timeLimitMs - atMs);
    faults.push({ kind, at_ms: atMs, for_ms: forMs, ...programKinds[kind]?.draw(random, nodes) });
    atMs += forMs;
  }
  return faults;
}

/** A partition of Maelstrom lasts up to twice the interval. Each run gets one from the upper half of that range. */
function partitions(drawing: Drawing, timeLimitMs: number) {
  const { random, intervalMs, endsInPartition } = drawing;
  const wantedMs = Math.max(shortestIntervalMs, intervalMs || defaultIntervalMs) * (1 + random.unit());
  const longMs = Math.round(Math.min(wantedMs, longestShare * timeLimitMs));
  const faults = [
    { kind: "partition", at_ms: 0, for_ms: longMs, ...partition(random.pick(splits)) },
    ...inTurn(["partition"], drawing, timeLimitMs - longMs).map((one) => ({ ...one, at_ms: longMs + one.at_ms })),
  ];
  return endsInPartition
    ? faults.map((one) => ({ ...one, at_ms: timeLimitMs - one.at_ms - one.for_ms })).toReversed()
    : faults;
}
