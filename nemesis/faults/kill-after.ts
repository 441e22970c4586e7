// Kills a node at the moment when the leader has finished an admin action, so the node may be in its last steps.
// The writes rest meanwhile, because a later write can repair what the action has left on the disk.
import { allOrFirstError } from "../../common/index.js";
import { partOf, type NodeName } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import type { NodeControl } from "./node-control.js";
import { planProcessFault } from "./planning.js";
import { defineKind } from "./definition.js";
import { name } from "./fields.js";
import { problemsOfAdminAction } from "./admin-action.js";
import { endsWithRestart, confirmRecovered, confirmStopped } from "./processes.js";
import { killAll } from "./peers.js";

/** The writes rest if none was acknowledged for this long. */
const quietMs = 80;
const maxWaitMs = 1_000;

export const killAfter = defineKind("kill-after", {
  fields: { operation: name },
  ...endsWithRestart,
  description:
    "Asks the target's leader for an admin action of the system, and kills the target as soon as that has ended. Without a leader, it asks the target. The workload `watch` writes nothing meanwhile. Afterwards the target starts again.",
  confirmedOn: "the admin action has succeeded, and the old process has exited",
  title: ({ operation }) => `kill after ${operation}`,
  begins: ({ operation }, targets) =>
    `Killed just after the admin action ${operation}: ${targets.slice(0, 4).join(", ")}`,
  countsAs: ({ operation }) => ["kill-after", "kill", `operation ${operation}`],
  needs: ["admin-actions", "kill"],
  needsOfSystem: "`adminActions`",
  onlyByName: true,
  problems: ({ operation }, limits) => problemsOfAdminAction(operation, { by: "leader", group: 0 }, limits),
  plan({ operation }, nodes, view) {
    const own = view.groups.find(({ members }) => nodes.some((node) => members.includes(node)));
    const asked = view.leaders.get(own?.group ?? 0) ?? nodes[0];
    if (asked === undefined) return { type: "void", reason: "the target names no node", transient: false };
    return planProcessFault(nodes, view, operateAndKill(operation, asked, nodes));
  },
  draw: ({ adminActions, random, target }) => ({
    operation: random.pick(adminActions).name,
    target: target(["follower"]),
  }),
});

function untilWritesRest(control: NodeControl, nodes: readonly NodeName[]): Promise<boolean> {
  let writes = -1;
  const isUnchanged = (): boolean => {
    const before = writes;
    writes = control.clients().writesThrough(nodes);
    return writes === before;
  };
  return control.pollUntil(isUnchanged, maxWaitMs, quietMs);
}

function operateAndKill(operation: string, asked: NodeName, nodes: readonly NodeName[]): Action {
  const over = new AbortController();
  return {
    async begin(cluster, control) {
      control.clients().writesRest = true;
      try {
        await untilWritesRest(control, cluster.nodes);
        await partOf(cluster, "adminActions").perform(operation, asked, over.signal);
        await killAll(cluster, nodes);
      } finally {
        control.clients().writesRest = false;
      }
    },
    async end(_, control) {
      over.abort();
      await allOrFirstError(nodes.map((node) => control.startIfDown(node)));
    },
    startsNodes: true,
    hasSteps: true,
    callMustSucceed: true,
    confirmOn: ({ last }) => confirmStopped(nodes, last),
    confirmOff: ({ last }) => confirmRecovered(nodes, last),
  };
}
