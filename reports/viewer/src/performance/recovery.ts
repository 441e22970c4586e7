// Measures how long clients waited after each heal. Only operations sent after the confirmed heal
// count, because earlier ones do not show that the system takes new requests.
import { outcomeOk, type Operations } from "../../../columns.js";
import { faultsDuring, type FaultSpan } from "../faults.js";

/** What followed one confirmed heal. Times are since the heal; null where the run ended first. */
export interface Recovery {
  readonly fault: FaultSpan;
  readonly healNs: number;
  /** The time until any node answered. */
  readonly firstAnswerNs: number | null;
  /** The time until all nodes answered, except those that never answered in this run. */
  readonly everyNodeNs: number | null;
  /** Nodes that answered earlier operations, but none sent after this heal. */
  readonly silent: readonly string[];
  /** Faults that acted at the moment of this heal, or began before every node had answered. */
  readonly others: readonly number[];
}

/** The recovery after each confirmed heal, in fault order. It scans the operations backwards. */
export function recoveries(operations: Operations, faults: readonly FaultSpan[], endNs: number): readonly Recovery[] {
  const healed = faults.flatMap((fault) => {
    const healNs = fault.record.state === "skipped" ? null : fault.record.confirmedOffNs;
    return healNs === null ? [] : [{ fault, healNs }];
  });
  // By node: the earliest answer to an operation called at `row` or later.
  const answers = new Map<number, number>();
  for (let row = 0; row < operations.count; row++) {
    const node = operations.node[row] ?? -1;
    // Clients that route name no node, and then all their answers count as those of one.
    if ((node >= 0 || operations.nodes.length === 0) && operations.outcome[row] === outcomeOk)
      answers.set(node, Infinity);
  }
  const found = new Map<FaultSpan, Recovery>();
  let row = operations.count - 1;
  for (const { fault, healNs } of healed.toSorted((a, b) => b.healNs - a.healNs)) {
    for (; row >= 0 && (operations.callNs[row] ?? 0) >= healNs; row--) {
      const known = answers.get(operations.node[row] ?? -1);
      if (known === undefined || operations.outcome[row] !== outcomeOk) continue;
      answers.set(operations.node[row] ?? -1, Math.min(known, operations.endNs[row] ?? Infinity));
    }
    const ends = [...answers.values()];
    const first = Math.min(...ends);
    const last = Math.max(...ends);
    const others = faultsDuring(faults, healNs, Number.isFinite(last) ? last : endNs);
    found.set(fault, {
      fault,
      healNs,
      firstAnswerNs: first === Infinity ? null : first - healNs,
      everyNodeNs: Number.isFinite(last) ? last - healNs : null,
      silent: [...answers].flatMap(([node, ns]) => (ns === Infinity ? (operations.nodes[node] ?? []) : [])),
      others: others.filter((other) => other !== fault && other.toNs > healNs).map(({ record }) => record.fault),
    });
  }
  return healed.flatMap(({ fault }) => found.get(fault) ?? []);
}
