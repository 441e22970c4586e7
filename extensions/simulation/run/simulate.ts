// Executes a run in virtual time and keeps nothing on disk, because a search for bugs makes thousands of such runs.
import type { DeterministicSystem, Inside, NodeName } from "../../../cluster/index.js";
import { WorldCluster, type WorldClusterOptions } from "../cluster/index.js";
import type { HistoryEvent } from "../../../history/index.js";
import {
  clusterOptionsOf,
  Execution,
  type ExecutionInput,
  type PreparedTest,
  type RunRecord,
} from "../../../run/index.js";

export interface SimulateInput
  extends PreparedTest, Pick<ExecutionInput, "live">, Pick<WorldClusterOptions, "invariants" | "trace"> {
  /**
   * The code of the nodes, to be run in a world: Minos' own simulation of network, disks and clocks. Default: the code
   * that `System.deterministic` gives. A system without such code must bring a virtual backend of its own, as Maelstrom
   * programs do.
   */
  readonly deterministic?: DeterministicSystem | undefined;
}

type World = WorldCluster["world"];

/** The record of a simulated run, with what only its cluster knows. */
export interface SimulatedRun extends RunRecord {
  /** The events of the history as objects. They are made on the first use. */
  readonly events: readonly HistoryEvent[];
  /** What the run would have told its user. */
  readonly notes: readonly string[];
  /** The invariants that the nodes of a world have violated. */
  readonly violations: WorldCluster["violations"];
  /** How often the invariants were checked, or null if they were not. */
  readonly invariantChecks: NonNullable<World["invariants"]>["checks"] | null;
  /** How many events, messages and writes were simulated. */
  readonly counts: ReturnType<Inside["counts"]>;
  readonly simulatedMs: number;
  /** The settings of the world, such as its latencies. Null if the backend is no world. */
  readonly worldSettings: World["settings"] | null;
  /** The lines of each node's log. */
  readonly logs: ReadonlyMap<NodeName, readonly string[]>;
}

/** Executes the test, and returns its record. `verdictOf` judges that. */
export async function simulate(input: SimulateInput): Promise<SimulatedRun> {
  const { system, on } = input;
  const deterministic = input.deterministic ?? (await system.deterministic?.());
  const options = clusterOptionsOf(input);
  const withoutFiles = { runId: "", directory: "", isTraced: false };
  const worldCluster = deterministic === undefined ? null : new WorldCluster({ ...input, ...options, deterministic });
  const cluster = worldCluster ?? (await on.create({ ...options, ...withoutFiles }));
  const inside = cluster.runtime?.inside;
  if (inside === undefined)
    throw new Error(`a simulated run needs a virtual clock, but the backend ${on.name} has none`);

  const notes: string[] = [];
  const observer = { note: (text: string) => void notes.push(text), progress: () => undefined };
  const { signal } = new AbortController();
  const record = await new Execution({ ...input, observer, signal }, cluster, null).perform();

  return {
    ...record,
    get events() {
      return record.history.eventList();
    },
    notes,
    violations: worldCluster?.violations ?? [],
    invariantChecks: worldCluster?.world.invariants?.checks ?? null,
    counts: inside.counts(),
    simulatedMs: record.endedNs / 1e6,
    worldSettings: worldCluster?.world.settings ?? null,
    logs: new Map(cluster.nodes.map((name) => [name, inside.logOf(name)])),
  };
}
