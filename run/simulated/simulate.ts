// A run in virtual time that keeps nothing on disk, as a hunt needs thousands of them.
import { nodesOn } from "../../cluster/index.js";
import { describeSettings, WorldCluster, type WorldClusterOptions } from "../../simulation/index.js";
import { Execution, type ExecutionInput } from "../execution.js";
import type { PreparedTest } from "../test.js";

export type SimulateInput = PreparedTest &
  Pick<ExecutionInput, "live"> &
  Pick<WorldClusterOptions, "deterministic" | "invariants" | "trace">;

export type SimulatedRun = Readonly<Awaited<ReturnType<typeof simulate>>>;

/** Returns what the run has recorded, with what only its world knows. It judges nothing at the end. */
export async function simulate(input: SimulateInput) {
  const { plan, on } = input;
  const cluster = new WorldCluster({ ...input, nodes: nodesOn(on, plan.nodes), replication: plan.replication });
  const notes: string[] = [];
  const observer = { note: (text: string) => void notes.push(text), progress: () => undefined };
  const { signal } = new AbortController();
  const executed = await new Execution({ ...input, observer, signal }, cluster, null).perform();
  const { world } = cluster;
  return {
    ...executed,
    /** The events as objects, which are made on the first use. */
    get events() {
      return executed.history.eventList();
    },
    notes,
    violations: cluster.violations,
    invariantChecks: world.invariants?.checks ?? null,
    counts: world.counts,
    simulatedMs: cluster.elapsedNs / 1e6,
    settings: describeSettings(world.settings),
    /** The world's knobs, to be pinned in a plan. */
    knobs: world.settings,
    /** Each node's log, by name. */
    logs: new Map(world.names.map((name) => [name, world.log(name)])),
  };
}
