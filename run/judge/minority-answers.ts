// Marks the violations in which a node has answered although the faults had cut it off from the majority of its replicas.
//
// A node that miscounts its quorum, or trusts an old one, gives wrong answers whenever it is alone. Many faults can leave it so:
//
//   a partition cuts n1 off              ─┐
//   the messages to n1 are delayed        ├─►   n1 answers alone   ─►   stale read
//   n2 and n3 are killed                 ─┘
//
// These violations have no fault in common, so a hunt would make three finds of them. With the mark, it takes them for one bug.
// The mark itself accuses nobody, because a leader with a lease may rightly answer alone.
import { lossesOf, periodsWithoutQuorum, type Loss, type Verdict, type Violation } from "../../checker/index.js";
import type { Operation } from "../../history/index.js";

type RunWithFaults = Parameters<typeof lossesOf>[0];

export interface MinorityInput extends RunWithFaults {
  /** The replicas that hold the key of this violation, and that run the same service as this node. */
  readonly replicasOf: (violation: Violation, node: string) => readonly string[];
}

/** With fewer replicas, any single fault takes the majority away, so the mark would fit nearly all violations. */
const minReplicas = 3;

/**
 * The links that a fault has delayed for longer than `lengthNs`. No message can cross such a link during an operation of that
 * length. A delay is confirmed only when a message arrives, so it counts from the time at which it was requested.
 */
function delaysLongerThan(lengthNs: number, { history, faults }: RunWithFaults): readonly Loss[] {
  return history.others.flatMap((event) => {
    if (event.type !== "fault" || event.stage !== "confirmed-on" || !("latency_ms" in event.spec)) return [];
    if (Number(event.spec.latency_ms) * 1e6 <= lengthNs) return [];

    const { requested, healRequested } = faults.find(({ fault }) => fault === event.fault) ?? {};
    const period = { fromNs: requested ?? event.time, untilNs: healRequested ?? history.endNs };
    return event.targets.map((name): Loss => ({ ...period, of: "link", name }));
  });
}

/** Sets `hasMinorityAnswer` in the window of each violation that has such an answer among its operations. */
export function withMinorityAnswers(verdict: Verdict, input: MinorityInput): Verdict {
  if (verdict.violations.length === 0) return verdict;
  const losses = lossesOf(input);

  const isMinorityAnswer = (operation: Operation, violation: Violation): boolean => {
    const { node, outcome, callNs, returnNs } = operation;
    if (node === null || outcome !== "ok" || returnNs === null) return false;

    const replicas = input.replicasOf(violation, node);
    if (replicas.length < minReplicas || !replicas.includes(node)) return false;

    const allLosses = [...losses, ...delaysLongerThan(returnNs - callNs, input)];
    const periods = periodsWithoutQuorum({ servers: [node], tiers: [replicas] }, allLosses);
    return periods.some(({ fromNs, untilNs }) => fromNs <= callNs && returnNs <= untilNs);
  };

  const violations = verdict.violations.map((violation): Violation => {
    const { window } = violation;
    const operations = violation.operations.flatMap((index) => input.history.at(index) ?? []);
    const isMarked = window !== undefined && operations.some((operation) => isMinorityAnswer(operation, violation));
    return isMarked ? { ...violation, window: { ...window, hasMinorityAnswer: true } } : violation;
  });
  return { ...verdict, violations };
}
