// The faults of a program's run.
import { createRandom, type JsonValue, type Random } from "../history/index.js";
import { schedule, type Nemesis } from "../nemesis/index.js";
import { unknownWord, UsageError } from "../run/index.js";

const oneNode = { by: "random", count: 1 };

/** The fields of each kind of fault, and the nodes that it needs. */
const kinds: Readonly<Record<string, { readonly leastNodes: number; draw(random: Random, nodes: number): object }>> = {
  partition: {
    leastNodes: 2,
    draw: (random, nodes) => {
      const shape = random.pick(["isolate-one", "halves", ...(nodes < 3 ? [] : ["majorities-ring"])]);
      return { shape, mode: "drop", group: 0, scope: "group" };
    },
  },
  latency: { leastNodes: 2, draw: () => ({ target: oneNode, latency_ms: 300, jitter_ms: 200 }) },
  "packet-loss": { leastNodes: 2, draw: () => ({ target: oneNode, percent: 50 }) },
  pause: { leastNodes: 1, draw: () => ({ target: oneNode }) },
  kill: { leastNodes: 1, draw: () => ({ target: oneNode }) },
};

/** Maelstrom's mean time between the start and the end of a partition, and until the next. */
const usualIntervalMs = 10_000;
const shortestIntervalMs = 400;

/**
 * Draws faults and calm times in turn, as Maelstrom does. A program's clients wait seconds for an
 * answer, so the presets would fit no fault into a short run. Throws UsageError.
 */
export function nemesisOf(name: string, intervalMs: number): Nemesis {
  const draw: Nemesis["draw"] = (seed, limits) =>
    schedule(name === "none" ? [] : faultsOf(name, intervalMs, seed, limits.nodes.length, limits.timeLimitMs)).draw(
      seed,
      limits,
    );
  return { name, draw };
}

function faultsOf(nemesis: string, intervalMs: number, seed: number, nodes: number, timeLimitMs: number) {
  // Most programs keep their state in memory, so kills must be asked for.
  const asked = nemesis === "standard" ? ["partition", "latency", "packet-loss"] : nemesis.split(",");
  for (const kind of asked) {
    if (!(kind in kinds))
      throw unknownWord("fault", kind, ["none", "standard", ...Object.keys(kinds)], "for a program: ");
    if (kind === "pause" && process.platform === "win32")
      throw new UsageError(
        "--nemesis pause needs Linux or macOS: Windows has no signal that stops a process",
        "leave it out, or use WSL",
      );
    if (nodes < (kinds[kind]?.leastNodes ?? 1)) throw new UsageError(`--nemesis ${kind} needs two nodes or more`);
  }
  const random = createRandom(seed, "faults of a program");
  const wantedMs = intervalMs || Math.min(usualIntervalMs, timeLimitMs / (2 * asked.length + 2));
  // Even a short run gets a fault.
  const meanMs = Math.max(shortestIntervalMs, Math.min(wantedMs, timeLimitMs / 2.5));
  const drawMs = (): number => Math.round(meanMs * (0.5 + random.unit()));
  const order = random.shuffle(asked);
  const faults: JsonValue[] = [];
  for (let atMs = drawMs(); atMs + meanMs / 2 <= timeLimitMs; atMs += drawMs()) {
    const kind = order[faults.length % order.length] ?? "";
    const forMs = Math.min(drawMs(), timeLimitMs - atMs);
    faults.push({ kind, at_ms: atMs, for_ms: forMs, glitch: true, ...kinds[kind]?.draw(random, nodes) });
    atMs += forMs;
  }
  return faults;
}
