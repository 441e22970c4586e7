// What a simulated run with a folder tells and stores about its nodes. Real nodes write their files themselves.
// `Inside` is the view into the nodes that only a simulated cluster gives.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { maskedLines, type EndedSimulation, type Inside } from "../../../cluster/index.js";
import { jsonLines, writeText } from "../../../run/index.js";

/** Writes the log and the statuses of each node, and the trace. Returns the note of `Inside.store`. */
export function storeSimulation(inside: Inside, trace: string, run: EndedSimulation): string {
  const { nodes, directory, samples } = run;
  for (const node of nodes) {
    const folder = join(directory.path, "nodes", node);
    const log = inside.logOf(node).map((line) => `${line}\n`);
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, "log.txt"), maskedLines(Buffer.from(log.join(""))));
    writeFileSync(join(folder, "status.jsonl"), jsonLines(samples.filter((sample) => sample.node === node)));
  }
  writeText(directory.traceFile, trace);

  return describeSpeed(inside, run);
}

/** A note on the size of the simulation, and on its speed. */
function describeSpeed(inside: Inside, { samples, cpu }: EndedSimulation): string {
  const { events, messages, writes } = inside.counts();
  const simulatedS = (samples.at(-1)?.time_ns ?? 0) / 1e9;
  const cpuMicroseconds = cpu.user + cpu.system;
  const speed = (simulatedS * 1e6) / cpuMicroseconds;

  const format = (count: number): string => Math.round(count).toLocaleString("en-US");
  return (
    `${format(simulatedS)} simulated s, ${format(speed)} simulated s per CPU second; ` +
    `${format(events)} events, ${format(messages)} messages, ${format(writes)} writes`
  );
}
