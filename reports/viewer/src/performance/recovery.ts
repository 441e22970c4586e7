// Measures how long clients waited for an answer after each heal, which is the end of a fault. Only operations sent
// after Minos confirmed the heal count, because earlier ones do not show that the system takes new requests.
import { outcomeOk, type Operations } from "../../../encoding/columns.js";
import { faultsDuring, type FaultSpan } from "../faults.js";

/** What followed one confirmed heal. The two waits count from the heal, and are null if the run ended first. */
export interface Recovery {
  readonly fault: FaultSpan;
  readonly healNs: number;
  /** The time until any node answered. */
  readonly firstAnswerNs: number | null;
  /** The time until all nodes answered, except those that never answered in this run. */
  readonly everyNodeNs: number | null;
  /** Nodes that answered earlier operations, but none sent after this heal. */
  readonly silent: readonly string[];
  /** The numbers of the other faults that acted at this heal, or began before every node had answered. */
  readonly others: readonly number[];
}

/**
 * The recovery after each confirmed heal, in the order of the faults. The operations that count for a heal also count
 * for every earlier heal. So the heals are handled from the last to the first, and one backward scan of the operations
 * adds, for each heal, only those that were called between it and the next heal.
 */
export function recoveries(operations: Operations, faults: readonly FaultSpan[], endNs: number): readonly Recovery[] {
  const healed = faults.flatMap((fault) => {
    const healNs = fault.record.state === "skipped" ? null : fault.record.confirmedOffNs;
    return healNs === null ? [] : [{ fault, healNs }];
  });

  // For each node that ever answered, its earliest answer to an operation that the backward scan has passed.
  // Infinity means that the scan has found none yet.
  const firstAnswerByNode = new Map<number, number>();
  for (let row = 0; row < operations.count; row++) {
    const node = operations.node[row] ?? -1;
    // A client that chooses the node by itself records none, which is stored as -1. If no operation names a node, all
    // answers count as those of that one node.
    if ((node >= 0 || operations.nodes.length === 0) && operations.outcome[row] === outcomeOk)
      firstAnswerByNode.set(node, Infinity);
  }

  const recoveryByFault = new Map<FaultSpan, Recovery>();
  let row = operations.count - 1;
  for (const { fault, healNs } of healed.toSorted((a, b) => b.healNs - a.healNs)) {
    for (; row >= 0 && (operations.callNs[row] ?? 0) >= healNs; row--) {
      const earliestSoFarNs = firstAnswerByNode.get(operations.node[row] ?? -1);
      if (earliestSoFarNs === undefined || operations.outcome[row] !== outcomeOk) continue;
      firstAnswerByNode.set(operations.node[row] ?? -1, Math.min(earliestSoFarNs, operations.endNs[row] ?? Infinity));
    }

    const firstAnswersNs = [...firstAnswerByNode.values()];
    // `first` is when the fastest node answered again, and `last` is when the slowest did.
    const first = Math.min(...firstAnswersNs);
    const last = Math.max(...firstAnswersNs);
    const others = faultsDuring(faults, healNs, Number.isFinite(last) ? last : endNs);
    recoveryByFault.set(fault, {
      fault,
      healNs,
      firstAnswerNs: first === Infinity ? null : first - healNs,
      everyNodeNs: Number.isFinite(last) ? last - healNs : null,
      silent: [...firstAnswerByNode].flatMap(([node, ns]) => (ns === Infinity ? (operations.nodes[node] ?? []) : [])),
      others: others
        .filter((overlapping) => overlapping !== fault && overlapping.toNs > healNs)
        .map(({ record }) => record.fault),
    });
  }
  return healed.flatMap(({ fault }) => recoveryByFault.get(fault) ?? []);
}
