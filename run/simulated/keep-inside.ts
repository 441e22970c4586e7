// Stores what simulated nodes leave behind. Real nodes write their files themselves.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Inside, NodeName } from "../../cluster/index.js";
import type { Executed } from "../execution.js";
import { jsonLines, writeText, type RunDirectory } from "../stored-runs/results-folder.js";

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
