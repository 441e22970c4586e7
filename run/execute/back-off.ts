// Back-off: sends few operations to a node that refuses all of them. Its threads rest, except for a probe now
// and then. It goes by answers and not by statuses, so a deposed leader keeps its load while it accepts it.
import type { NodeName } from "../../cluster/index.js";
import type { Generator } from "../../workloads/index.js";

export interface BackOffOptions {
  /** Thread t is pinned to node t mod n, unless its operations name another. */
  readonly nodes: readonly NodeName[];
  /** Infinity: as fast as the system answers. */
  readonly ratePerS: number;
}

interface NodeState {
  /** Operations in a row that did not succeed. */
  misses: number;
  /** A rest ends at this time, or when the other nodes have served so many operations in all. */
  restsUntilMs: number;
  restsUntilServed: number;
}

/** Transactions that conflict also fail, but seldom so often in a row. */
const toleratedMisses = 3;
/** Served operations between two probes of a node. The minimum `node_share` requires one operation in twenty. */
const servedPerProbe = 10;
/** Rests grow to at least this. A high rate says nothing about how fast the system serves. */
const longRestMs = 20;
/**
 * A success counts as service for this long at most. It is half the least recovery bound, because a
 * new leader that gets no request would be blamed for its silence.
 */
const longestServiceMs = 250;

/**
 * Wraps a load. At a given rate, a node rests only while another one serves, so that the system
 * gets the whole load during an election.
 */
export function withBackOff(load: Generator, { nodes, ratePerS }: BackOffOptions): Generator {
  const states = new Map<string, NodeState>(
    nodes.map((node) => [node, { misses: 0, restsUntilMs: 0, restsUntilServed: 0 }]),
  );
  const roamed = new Map<number, NodeName>();
  const stateOf = (thread: number) => states.get(roamed.get(thread) ?? nodes[thread % nodes.length] ?? "");
  const hasNoRate = ratePerS === Infinity;
  const longestRestMs = Math.max(longRestMs, (1000 * servedPerProbe) / ratePerS);
  const restMs = ({ misses }: NodeState): number => Math.min(longestRestMs, 2 ** (misses - toleratedMisses - 1));
  let served = 0;
  const restOf = (thread: number): number => {
    const state = stateOf(thread);
    return state !== undefined && served < state.restsUntilServed ? state.restsUntilMs : 0;
  };
  let servesUntilMs = -Infinity;
  let anyRestsUntilMs = 0;

  return {
    next(context) {
      const { nowMs } = context;
      const backsOff = nowMs < anyRestsUntilMs && (hasNoRate || nowMs < servesUntilMs);
      const freeThreads = backsOff
        ? context.freeThreads.filter((thread) => restOf(thread) <= nowMs)
        : context.freeThreads;
      const isWhole = freeThreads.length === context.freeThreads.length;
      const step = freeThreads.length === 0 ? null : load.next(isWhole ? context : { ...context, freeThreads });
      if (step?.type === "operation") {
        const { thread, node } = step.operation;
        if (node !== undefined) roamed.set(thread, node);
        const state = stateOf(thread);
        if (state !== undefined && state.misses > toleratedMisses) {
          state.restsUntilMs = nowMs + restMs(state);
          state.restsUntilServed = served + servedPerProbe;
          anyRestsUntilMs = Math.max(anyRestsUntilMs, state.restsUntilMs);
        }
      }
      if (step !== null && (step.type !== "wait" || isWhole)) return step;
      const awakeMs = Math.min(...context.freeThreads.map(restOf).filter((untilMs) => untilMs > nowMs));
      // A load whose threads have their own times may name that of a resting thread, which is past.
      const dueMs = step?.untilMs ?? Infinity;
      const untilMs = Math.min(awakeMs, dueMs > nowMs ? dueMs : nowMs + 1);
      return { type: "wait", untilMs: untilMs === Infinity ? null : untilMs };
    },
    update(update) {
      const state = stateOf(update.operation.thread);
      if (state !== undefined && update.reply.outcome !== "ok") state.misses += 1;
      else if (state !== undefined) {
        state.misses = 0;
        state.restsUntilMs = 0;
        served += 1;
        servesUntilMs = update.nowMs + Math.min(longestRestMs, longestServiceMs);
      }
      load.update(update);
    },
    droppedArrivals: () => load.droppedArrivals?.() ?? 0,
  };
}
