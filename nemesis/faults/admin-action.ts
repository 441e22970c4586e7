// Asks the system for one of its admin actions, such as a compaction. Its description confirms it.
import { allOrFirstError } from "../../common/index.js";
import { needsLeader, partOf, type NodeName } from "../../cluster/index.js";
import type { JsonValue } from "../../history/index.js";
import type { Action } from "./actions.js";
import type { ScheduleLimits } from "../check-schedule.js";
import { planOnNodes } from "./planning.js";
import { confirmGathered, confirmNodes, noted, seenAtNode } from "./confirmation.js";
import { defineKind } from "./definition.js";
import { name, type Target } from "./fields.js";

export const adminAction = defineKind("operation", {
  fields: { name },
  description:
    "Asks the target once for an admin action of the system, such as `compact` or `move-leader` ([all admin actions](deep.md#admin-actions)).",
  confirmedOn: "the system's description returns its evidence; after a transfer, the new leader names itself",
  confirmedOff: "at once, because there is nothing to undo",
  title: (fault) => fault.name,
  begins: (fault, targets) => `The admin action ${fault.name} on ${targets.join(", ")}`,
  countsAs: (fault) => ["operation", `operation ${fault.name}`],
  needs: ["admin-actions"],
  needsOfSystem: "`adminActions`",
  onlyByName: true,
  problems: (fault, limits) => problemsOfAdminAction(fault.name, fault.target, limits),
  plan: planOnNodes((nodes, fault) => operate(fault.name, nodes)),
  draw({ adminActions, members, random, target }) {
    const drawn = random.pick(adminActions);
    const takers = needsLeader[drawn.on] ? [] : members.filter((node) => drawn.nodes?.includes(node));
    if (takers.length > 0) return { name: drawn.name, target: { by: "name", nodes: [random.pick(takers)] } };
    return { name: drawn.name, target: needsLeader[drawn.on] ? target(["leader"]) : target() };
  },
});

/** Why the target cannot be asked for this admin action. */
export function problemsOfAdminAction(action: string, { by }: Target, limits: ScheduleLimits): readonly string[] {
  const { adminActions = [] } = limits;
  const asked = adminActions.find((one) => one.name === action);
  if (asked === undefined && adminActions.length > 0)
    return [`there is no admin action "${action}": choose one of ${adminActions.map((one) => one.name).join(", ")}`];
  const mayLead = by === "leader" || by === "name";
  return asked !== undefined && needsLeader[asked.on] && !mayLead
    ? [`only the leader takes "${action}": aim at it by "leader"`]
    : [];
}

function operate(action: string, nodes: readonly NodeName[]): Action {
  const done = new Map<NodeName, JsonValue>();
  const over = new AbortController();
  return {
    begin: (cluster, control) =>
      allOrFirstError(
        nodes.map(async (node) => {
          control.points.enter(node, `operation ${action}`);
          done.set(node, await partOf(cluster, "adminActions").perform(action, node, over.signal));
        }),
      ),
    end: async () => over.abort(),
    hasSteps: true,
    isRequest: true,
    confirmOn: () =>
      confirmGathered(() => ({
        confirmed: done.size === nodes.length,
        evidence: { extra: Object.fromEntries(done) },
        isFinal: true,
      })),
    confirmOff: () => confirmNodes(nodes, {}, () => seenAtNode(true, noted("nothing to undo"))),
  };
}
