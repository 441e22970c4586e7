// Sends few operations to a node that refuses all of them.
//
// If only the leader serves, the followers refuse at once, and their threads would use up most of the load. So after a
// few failures in a row, the threads of a node rest. They send one operation now and then, as a probe, and the first
// success ends the rest. This goes by answers and not by statuses, so a deposed leader keeps its load while it accepts
// it.
import type { NodeName } from "../../cluster/index.js";
import type { Generator } from "../../workloads/index.js";

export interface BackOffOptions {
  /** Thread t is pinned to node t mod n, unless its operations name another. */
  readonly nodes: readonly NodeName[];
  /** The rate of the load, or Infinity if it goes as fast as the system answers. */
  readonly ratePerS: number;
}

interface NodeState {
  /** Operations in a row that did not succeed. */
  misses: number;
  /** The node's rest ends at this time at the latest. */
  restsUntilMs: number;
  /** The rest ends sooner if the count of successful operations at all nodes reaches this number. */
  restsUntilServed: number;
}

/** A node rests after more misses in a row than this. Transactions that conflict also fail, but seldom so often. */
const toleratedMisses = 3;
/** Served operations between two probes of a node. The minimum `node_share` requires one operation in twenty. */
const servedPerProbe = 10;
/**
 * Rests double with each miss, and may grow to at least this. A high rate says nothing about how fast the system
 * serves.
 */
const longRestMs = 20;
/**
 * After a success, the system counts as serving for this long at most. This is half of the shortest recovery bound,
 * because a new leader that gets no request would be blamed for its silence.
 */
const longestServiceMs = 250;

/**
 * Wraps a load. If the load has a rate, a node rests only while another one serves, so that the system gets the whole
 * load during an election.
 */
export function withBackOff(load: Generator, { nodes, ratePerS }: BackOffOptions): Generator {
  const states = new Map<string, NodeState>(
    nodes.map((node) => [node, { misses: 0, restsUntilMs: 0, restsUntilServed: 0 }]),
  );
  const lastNodeByThread = new Map<number, NodeName>();
  const stateOf = (thread: number) => states.get(lastNodeByThread.get(thread) ?? nodes[thread % nodes.length] ?? "");

  const isUnlimited = ratePerS === Infinity;
  const longestRestMs = Math.max(longRestMs, (1000 * servedPerProbe) / ratePerS);
  const restMs = ({ misses }: NodeState): number => Math.min(longestRestMs, 2 ** (misses - toleratedMisses - 1));

  let servedCount = 0;
  const restEndOf = (thread: number): number => {
    const state = stateOf(thread);
    return state !== undefined && servedCount < state.restsUntilServed ? state.restsUntilMs : 0;
  };
  // Until these times, the system counts as serving, and some node may be resting.
  let servesUntilMs = -Infinity;
  let anyRestsUntilMs = 0;

  return {
    next(context) {
      const { nowMs } = context;
      const backsOff = nowMs < anyRestsUntilMs && (isUnlimited || nowMs < servesUntilMs);
      const freeThreads = backsOff
        ? context.freeThreads.filter((thread) => restEndOf(thread) <= nowMs)
        : context.freeThreads;
      const noThreadRests = freeThreads.length === context.freeThreads.length;
      const step = freeThreads.length === 0 ? null : load.next(noThreadRests ? context : { ...context, freeThreads });

      if (step?.type === "operation") {
        const { thread, node } = step.operation;
        if (node !== undefined) lastNodeByThread.set(thread, node);
        const state = stateOf(thread);
        if (state !== undefined && state.misses > toleratedMisses) {
          state.restsUntilMs = nowMs + restMs(state);
          state.restsUntilServed = servedCount + servedPerProbe;
          anyRestsUntilMs = Math.max(anyRestsUntilMs, state.restsUntilMs);
        }
      }

      if (step !== null && (step.type !== "wait" || noThreadRests)) return step;

      // Nothing starts now, and some threads rest. Wait until the first of them wakes up, or until the load is due.
      const awakeMs = Math.min(...context.freeThreads.map(restEndOf).filter((untilMs) => untilMs > nowMs));
      // A load whose threads have their own times may name that of a resting thread, which is past.
      const dueMs = step?.untilMs ?? Infinity;
      const untilMs = Math.min(awakeMs, dueMs > nowMs ? dueMs : nowMs + 1);
      return { type: "wait", untilMs: untilMs === Infinity ? null : untilMs };
    },

    update(update) {
      const state = stateOf(update.operation.thread);
      if (state !== undefined && update.reply.outcome === "ok") {
        state.misses = 0;
        state.restsUntilMs = 0;
        servedCount += 1;
        servesUntilMs = update.nowMs + Math.min(longestRestMs, longestServiceMs);
      } else if (state !== undefined) {
        state.misses += 1;
      }
      load.update(update);
    },
    droppedArrivals: () => load.droppedArrivals?.() ?? 0,
  };
}
