// Abstract protocol states, which show when a hunt stops finding new behaviour.
import type { SimulatedRun } from "../../run/index.js";

/**
 * The protocol states of a run: for each group and sample, the members' phases, how many are
 * silent, and the number of leaders.
 */
export function statesOf(run: SimulatedRun): readonly string[] {
  const states = new Set<string>();
  const { groups, samples } = run;
  const count = run.logs.size;
  for (let at = 0; at + count <= samples.length; at += count) {
    const round = samples.slice(at, at + count);
    for (const { group, members } of groups) {
      const phases: string[] = [];
      const leaders = new Set<string>();
      for (const { node, status } of round) {
        if (!members.includes(node)) continue;
        const view = status?.groups.find((one) => one.group === group);
        phases.push(view?.phase ?? "silent");
        if (typeof view?.leader === "string") leaders.add(view.leader);
      }
      states.add(`${members.length}: ${phases.toSorted().join(", ")}; ${leaders.size} leaders`);
    }
  }
  return [...states];
}
