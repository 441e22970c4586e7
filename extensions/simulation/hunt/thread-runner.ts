// What a worker thread does with a simulated plan: it runs and judges it in memory, and keeps only a few figures.
import type { PlanRunner, RunResult } from "../../../campaign/index.js";
import { SystemFailed } from "../../../cluster/index.js";
import { inRealTime, sourceOf } from "../../../plan/index.js";
import { knownBugsOf, sizesOf, withKnownBugs, type SystemWithParts } from "../../../run/index.js";
import { historyHash, simulateAndJudge, type JudgedSimulation } from "../run/simulate-and-judge.js";
import type { SimulatedRun } from "../run/simulate.js";
import { notSimulated } from "../causes.js";

export async function runnerOf(system: SystemWithParts): Promise<PlanRunner> {
  // The system's nodes in the form that the simulator can run.
  const deterministic = await system.deterministic?.();
  return async ({ plan, isHashed = false, knownBugs }) => {
    const judged = await simulateAndJudge(plan, system, deterministic);
    // An unknown verdict is normally just reported. But this cause means that the user's program does something that
    // cannot be simulated, so other seeds would end in the same way. It becomes an error, which ends a hunt.
    const reason = judged.verdict.unknown.find(({ cause }) => cause === notSimulated.name);
    if (reason !== undefined && judged.verdict.valid !== false)
      throw new SystemFailed(reason.message, inRealTime(plan));

    const bugs = judged.verdict.valid === true ? [] : knownBugsOf({ system, plan }, knownBugs);
    const verdict = withKnownBugs(judged.verdict, bugs, judged.run.history);
    return { ...figuresOf({ ...judged, verdict }), ...(isHashed ? detailsOf(judged) : {}) };
  };
}

/** The hash of the history, and the time of the first successful operation. */
function detailsOf({ run: { events } }: JudgedSimulation): Partial<RunResult> {
  const first = events.find((event) => event.type === "ok");
  return { history_sha256: historyHash(events), ...(first?.type === "ok" ? { first_ok_ms: first.time / 1e6 } : {}) };
}

/** The verdict of a simulated run, its size, the states that it reached, and the invariants that it broke. */
function figuresOf({ plan, run: simulated, verdict }: JudgedSimulation): RunResult {
  return {
    verdict,
    sizes: sizesOf(verdict, simulated),
    states: sourceOf(plan).hasStatus === false ? [] : statesOf(simulated),
    invariants: [...new Set(simulated.violations.map(({ invariant }) => invariant))],
  };
}

/**
 * The distinct protocol states that a run has reached. A state describes one group at one moment: the phases of its
 * members ("silent" for one that gave no status), and how many different leaders they name. A hunt counts these
 * states, to show when it stops finding new behaviour.
 */
function statesOf(run: SimulatedRun): readonly string[] {
  const states = new Set<string>();
  const { groups, samples } = run;
  const nodeCount = run.logs.size;
  // The samples come in rounds, with one sample for each node.
  for (let start = 0; start + nodeCount <= samples.length; start += nodeCount) {
    const round = samples.slice(start, start + nodeCount);
    for (const { group, members } of groups) {
      const phases: string[] = [];
      const leaders = new Set<string>();
      for (const { node, status } of round) {
        if (!members.includes(node)) continue;
        const view = status?.groups.find((candidate) => candidate.group === group);
        phases.push(view?.phase ?? "silent");
        if (typeof view?.leader === "string") leaders.add(view.leader);
      }
      states.add(`${members.length}: ${phases.toSorted().join(", ")}; ${leaders.size} leaders`);
    }
  }
  return [...states];
}
