// The fault `kill-after` kills a node at the moment when its leader has finished an admin action, such as a compaction.
//
//   writes of the load   ------|           paused            |------
//   leader                        |-- admin action --|
//   target                                            x killed        | starts again
//
// A follower may then be in the last steps of the same action, so the fault finds actions that leave a node's disk
// inconsistent for a moment. The writes of the load are paused, because a later write could repair that
// inconsistency before the kill. The fault is confirmed when the action has succeeded and the process has exited.
import { allOrFirstError } from "../../common/index.js";
import { partOf, type NodeName } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import type { LoadChange } from "./client-control.js";
import type { NodeControl } from "./node-control.js";
import { planProcessFault } from "./planning.js";
import { defineKind, listTargets, subjects } from "./definition.js";
import { name } from "./fields.js";
import { problemsOfAdminAction } from "./admin-action.js";
import { endsWithRestart, confirmRecovered, confirmStopped } from "./processes.js";
import { killAll } from "./peers.js";
import { alternatives } from "./phrase.js";

/** The writes count as paused if none is open at two polls in a row, which are this far apart. */
const quietMs = 20;
/** The longest wait for the writes to pause. Writes that were sent before the pause may be answered late. */
const maxWaitMs = 1_500;

export const killAfter = defineKind("kill-after", {
  fields: { operation: name },
  ...endsWithRestart,
  description:
    "Kills the target just after an admin action, such as a compaction. Minos asks the leader of the target's group for the action, or the target itself if there is no leader. The clients write nothing in the meantime. When the fault ends, the node starts again.",
  confirmedOn: "the admin action has succeeded, and the old process has exited",
  title: ({ operation }) => `kill after ${operation}`,
  begins: ({ operation }, targets) => `Killed just after the admin action ${operation}: ${listTargets(targets)}`,
  countsAs: ({ operation }) => ["kill-after", "kill", `operation ${operation}`],
  nodesAskedForAction: () => 1,
  needs: ["admin-actions", "kill"],
  needsOfSystem: "[admin actions](faults.md#admin-actions), listed in `adminActions`",
  onlyByName: true,
  problems: ({ operation }, limits) => problemsOfAdminAction(operation, { by: "leader", group: 0 }, limits),
  phrase: (faults, { nodes }) =>
    `killed ${nodes} just after the admin action ${alternatives(faults.map((fault) => fault.operation))}`,
  strikesLater: true,
  subject: subjects.maintenance,
  endsWithoutLoad: () => true,
  plan({ operation }, nodes, view) {
    const group = view.groups.find(({ members }) => nodes.some((node) => members.includes(node)));
    const performer = view.leaders.get(group?.group ?? 0) ?? nodes[0];
    if (performer === undefined) return { type: "void", reason: "the target names no node", transient: false };
    return planProcessFault(nodes, view, performAndKill(operation, performer, nodes));
  },
  draw: ({ adminActions, random, target }) => ({
    operation: random.pick(adminActions).name,
    target: target(["follower"]),
  }),
});

/** One poll does not suffice, because a workload may send a few last writes when it learns of the pause. */
function waitUntilWritesStop(control: NodeControl, { counts }: LoadChange): Promise<boolean> {
  let quietPolls = 0;
  const hasStopped = (): boolean => {
    quietPolls = counts.open === 0 ? quietPolls + 1 : 0;
    return quietPolls === 2;
  };
  return control.pollUntil(hasStopped, maxWaitMs, quietMs);
}

/** The action that asks `performer` for the admin action `operation`, and kills the nodes as soon as it has ended. */
function performAndKill(operation: string, performer: NodeName, nodes: readonly NodeName[]): Action {
  const faultEnded = new AbortController();
  return {
    async begin(cluster, control) {
      const pause = control.clients().load.pause("writes");
      try {
        await waitUntilWritesStop(control, pause);
        await partOf(cluster, "adminActions").perform(operation, performer, faultEnded.signal);
        await killAll(cluster, nodes);
      } finally {
        pause.end();
      }
    },
    async end(_, control) {
      faultEnded.abort();
      await allOrFirstError(nodes.map((node) => control.startIfDown(node)));
    },
    startsNodes: true,
    hasSteps: true,
    callMustSucceed: true,
    confirmOn: ({ last }) => confirmStopped(nodes, last),
    confirmOff: ({ last }) => confirmRecovered(nodes, last),
  };
}
