// The nemesis of a Maelstrom program. It alternates between one fault and a quiet time of about the same length, as
// Maelstrom does. Minos' presets, such as `standard`, do not suit such a program. Their faults last three operation
// timeouts, and a Maelstrom client waits seconds for an answer, so no fault would fit into a short run.
import { createRandom, type Random } from "../../common/index.js";
import { scheduleOfList, type Nemesis } from "../../nemesis/index.js";

const oneRandomNode = { by: "random", count: 1 };

/**
 * Shapes of partitions that leave the larger side fully connected. The long partition uses only these, because under
 * `majorities-ring` even a correct protocol may stall.
 */
const cleanSplits = ["isolate-one", "minority-third", "halves"];
const partitionFields = (shape: string) => ({ shape, mode: "drop", group: 0, scope: "group" });

/** A kind of fault that a Maelstrom program can get. */
interface ProgramFaultKind {
  /** The least number of nodes for such a fault. A fault of links needs two. */
  readonly minNodes: number;
  /** Draws the fields of a fault, except its kind and its times. */
  draw(random: Random, nodeCount: number): object;
}

/** The kinds of faults that a Maelstrom program can get, by name. */
export const programKinds: Readonly<Record<string, ProgramFaultKind>> = {
  partition: {
    minNodes: 2,
    draw(random, nodeCount) {
      const shapes = nodeCount < 3 ? cleanSplits : [...cleanSplits, "majorities-ring"];
      return partitionFields(random.pick(shapes));
    },
  },
  latency: { minNodes: 2, draw: () => ({ target: oneRandomNode, latency_ms: 300, jitter_ms: 200 }) },
  "packet-loss": { minNodes: 2, draw: () => ({ target: oneRandomNode, percent: 50 }) },
  pause: { minNodes: 1, draw: () => ({ target: oneRandomNode }) },
  kill: { minNodes: 1, draw: () => ({ target: oneRandomNode }) },
  "power-cut": { minNodes: 1, draw: () => ({ target: oneRandomNode }) },
};

/** The mean length of a fault, and of the quiet time after it. The value is the one that Maelstrom uses. */
const defaultIntervalMs = 10_000;
const shortestIntervalMs = 400;
/** One partition takes at most this share of the load, because a run must also show the nodes without a fault. */
const maxPartitionShare = 0.8;

interface FaultTiming {
  /** The mean length of a fault, and of the time between two. With 0, it is derived from the length of the load. */
  readonly intervalMs: number;
  /**
   * Puts the longest partition at the end of the load. The nodes must then converge by themselves, without the help of
   * later requests. This applies only if partitions are the only kind.
   */
  readonly endsInPartition: boolean;
}

interface DrawContext extends FaultTiming {
  readonly random: Random;
  readonly nodeCount: number;
}

/** A fault before it is validated. It also has the fields of its kind. */
interface DrawnFault {
  readonly kind: string;
  readonly at_ms: number;
  readonly for_ms: number;
}

/** A nemesis that takes turns with these `kinds`, which must be among `programKinds`. */
export const alternating = (name: string, kinds: readonly string[], timing: FaultTiming): Nemesis => ({
  name,
  draw(seed, limits) {
    const { timeLimitMs, nodes } = limits;
    const context = { ...timing, random: createRandom(seed, "faults of a program"), nodeCount: nodes.length };
    const hasOnlyPartitions = kinds.join() === "partition";
    const faults = hasOnlyPartitions ? drawPartitions(context, timeLimitMs) : drawInTurn(kinds, context, timeLimitMs);

    // All faults are marked as glitches, which exempts them from the rule that a fault lasts three operation timeouts.
    const glitches = faults.map((fault) => ({ ...fault, glitch: true }));
    return scheduleOfList(glitches, limits);
  },
});

/** Fills the load with a quiet time, a fault, a quiet time, and so on. The kinds repeat in one random order. */
function drawInTurn(kinds: readonly string[], context: DrawContext, timeLimitMs: number): DrawnFault[] {
  const { random, nodeCount, intervalMs } = context;
  // Unless the user chose an interval, it is short enough that each kind gets its turn.
  const wantedMs = intervalMs || Math.min(defaultIntervalMs, timeLimitMs / (2 * kinds.length + 2));
  // The mean is at most 40 % of the load, so that a quiet time and a fault fit even into a short run.
  const meanMs = Math.max(shortestIntervalMs, Math.min(wantedMs, timeLimitMs / 2.5));
  const drawIntervalMs = (): number => Math.round(meanMs * (0.5 + random.unit()));
  const order = random.shuffle(kinds);

  const faults: DrawnFault[] = [];
  let atMs = drawIntervalMs();
  while (order.length > 0 && atMs + meanMs / 2 <= timeLimitMs) {
    const kind = order[faults.length % order.length] ?? "";
    const forMs = Math.min(drawIntervalMs(), timeLimitMs - atMs);
    faults.push({ kind, at_ms: atMs, for_ms: forMs, ...programKinds[kind]?.draw(random, nodeCount) });
    atMs += forMs + drawIntervalMs();
  }
  return faults;
}

/**
 * Draws one long partition, followed by partitions of the usual lengths. Maelstrom's own partitions last up to twice
 * the interval. To be as hard as those, the long one lasts between one interval and two, if the load has room for that.
 */
function drawPartitions(context: DrawContext, timeLimitMs: number): DrawnFault[] {
  const { random, intervalMs, endsInPartition } = context;
  const wantedMs = Math.max(shortestIntervalMs, intervalMs || defaultIntervalMs) * (1 + random.unit());
  const longMs = Math.round(Math.min(wantedMs, maxPartitionShare * timeLimitMs));
  const longPartition = { kind: "partition", at_ms: 0, for_ms: longMs, ...partitionFields(random.pick(cleanSplits)) };

  const laterPartitions = drawInTurn(["partition"], context, timeLimitMs - longMs);
  const faults = [longPartition, ...laterPartitions.map((fault) => ({ ...fault, at_ms: longMs + fault.at_ms }))];
  if (!endsInPartition) return faults;

  // Mirror the schedule in time, so that the long partition comes last.
  return faults.map((fault) => ({ ...fault, at_ms: timeLimitMs - fault.at_ms - fault.for_ms })).toReversed();
}
