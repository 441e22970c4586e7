// Works out from the faults of a run in how far its system need not recover by itself.
//
// After all faults are healed, a system must serve again (checker/recovery/). But some faults leave a state behind that
// no heal undoes. A database whose disk was full may stay read-only until it is restarted, and a cluster whose members
// all died may wait for an operator to say which of them has the newest data. Both are correct.
import type { FaultSpan, RecoveryExemptions } from "../../checker/index.js";
import type { GroupLayout, System } from "../../cluster/index.js";
import { nodeEvents, type HistoryEvent } from "../../history/index.js";
import { damagesDisks, isChangeOfMembers, movesClocks } from "../../nemesis/index.js";

export interface ExemptionsInput {
  readonly system: Pick<System, "needsSurvivor" | "documentedWeaknesses" | "services">;
  readonly groups: readonly GroupLayout[];
  readonly events: readonly HistoryEvent[];
  /** The faults that took effect (see `effectiveFaults`). */
  readonly faults: readonly FaultSpan[];
  /** Whether the nodes were simulated. */
  readonly isVirtual: boolean;
}

export function exemptionsOf(input: ExemptionsInput): RecoveryExemptions {
  const { faults } = input;
  const damaged = faults.filter(({ kind }) => damagesDisks(kind)).flatMap(({ targets }) => targets);
  // A node whose membership change was not undone may be outside of its group.
  const removed = faults
    .filter((fault) => isChangeOfMembers(fault) && fault.confirmedOff === null)
    .flatMap(({ targets }) => targets);
  const nodes = [...new Set([...damaged, ...removed])];

  return {
    nodes,
    needsOperator: whyMajorityNeedsOperator(input) ?? whyOutageIsDocumented(input),
    needsRestart: whyRestartIsNeeded(input),
    // Intact nodes should serve without the exempt ones, and whatever their clocks said. But not every system says so.
    doubtOfPeers: nodes.length > 0 ? `a fault has damaged or removed ${nodes.join(", ")}` : undefined,
    doubt: faults.some(isBeyondClockTolerance) ? "a clock was off by more than the system tolerates" : undefined,
  };
}

/** With `needsSurvivor`, a majority of each group, and of each service of a compose file, must stay up. */
function whyMajorityNeedsOperator({ system, groups, events }: ExemptionsInput): string | undefined {
  if (system.needsSurvivor !== true) return undefined;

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
    if (withoutMajority !== undefined)
      return `no majority of ${withoutMajority.join(", ")} stayed up, and the system declares that it may then need an operator`;
  }
  return undefined;
}

function whyOutageIsDocumented({ system, faults }: ExemptionsInput): string | undefined {
  const weakness = system.documentedWeaknesses?.find(
    ({ classes, afterFaults }) =>
      classes.includes("unavailable") && faults.some(({ kind }) => afterFaults?.includes(kind) ?? true),
  );
  return weakness && `its documentation allows that (${weakness.source})`;
}

/** The other faults that give a node an error of its disk end with a restart, so only a full disk is looked for. */
function whyRestartIsNeeded({ events, faults, isVirtual }: ExemptionsInput): string | undefined {
  // The simulation restarts each node that has found its disk full, so the others have no excuse.
  if (isVirtual) return undefined;

  const starts = nodeEvents(events, "started");
  for (const { targets, healRequested } of faults.filter(({ kind }) => kind === "disk-full")) {
    const hasRestarted = (target: string): boolean =>
      starts.some(({ node, time }) => node === target && time >= (healRequested ?? Infinity));
    const node = targets.find((target) => !hasRestarted(target));
    if (node !== undefined) return `the disk of ${node} was full, and a node may refuse to work until it is restarted`;
  }
  return undefined;
}

export const isBeyondClockTolerance = ({ kind, isTolerated }: FaultSpan): boolean =>
  movesClocks(kind) && isTolerated !== true;
