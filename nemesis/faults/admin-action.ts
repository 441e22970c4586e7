// The fault `operation` asks the system for one of its admin actions, such as a compaction or a transfer of leadership.
//
// Operators do these things to a system under load, but they hardly ever happen by themselves in a short test. So this
// fault reaches bugs in code that rewrites a node's files or hands over its role while clients go on.
//
// The `System` object that describes a system lists its actions in `adminActions`, with the code that performs each.
// The fault is confirmed when that code has returned its evidence for every target. There is nothing to heal.
import { allOrFirstError } from "../../common/index.js";
import { needsLeader, partOf, type NodeName } from "../../cluster/index.js";
import type { JsonValue } from "../../history/index.js";
import type { Action } from "./actions.js";
import type { ScheduleLimits } from "../check-schedule.js";
import { planOnNodes } from "./planning.js";
import { confirmGathered, confirmNodes, noted, seenAtNode } from "./confirmation.js";
import { defineKind, subjects } from "./definition.js";
import { name, type Target } from "./fields.js";
import { alternatives } from "./phrase.js";

export const adminAction = defineKind("operation", {
  fields: { name },
  description:
    "Asks the target once for an admin action of the system, such as `compact` or `move-leader` ([all admin actions](faults.md#admin-actions)).",
  confirmedOn:
    "the admin action has returned its evidence. After a transfer of leadership, the new leader must also name itself",
  confirmedOff: "Minos has seen it begin, because there is nothing to undo",
  title: (fault) => fault.name,
  begins: (fault, targets) => `The admin action ${fault.name} on ${targets.join(", ")}`,
  countsAs: (fault) => ["operation", `operation ${fault.name}`],
  nodesAskedForAction: (targets) => targets.length,
  needs: ["admin-actions"],
  needsOfSystem: "[admin actions](faults.md#admin-actions), listed in `adminActions`",
  onlyByName: true,
  problems: (fault, limits) => problemsOfAdminAction(fault.name, fault.target, limits),
  phrase: (faults, { nodes }) =>
    `asked ${nodes} for the admin action ${alternatives(faults.map((fault) => fault.name))}`,
  subject: subjects.maintenance,
  worksWithoutLoad: true,
  plan: planOnNodes((nodes, fault) => performAdminAction(fault.name, nodes)),
  draw({ adminActions, members, random, target }) {
    const action = random.pick(adminActions);
    if (needsLeader[action.on]) return { name: action.name, target: target(["leader"]) };

    // An action may list the nodes that accept it.
    const accepting = members.filter((node) => action.nodes?.includes(node));
    if (accepting.length === 0) return { name: action.name, target: target() };
    return { name: action.name, target: { by: "name", nodes: [random.pick(accepting)] } };
  },
});

/** The reasons why the target cannot be asked for this admin action. Empty if it can. */
export function problemsOfAdminAction(actionName: string, { by }: Target, limits: ScheduleLimits): readonly string[] {
  const { adminActions = [] } = limits;
  // If the system has no admin action at all, `checkSchedule` already reports the missing capability.
  if (adminActions.length === 0) return [];

  const action = adminActions.find((offered) => offered.name === actionName);
  if (action === undefined) {
    const choices = adminActions.map((offered) => offered.name).join(", ");
    return [`there is no admin action "${actionName}": choose one of ${choices}`];
  }

  // A target that names its nodes is accepted, because nobody knows yet whether one of them will lead.
  const mayBeLeader = by === "leader" || by === "name";
  if (needsLeader[action.on] && !mayBeLeader)
    return [`only the leader takes "${actionName}": use the target { by: "leader" }`];
  return [];
}

function performAdminAction(actionName: string, nodes: readonly NodeName[]): Action {
  /** The evidence from each node that has completed the action. */
  const results = new Map<NodeName, JsonValue>();
  const faultEnded = new AbortController();

  return {
    begin: (cluster, control) =>
      allOrFirstError(
        nodes.map(async (node) => {
          // The crash points (`crash-point.ts`) that the node reaches from now on are noted as those of this admin
          // action, so that a later fault can crash the node in the middle of it.
          control.points.enter(node, `operation ${actionName}`);
          results.set(node, await partOf(cluster, "adminActions").perform(actionName, node, faultEnded.signal));
        }),
      ),
    end: async () => faultEnded.abort(),
    hasSteps: true,
    isRequest: true,
    confirmOn: () =>
      confirmGathered(() => ({
        confirmed: results.size === nodes.length,
        evidence: { extra: Object.fromEntries(results) },
        isFinal: true,
      })),
    confirmOff: () => confirmNodes(nodes, {}, () => seenAtNode(true, noted("nothing to undo"))),
  };
}
