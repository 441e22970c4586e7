// A run in virtual time, stored like any other, with a trace of its nodes.
import { appendFileSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { ClusterError } from "../../cluster/index.js";
import { FileSink } from "../../history/index.js";
import { Trace } from "../../simulation/index.js";
import { jsonLines, writeJson, writeText, type RunDirectory } from "../stored-runs/store.js";
import { writeDecisions } from "../decisions-file.js";
import { describeEnvironment } from "../environment.js";
import { judgeRun } from "../judge-run.js";
import { noProgress } from "../progress.js";
import type { BegunRun, RunInput, RunResult } from "../run.js";
import { simulate, type SimulatedRun } from "./simulate.js";

const count = new Intl.NumberFormat("en-US", { maximumFractionDigits: 0 });

export async function simulatedRun(input: RunInput, { directory }: BegunRun): Promise<RunResult> {
  const { plan, system, observer, provenance } = input;
  const deterministic = await system.deterministic?.();
  if (deterministic === undefined)
    throw new ClusterError(`${system.name} cannot be simulated`, "its description has no `deterministic` nodes");
  observer.progress(noProgress(plan, "load"));
  const began = performance.now();
  const cpuBegan = process.cpuUsage();
  const trace = new Trace(deterministic);
  const sink = new FileSink(directory.historyFile);
  const recorded = await simulate({ ...input, deterministic, sink, trace });
  const cpu = process.cpuUsage(cpuBegan);
  const cpuMs = (cpu.user + cpu.system) / 1000;
  const { counts, simulatedMs, bootMs, settings } = recorded;
  const details = { simulation: `seed ${plan.seed}`, settings };
  const environment = describeEnvironment(input, { bootMs, details }, provenance);
  writeJson(directory.environmentFile, environment);
  keepNodes(directory, recorded);
  writeText(directory.traceFile, trace.text());
  observer.note(settings);
  for (const note of recorded.notes) observer.note(note);
  observer.note(
    `${count.format(simulatedMs / 1000)} simulated s in ${((performance.now() - began) / 1000).toFixed(2)} s: ` +
      `${count.format(simulatedMs / cpuMs)} simulated s per processor second; ` +
      `${count.format(counts.events)} events, ${count.format(counts.messages)} messages, ${count.format(counts.writes)} writes`,
  );
  const judged = judgeRun(input, directory, { recorded, environment });
  return { directory, ...judged, bootMs, teardownMs: 0, leftBehind: [] };
}

function keepNodes(directory: RunDirectory, { logs, samples, decisions }: SimulatedRun): void {
  for (const [node, lines] of logs) {
    const folder = join(directory.path, "nodes", node);
    mkdirSync(folder, { recursive: true });
    appendFileSync(join(folder, "log.txt"), lines.map((line) => `${line}\n`).join(""));
    appendFileSync(join(folder, "status.jsonl"), jsonLines(samples.filter((sample) => sample.node === node)));
  }
  writeDecisions(directory, decisions);
}
