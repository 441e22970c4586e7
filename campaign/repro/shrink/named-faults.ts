// Faults that name their times and targets. Each acts in the same way when the others are gone,
// which a trigger or a fault on the leader does not. Pure.
import type { NodeName } from "../../../cluster/index.js";
import type { HistoryEvent } from "../../../history/index.js";
import { builtInKinds, renamed, type Fault } from "../../../nemesis/index.js";
import { noRequirements, type Plan } from "../../../run/index.js";
import { injectedFaults } from "../injected-faults.js";
import { faultsIn, operationsIn } from "./plan-lists.js";

/** A fault ends this much earlier, because the next one may need its target at the same instant. */
const earlyNs = 1_000;

/** The plan with the faults that were injected in its run, and without triggers. */
export function withNamedFaults(plan: Plan, events: readonly HistoryEvent[], nodes: readonly NodeName[]): Plan {
  const faults = injectedFaults(events, builtInKinds).map(({ fault, targets, startNs, healNs }): Fault => {
    const forNs = (healNs ?? plan.time_limit_ms * 1e6) - startNs - earlyNs;
    const times = { at_ms: startNs / 1e6, for_ms: Math.max(1, forNs / 1e6), glitch: true };
    const { series: _series, ...spec } = fault;
    if ("shape" in spec) return { kind: spec.kind, ...times, shape: "custom", mode: spec.mode, links: targets };
    if ("links" in spec) return { ...spec, ...times, links: targets };
    // A fault on the links of a node takes all that leave it.
    const isHit = (node: NodeName): boolean =>
      targets.includes(node) ||
      targets.filter((link) => link.startsWith(`${node}>`)).length === Math.max(1, nodes.length - 1);
    return { ...spec, ...times, target: { by: "name", nodes: nodes.filter(isHit) } };
  });
  // A load goes on while the nodes settle. A few operations can meet no minimum.
  const endMs = operationsIn.of(plan).reduce((max, one) => Math.max(max, Math.ceil(one.at_ms)), plan.time_limit_ms);
  return {
    ...plan,
    time_limit_ms: endMs,
    requirements: noRequirements,
    nemesis: { name: plan.nemesis.name, options: {}, faults },
  };
}

/** The plan on the `kept` ones of its nodes, which take the first names. Its operations must be listed. */
export function onNodes(plan: Plan, all: readonly NodeName[], kept: readonly string[]): Plan {
  const faults = faultsIn.of(plan).flatMap((fault) => renamed(fault, (node) => all[kept.indexOf(node)]));
  // The number of a thread decides its node.
  const operations = operationsIn.of(plan).map((operation) => {
    const place = kept.indexOf(all[operation.thread % all.length] ?? "");
    const row = Math.floor(operation.thread / all.length);
    return { ...operation, thread: place === -1 ? operation.thread : row * kept.length + place };
  });
  const sized = { ...plan, nodes: kept.length, replication: kept.length };
  return operationsIn.put(faultsIn.put(sized, faults), operations);
}

/** Simpler faults that may do the same: on fewer nodes, or a cut that holds nothing back. */
export function simplerThan(fault: Fault, nodes: readonly NodeName[]): readonly Fault[] {
  if ("target" in fault && fault.target.by === "name" && fault.target.nodes.length > 1)
    return fault.target.nodes.flatMap((dropped) =>
      renamed(fault, (node) => nodes.find((one) => one === node && one !== dropped)),
    );
  return "links" in fault && "mode" in fault && fault.mode !== "drop" ? [{ ...fault, mode: "drop" }] : [];
}
