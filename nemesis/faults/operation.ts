// Asks the system for one of its own operations, such as a compaction. Its description confirms it.
import { allOrFirstError, needsLeader, partOf, type NodeName } from "../../cluster/index.js";
import type { JsonValue } from "../../history/index.js";
import type { Action } from "../actions.js";
import { strikeNodes } from "../planning.js";
import { watchNodes } from "../watcher.js";
import { defineKind } from "./definition.js";
import { name } from "./fields.js";

export const operationFaults = [
  defineKind(
    "operation",
    { name },
    {
      description:
        "Asks the target once for an operation of the system, such as `compact` or `move-leader` ([all operations](operations.md)).",
      confirmedOn: "the system's description returns its evidence; after a transfer, the new leader names itself",
      confirmedOff: "at once, because there is nothing to undo",
      title: (fault) => fault.name,
      begins: (fault, targets) => `The operation ${fault.name} on ${targets.join(", ")}`,
      layer: "processes",
      needs: ["operations"],
      needsOfSystem: "`operations`",
      onlyByName: true,
      problems(fault, { operations = [] }) {
        const asked = operations.find((one) => one.name === fault.name);
        if (asked === undefined && operations.length > 0)
          return [
            `there is no operation "${fault.name}": choose one of ${operations.map((one) => one.name).join(", ")}`,
          ];
        const mayLead = fault.target.by === "leader" || fault.target.by === "name";
        return asked !== undefined && needsLeader[asked.on] && !mayLead
          ? [`only the leader takes "${fault.name}": aim at it by "leader"`]
          : [];
      },
      plan: strikeNodes((nodes, fault) => operate(fault.name, nodes)),
      draw({ operations, random, target }) {
        const drawn = random.pick(operations);
        return { name: drawn.name, target: needsLeader[drawn.on] ? target(["leader"]) : target() };
      },
    },
  ),
] as const;

function operate(operation: string, nodes: readonly NodeName[]): Action {
  const done = new Map<NodeName, JsonValue>();
  const over = new AbortController();
  return {
    begin: (cluster) =>
      allOrFirstError(
        nodes.map(async (node) =>
          done.set(node, await partOf(cluster, "operations").perform(operation, node, over.signal)),
        ),
      ),
    end: async () => over.abort(),
    hasSteps: true,
    watchOn: () => ({
      looks: () => ({}),
      see: () => ({ confirmed: done.size === nodes.length, evidence: Object.fromEntries(done), isFinal: true }),
    }),
    watchOff: () => watchNodes(nodes, {}, () => ({ confirmed: true, evidence: "nothing to undo" })),
  };
}
