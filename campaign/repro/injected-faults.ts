// Reads from a history which faults really took place. They differ from the faults of the plan: a planned fault may
// have found no target, and a trigger (a rule that injects a fault when a node sends or receives some message) adds
// more.
import { itemAt, type FaultEvent, type FaultSpec } from "../../history/index.js";
import { parseFaults, type FaultKinds, type ListedFault, type RecordedFault } from "../../nemesis/index.js";

export interface InjectedFault {
  /** The fault's number in the history, from 0. */
  readonly index: number;
  /** The fault, including the details that were chosen only during the run. */
  readonly fault: RecordedFault;
  /** Nodes, or links such as "n1>n2". */
  readonly targets: readonly string[];
  /** The time of the fault's first event. */
  readonly startNs: number;
  /** When Minos asked to heal the fault, or null if it never did. */
  readonly healNs: number | null;
  /** The time of the fault's last event. */
  readonly endNs: number;
}

/**
 * Validates the `spec` of an event, and leaves out the fields that only a history has. Throws an Error if it is wrong.
 */
export function parseRecordedFault(spec: FaultSpec, kinds: FaultKinds | null): ListedFault {
  const { sequence: _sequence, may_miss: _mayMiss, ...listed } = spec;
  return itemAt(parseFaults([listed], kinds), 0);
}

/** The faults that found a target, in the order of their starts. Throws an Error if an event names no valid fault. */
export function injectedFaults(
  events: readonly { readonly type: string }[],
  kinds: FaultKinds,
): readonly InjectedFault[] {
  const faultEvents = events.filter((event): event is FaultEvent => event.type === "fault");
  const injected: InjectedFault[] = [];

  for (const [index, eventsOfFault] of Map.groupBy(faultEvents, ({ fault }) => fault)) {
    const first = eventsOfFault[0];
    const last = eventsOfFault.at(-1);
    const foundNoTarget = eventsOfFault.some(({ stage }) => stage === "void");
    if (first === undefined || last === undefined || foundNoTarget) continue;

    const healNs = eventsOfFault.find(({ stage }) => stage === "heal-requested")?.time ?? null;
    const observed = { index, targets: first.targets, startNs: first.time, healNs, endNs: last.time };
    injected.push({ ...observed, fault: parseRecordedFault(last.spec, kinds) });
  }
  return injected;
}
