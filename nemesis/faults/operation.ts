// Asks the system for one of its own operations, such as a compaction. Its description confirms it.
import { allOrFirstError, needsLeader, partOf, type NodeName } from "../../cluster/index.js";
import type { JsonValue } from "../../history/index.js";
import type { Action } from "./actions.js";
import type { ScheduleLimits } from "../check-schedule.js";
import { planOnNodes } from "./planning.js";
import { watchNodes } from "./watcher.js";
import { defineKind } from "./definition.js";
import { name, type Target } from "./fields.js";

export const operationFaults = [
  defineKind(
    "operation",
    { name },
    {
      description:
        "Asks the target once for an operation of the system, such as `compact` or `move-leader` ([all operations](deep.md#operations)).",
      confirmedOn: "the system's description returns its evidence; after a transfer, the new leader names itself",
      confirmedOff: "at once, because there is nothing to undo",
      title: (fault) => fault.name,
      begins: (fault, targets) => `The operation ${fault.name} on ${targets.join(", ")}`,
      countsAs: (fault) => ["operation", `operation ${fault.name}`],
      layer: "processes",
      needs: ["operations"],
      needsOfSystem: "`operations`",
      onlyByName: true,
      problems: (fault, limits) => problemsOfOperation(fault.name, fault.target, limits),
      plan: planOnNodes((nodes, fault) => operate(fault.name, nodes)),
      draw({ operations, random, target }) {
        const drawn = random.pick(operations);
        return { name: drawn.name, target: needsLeader[drawn.on] ? target(["leader"]) : target() };
      },
    },
  ),
] as const;

/** Why the target cannot be asked for this operation. */
export function problemsOfOperation(
  operation: string,
  { by }: Target,
  { operations = [] }: ScheduleLimits,
): readonly string[] {
  const asked = operations.find((one) => one.name === operation);
  if (asked === undefined && operations.length > 0)
    return [`there is no operation "${operation}": choose one of ${operations.map((one) => one.name).join(", ")}`];
  const mayLead = by === "leader" || by === "name";
  return asked !== undefined && needsLeader[asked.on] && !mayLead
    ? [`only the leader takes "${operation}": aim at it by "leader"`]
    : [];
}

function operate(operation: string, nodes: readonly NodeName[]): Action {
  const done = new Map<NodeName, JsonValue>();
  const over = new AbortController();
  return {
    begin: (cluster, control) =>
      allOrFirstError(
        nodes.map(async (node) => {
          control.points.enter(node, `operation ${operation}`);
          done.set(node, await partOf(cluster, "operations").perform(operation, node, over.signal));
        }),
      ),
    end: async () => over.abort(),
    hasSteps: true,
    watchOn: () => ({
      probes: () => ({}),
      see: () => ({ confirmed: done.size === nodes.length, evidence: Object.fromEntries(done), isFinal: true }),
    }),
    watchOff: () => watchNodes(nodes, {}, () => ({ confirmed: true, evidence: "nothing to undo" })),
  };
}
