// What a simulated run with a folder tells and stores about its nodes. Real nodes write their files themselves.
// `Inside` is the view into the nodes that only a simulated cluster gives.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { maskedLines, type Inside, type NodeName } from "../../../cluster/index.js";
import type { RunRecord } from "../../../run/run-record.js";
import { jsonLines, writeText, type RunDirectory } from "../../../run/stored-runs/results-folder.js";

/** Writes the log and the statuses of each node, and the trace of the whole simulation. */
export function storeSimulatedFiles(
  inside: Inside,
  nodes: readonly NodeName[],
  directory: RunDirectory,
  record: RunRecord,
): void {
  for (const node of nodes) {
    const folder = join(directory.path, "nodes", node);
    const log = inside.logOf(node).map((line) => `${line}\n`);
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, "log.txt"), maskedLines(Buffer.from(log.join(""))));
    writeFileSync(join(folder, "status.jsonl"), jsonLines(record.samples.filter((sample) => sample.node === node)));
  }
  writeText(directory.traceFile, inside.trace());
}

/** A note on the size of the simulation, and on its speed. `cpu` is the processor time that it took. */
export function describeSpeed(inside: Inside, record: RunRecord, cpu: NodeJS.CpuUsage): string {
  const { events, messages, writes } = inside.counts();
  const simulatedS = (record.samples.at(-1)?.time_ns ?? 0) / 1e9;
  const cpuMicroseconds = cpu.user + cpu.system;
  const speed = (simulatedS * 1e6) / cpuMicroseconds;

  const format = (count: number): string => Math.round(count).toLocaleString("en-US");
  return (
    `${format(simulatedS)} simulated s, ${format(speed)} simulated s per CPU second; ` +
    `${format(events)} events, ${format(messages)} messages, ${format(writes)} writes`
  );
}
