// Stores the nodes' decided logs.
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { NodeDecisions } from "../checker/index.js";
import { jsonLines, writeText, type RunDirectory } from "./stored-runs/store.js";

/** Writes `nodes/<n>/decisions.jsonl`, one line per decision. */
export function writeDecisions(directory: RunDirectory, collected: readonly NodeDecisions[]): void {
  for (const { node, decisions } of collected) {
    mkdirSync(join(directory.path, "nodes", node), { recursive: true });
    writeText(join(directory.path, "nodes", node, "decisions.jsonl"), jsonLines(decisions));
  }
}
