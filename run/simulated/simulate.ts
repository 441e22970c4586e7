// A run in virtual time that keeps nothing on disk, as a hunt needs thousands of them.
import { join } from "node:path";
import { mkdirSync, writeFileSync } from "node:fs";
import { nodesOn, type DeterministicSystem, type Inside, type NodeName } from "../../cluster/index.js";
import { WorldCluster, type WorldClusterOptions } from "../../cluster/simulation/index.js";
import { Execution, type Executed, type ExecutionInput } from "../execute/execution.js";
import type { PreparedTest } from "../prepare/test.js";
import { jsonLines, writeText, type RunDirectory } from "../stored-runs/results-folder.js";

export interface SimulateInput
  extends PreparedTest, Pick<ExecutionInput, "live">, Pick<WorldClusterOptions, "invariants" | "trace"> {
  /** The nodes of a world. Default: those of the system. A system without them brings its own backend. */
  readonly deterministic?: DeterministicSystem | undefined;
}

export type SimulatedRun = Readonly<Awaited<ReturnType<typeof simulate>>>;

/** Returns what the run has recorded, with what only its cluster knows. It judges nothing at the end. */
export async function simulate(input: SimulateInput) {
  const { plan, system, on, deterministic = await system.deterministic?.() } = input;
  const size = { nodes: nodesOn(on, plan.nodes), replication: plan.replication };
  const withoutFiles = { runId: "", directory: "", isTraced: false };
  const ofWorld = deterministic === undefined ? null : new WorldCluster({ ...input, ...size, deterministic });
  const cluster = ofWorld ?? (await on.create({ system, plan, ...size, ...withoutFiles }));
  const inside = cluster.runtime?.inside;
  if (inside === undefined) throw new Error(`the backend ${on.name} has no virtual clock`);
  const notes: string[] = [];
  const observer = { note: (text: string) => void notes.push(text), progress: () => undefined };
  const { signal } = new AbortController();
  const executed = await new Execution({ ...input, observer, signal }, cluster, null).perform();
  return {
    ...executed,
    /** The events as objects, which are made on the first use. */
    get events() {
      return executed.history.eventList();
    },
    notes,
    violations: ofWorld?.violations ?? [],
    invariantChecks: ofWorld?.world.invariants?.checks ?? null,
    counts: inside.counts(),
    simulatedMs: executed.endedNs / 1e6,
    /** The settings of its world, if it has one, to be pinned in a plan. */
    worldSettings: ofWorld?.world.settings ?? null,
    /** Each node's log, by name. */
    logs: new Map(cluster.nodes.map((name) => [name, inside.logOf(name)])),
  };
}

// Stores what simulated nodes leave behind. Real nodes write their files themselves.

/** Writes the logs, the statuses and the trace. */
export function keepInside(inside: Inside, nodes: readonly NodeName[], directory: RunDirectory, run: Executed): void {
  for (const node of nodes) {
    const folder = join(directory.path, "nodes", node);
    const log = inside.logOf(node).map((line) => `${line}\n`);
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, "log.txt"), log.join(""));
    writeFileSync(join(folder, "status.jsonl"), jsonLines(run.samples.filter((sample) => sample.node === node)));
  }
  writeText(directory.traceFile, inside.trace());
}

/** A note on the size of the simulation, and on its speed. `cpu` is the processor time that it took. */
export function speedOf(inside: Inside, run: Executed, cpu: NodeJS.CpuUsage): string {
  const { events, messages, writes } = inside.counts();
  const seconds = (run.samples.at(-1)?.time_ns ?? 0) / 1e9;
  const text = (count: number): string => Math.round(count).toLocaleString("en-US");
  return (
    `${text(seconds)} simulated s, ${text((seconds * 1e6) / (cpu.user + cpu.system))} simulated s per CPU second; ` +
    `${text(events)} events, ${text(messages)} messages, ${text(writes)} writes`
  );
}
