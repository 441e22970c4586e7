// Records when a node starves: when it waits for a processor much longer than it runs. Such a node looks unavailable
// through no fault of its own. Minos itself may be punctual meanwhile, because nodes can have another priority or a
// quota of their own. Only Linux tells these times.
import { namesIn, readText, type NodeName } from "../../../cluster/index.js";
import type { OtherRecord } from "../../../history/index.js";
import { readThrottling } from "./throttling.js";

/** The totals of a thread, or of a control group, since it began. */
interface Times {
  readonly ranMs: number;
  readonly waitedMs: number;
}

/** The times of all threads of a node, by the thread's folder in /proc. */
export type NodeTimes = ReadonlyMap<string, Times>;

const everyMs = 1_000;
/** A cluster starves if half of the latest looks, this many at each node, saw a node starve. One look may only have met a start. */
const recentLooksPerNode = 3;
/** Only this many threads of a node are looked at, because each costs the read of a file. */
const maxThreads = 256;

/** Reads the kernel's counters (Documentation/scheduler/sched-stats.rst). Empty where there are none. */
export function readTimes(pids: readonly number[]): NodeTimes {
  if (process.platform !== "linux") return new Map();

  const threads = pids.flatMap((pid) => namesIn(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}`));
  const times = new Map<string, Times>();
  for (const thread of threads.slice(0, maxThreads)) {
    const [ranNs, waitedNs] = readText(`${thread}/schedstat`)?.split(" ").map(Number) ?? [];
    if (ranNs !== undefined && waitedNs !== undefined)
      times.set(thread, { ranMs: ranNs / 1e6, waitedMs: waitedNs / 1e6 });
  }

  // Newer kernels do not count the time that a CPU quota holds a thread back as waiting. So that time is added as if
  // it were one more thread, which only waits.
  const quota = pids[0] === undefined ? null : readThrottling(pids[0]);
  if (quota !== null) times.set(`quota of ${pids[0]}`, { ranMs: 0, waitedMs: quota.ms });
  return times;
}

/**
 * How long a node starved between two readings, or null if it did not. It must have waited far longer than it ran.
 * Nodes that keep all processors busy make each other wait too, but they still run, so that does not count.
 */
export function starvedBetween(before: NodeTimes, after: NodeTimes): Times | null {
  let ranMs = 0;
  let waitedMs = 0;
  for (const [thread, now] of after) {
    const earlier = before.get(thread) ?? now;
    ranMs += now.ranMs - earlier.ranMs;
    waitedMs = Math.max(waitedMs, now.waitedMs - earlier.waitedMs);
  }

  const isStarved = waitedMs >= everyMs / 4 && waitedMs > 4 * ranMs;
  return isStarved ? { ranMs, waitedMs } : null;
}

export interface WaitRecorder {
  /** Whether the nodes have lately starved so often that their answers are late for lack of a processor. */
  readonly isClusterStarving: () => boolean;
  readonly stop: () => void;
}

/** Looks at each node once a second, one after another. */
export function recordWaits(
  nodes: readonly NodeName[],
  pidsOf: (node: NodeName) => Promise<readonly number[]>,
  record: (record: OtherRecord) => void,
): WaitRecorder {
  const latest = new Map<NodeName, NodeTimes>();
  /** For each of the latest looks, whether its node had starved. */
  const recent = Array.from({ length: recentLooksPerNode * nodes.length }, () => false);
  let pollCount = 0;
  let isOver = false;

  const poll = async (node: NodeName): Promise<void> => {
    const now = readTimes(await pidsOf(node).catch(() => []));
    const starved = starvedBetween(latest.get(node) ?? now, now);
    latest.set(node, now);
    recent.shift();
    recent.push(starved !== null);
    if (starved === null || isOver) return;

    const detail = { node, waited_ms: Math.round(starved.waitedMs), ran_ms: Math.round(starved.ranMs) };
    record({ type: "runner", what: "node-starved", detail });
  };

  const timer = setInterval(() => {
    const node = nodes[pollCount % nodes.length];
    pollCount += 1;
    if (node !== undefined) void poll(node);
  }, everyMs / nodes.length);
  return {
    isClusterStarving: () => 2 * recent.filter(Boolean).length >= recent.length,
    stop() {
      isOver = true;
      clearInterval(timer);
    },
  };
}
