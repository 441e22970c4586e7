// Reads what each simulated node's log has decided, for the check that replicas agree.
import type { NodeDecisions } from "../../../checker/index.js";
import type { DeterministicNode, GroupLayout, SystemUnderTest } from "../../../cluster/index.js";
import type { World } from "../../../simulation/index.js";

/** The decided logs of all members; equal logs are read once. */
export function collectDecisions(
  system: SystemUnderTest,
  world: World,
  groups: readonly GroupLayout[],
): readonly NodeDecisions[] {
  // An empty log in place of a missing one would make every write look lost.
  if (system.decisions === undefined) return [];
  return groups.flatMap(({ group, members }) => {
    const known = new Map<string, NodeDecisions["decisions"]>();
    return members.flatMap((name): NodeDecisions[] => {
      const { node } = world.nodeNamed(name);
      const view = node?.status().groups.find((one) => one.group === group);
      if (node === null || view === undefined) return [];
      const { decidedIndex, logHash = "" } = view;
      // Without a hash, logs of equal length may differ.
      const state = logHash === "" ? name : `${decidedIndex} ${logHash}`;
      const decisions = known.get(state) ?? allDecisions(node);
      known.set(state, decisions);
      return [{ node: name, group, decisions }];
    });
  });
}

function allDecisions(node: DeterministicNode): NodeDecisions["decisions"] {
  const decisions = [];
  for (let page = node.decisions(0); page.length > 0; page = node.decisions(decisions.length)) decisions.push(...page);
  return decisions;
}
