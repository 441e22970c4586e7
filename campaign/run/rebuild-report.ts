// Rebuilds the report of a stored run from its directory.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { readVerdict } from "../../checker/index.js";
import { nodeNames, type StatusSample } from "../../cluster/index.js";
import { writeReport, type ReportInput } from "../../reports/index.js";
import type { Environment } from "./environment.js";
import { readStoredHistory, reportInputOf } from "./judge-run.js";
import type { Plan } from "../plan.js";
import { rerunLine } from "../prepare.js";
import { readJsonLines, type RunDirectory } from "../stored-runs/store.js";

/** Writes the report and returns its input, for other pictures of the run. */
export function rebuildReport(directory: RunDirectory): ReportInput & { readonly plan: Plan } {
  const plan = readJson(directory.planFile) as Plan;
  const verdict = readVerdict(readJson(directory.verdictFile));
  const environment = readJson(directory.environmentFile) as Partial<Environment>;
  const samples = readStatuses(directory, plan.nodes);
  const document = readStoredHistory(directory);
  const rerun = rerunLine(plan, environment.knobs ?? {}, directory.planFile);
  const input = reportInputOf({ directory, plan, environment, judged: { verdict, document }, samples, rerun });
  writeReport(directory.reportFile, input);
  return { ...input, plan };
}

/** Reads the stored status samples of all nodes. */
export function readStatuses(directory: RunDirectory, nodes: number): readonly StatusSample[] {
  return nodeNames(nodes).flatMap(
    (node) => readJsonLines(join(directory.path, "nodes", node, "status.jsonl")) as readonly StatusSample[],
  );
}

function readJson(path: string): unknown {
  return JSON.parse(readFileSync(path, "utf8"));
}
