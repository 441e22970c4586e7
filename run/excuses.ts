// Says which excuses (history/excuse.ts) the faults of a run give its system. The checks between trials and the judge
// both get them from here.
//
// After all faults are healed, a system must serve again (checker/recovery/). But some faults leave a state behind that
// no heal undoes. A database whose disk was full may stay read-only until it is restarted, and a cluster whose members
// all died may wait for an operator to say which of them has the newest data. Both are correct.
import { faultSpans, startOfPhase, type FaultSpan } from "../checker/index.js";
import type { GroupLayout, System } from "../cluster/index.js";
import { nodeEvents, type Excuse, type HistoryEvent } from "../history/index.js";
import { damagesDisks, isChangeOfMembers, movesClocks } from "../nemesis/index.js";

export interface ExcusesInput {
  readonly system: Pick<System, "needsSurvivor" | "documentedWeaknesses" | "services">;
  readonly groups: readonly GroupLayout[];
  readonly events: readonly HistoryEvent[];
  /** The faults that took effect (see `effectiveFaults`). */
  readonly faults: readonly FaultSpan[];
  /** Whether the nodes were simulated. */
  readonly isVirtual: boolean;
}

/** All excuses that follow from the faults of a finished run. */
export const excusesOfFaults = (input: ExcusesInput): readonly Excuse[] => [
  ...lostMajority(input),
  ...documentedOutages(input),
  ...excusesOfNodes(input.events, input.isVirtual),
  ...input.faults.filter(isBeyondClockTolerance).map(wrongClock),
];

/** The excuses that the faults so far have given to their targets. A fault that was not confirmed may still have struck. */
export function excusesOfNodes(events: readonly HistoryEvent[], isVirtual: boolean): readonly Excuse[] {
  const faults = faultSpans(events).filter(
    ({ confirmedOn, trouble }) => confirmedOn !== null || trouble?.stage !== "void",
  );
  // The simulation restarts each node that has found its disk full, so the others have no excuse.
  const fullDisks = isVirtual ? [] : faults.filter(({ kind }) => kind === "disk-full");

  return [
    ...fullDisks.flatMap((fault) => fault.targets.map((node) => fullDisk(node, fault, events))),
    ...faults.filter(({ kind }) => damagesDisks(kind)).map(damagedDisks),
    ...faults.filter(isChangeOfMembers).flatMap((fault) => unfinishedChange(fault, events)),
  ];
}

/** The other faults that give a node an error of its disk end with a restart, so only a full disk needs an excuse. */
function fullDisk(node: string, { requested, healRequested }: FaultSpan, events: readonly HistoryEvent[]): Excuse {
  const starts = nodeEvents(events, "started");
  const restart = starts.find((start) => start.node === node && start.time >= (healRequested ?? Infinity));
  return {
    cause: "recovery-not-promised",
    why: `the disk of ${node} was full, and a node may refuse to work until it is restarted`,
    covers: "recovery",
    from_ns: requested ?? undefined,
    to_ns: restart?.time,
    nodes: [node],
  };
}

/** Intact nodes should serve without a damaged one. But not every system says so, which leaves a stall a suspect. */
const damagedDisks = ({ targets, requested }: FaultSpan): Excuse => ({
  cause: "stopped-working",
  why: `a fault has damaged ${targets.join(", ")}`,
  covers: "everything",
  from_ns: requested ?? undefined,
  nodes: targets,
});

/** While a change of members lasts, the changed group is a healthy one. Its targets are in doubt until it is undone. */
function unfinishedChange(fault: FaultSpan, events: readonly HistoryEvent[]): readonly Excuse[] {
  const { targets, confirmedOn, healRequested, confirmedOff } = fault;
  const undoneFromNs = healRequested ?? startOfPhase(events, "heal");
  if (confirmedOn === null || undoneFromNs === null) return [];

  const why = `a change of members may have left ${targets.join(", ")} outside of the group`;
  const period = { from_ns: undoneFromNs, to_ns: confirmedOff ?? undefined };
  return [{ cause: "stopped-working", why, covers: "everything", ...period, nodes: targets }];
}

export const isBeyondClockTolerance = ({ kind, isTolerated }: FaultSpan): boolean =>
  movesClocks(kind) && isTolerated !== true;

const wrongClock = ({ requested }: FaultSpan): Excuse => ({
  cause: "stopped-working",
  why: "a clock was off by more than the system tolerates",
  covers: "recovery",
  from_ns: requested ?? undefined,
});

/** With `needsSurvivor`, a majority of each group, and of each service of a compose file, must stay up. */
function lostMajority({ system, groups, events }: ExcusesInput): readonly Excuse[] {
  if (system.needsSurvivor !== true) return [];

  const { services = {} } = system;
  const replicaSets = groups.flatMap(({ members }) =>
    members.map((member) => members.filter((other) => services[other] === services[member])),
  );
  const down = new Set<string>();
  for (const event of events) {
    if (event.type !== "node") continue;
    if (event.what === "started") down.delete(event.node);
    if (event.what !== "exited") continue;

    down.add(event.node);
    const withoutMajority = replicaSets.find((set) => 2 * set.filter((node) => down.has(node)).length >= set.length);
    if (withoutMajority === undefined) continue;

    const why = `no majority of ${withoutMajority.join(", ")} stayed up, and the system declares that it may then need an operator`;
    return [{ cause: "recovery-not-promised", why, covers: "recovery", from_ns: event.time }];
  }
  return [];
}

function documentedOutages({ system: { documentedWeaknesses = [] }, faults }: ExcusesInput): readonly Excuse[] {
  return documentedWeaknesses.flatMap(({ classes, afterFaults, source }): readonly Excuse[] => {
    const fault = faults.find(({ kind }) => afterFaults?.includes(kind) ?? true);
    if (fault === undefined || !classes.includes("unavailable")) return [];

    const why = `its documentation allows that (${source})`;
    return [{ cause: "recovery-not-promised", why, covers: "recovery", from_ns: fault.requested ?? undefined }];
  });
}
