// Rewrites the faults of a simulated run so that each names its time and its nodes, for shrinking. Such a fault hits
// the same nodes at the same time when other faults are removed. A fault on "the leader" would not, and neither would
// a trigger, which injects a fault when a node sends or receives some message.
import type { NodeName } from "../../../cluster/index.js";
import type { HistoryEvent } from "../../../history/index.js";
import { builtInKinds, renamed, type ListedFault } from "../../../nemesis/index.js";
import { noRequirements, type Plan } from "../../../run/index.js";
import { injectedFaults } from "../../../campaign/index.js";
import { faultsIn, operationsIn } from "./plan-lists.js";

/**
 * Each fault ends this much earlier than recorded, because the next fault may hit the same node or link at the very
 * instant of the recorded end.
 */
const healEarlierNs = 1_000;

/** The plan with the faults that were injected in its run, and without triggers. */
export function withNamedFaults(plan: Plan, events: readonly HistoryEvent[], nodes: readonly NodeName[]): Plan {
  const faults = injectedFaults(events, builtInKinds()).map(({ fault, targets, startNs, healNs }): ListedFault => {
    const forNs = (healNs ?? plan.time_limit_ms * 1e6) - startNs - healEarlierNs;
    // `glitch` allows a fault that is shorter than a plan's usual minimum.
    const times = { at_ms: startNs / 1e6, for_ms: Math.max(1, forNs / 1e6), glitch: true };

    const { series: _series, ...spec } = fault;
    // A partition has a `shape`, such as a bridge. It becomes the list of the links that it has cut.
    if ("shape" in spec) return { kind: spec.kind, ...times, shape: "custom", mode: spec.mode, links: targets };
    if ("links" in spec) return { ...spec, ...times, links: targets };
    // Any other fault targets nodes. If it acts on a node's links, such as a delay, the history lists those links as
    // its targets. The node is then the one all of whose outgoing links are listed.
    const isHit = (node: NodeName): boolean =>
      targets.includes(node) ||
      targets.filter((link) => link.startsWith(`${node}>`)).length === Math.max(1, nodes.length - 1);
    return { ...spec, ...times, target: { by: "name", nodes: nodes.filter(isHit) } };
  });

  // The recorded load went on past its time limit while the nodes recovered. Extend the limit to its last operation.
  const endMs = operationsIn
    .of(plan)
    .reduce((max, operation) => Math.max(max, Math.ceil(operation.at_ms)), plan.time_limit_ms);
  return {
    ...plan,
    time_limit_ms: endMs,
    // A shrunk run has too few operations for any minimum of test strength.
    requirements: noRequirements,
    nemesis: { name: plan.nemesis.name, type: "overlapping", options: {}, faults },
  };
}

/**
 * The plan for a cluster of only `keptNodes`, which are renamed to the first names of `allNodes`: n2 and n4 become n1
 * and n2. Faults on other nodes are dropped. The plan must list its operations, and not draw them from its seed.
 */
export function withOnlyNodes(plan: Plan, allNodes: readonly NodeName[], keptNodes: readonly string[]): Plan {
  const faults = faultsIn.of(plan).flatMap((fault) => renamed(fault, (node) => allNodes[keptNodes.indexOf(node)]));
  // Thread `t` talks to the node at index `t % nodes`, so a thread needs a new number to stay with its node.
  const operations = operationsIn.of(plan).map((operation) => {
    const keptIndex = keptNodes.indexOf(allNodes[operation.thread % allNodes.length] ?? "");
    // The thread is the first (0), second (1), … client of its node.
    const clientOfNode = Math.floor(operation.thread / allNodes.length);
    return { ...operation, thread: keptIndex === -1 ? operation.thread : clientOfNode * keptNodes.length + keptIndex };
  });
  const resized = { ...plan, nodes: keptNodes.length, replication: keptNodes.length };
  return operationsIn.put(faultsIn.put(resized, faults), operations);
}

/**
 * Simpler faults that may have the same effect: the fault on one node fewer, or a partition that just drops messages.
 */
export function simplerFaultsFor(fault: ListedFault, nodes: readonly NodeName[]): readonly ListedFault[] {
  if ("target" in fault && fault.target.by === "name" && fault.target.nodes.length > 1)
    return fault.target.nodes.flatMap((dropped) =>
      renamed(fault, (node) => nodes.find((name) => name === node && name !== dropped)),
    );
  return "links" in fault && "mode" in fault && fault.mode !== "drop" ? [{ ...fault, mode: "drop" }] : [];
}
