// Judges a recorded history of each mistaken node. Several mistakes need a race, so the runs that
// find them are in virtual/virtual.test.ts.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { judge } from "../../checker/index.js";
import type { HistoryEvent } from "../../history/index.js";
import { recordedMistakes } from "./checkers/checkers.js";
import { programWorkloads } from "./workloads/registry.js";
import { mistakes } from "./testing/mistakes.js";

test.each(mistakes)("%s: the verdict on a recorded history names the node's mistake", (workload, message) => {
  const lines = readFileSync(`test/histories/maelstrom-mistakes/${workload}.jsonl`, "utf8").trimEnd().split("\n");
  const [, ...events] = lines.map((line): unknown => JSON.parse(line));
  const checker = programWorkloads.get(workload)?.checker;
  if (checker === undefined) throw new Error(`programs have no workload ${workload}`);
  const verdict = judge({
    mode: "history",
    events: events as HistoryEvent[],
    checker,
    others: [recordedMistakes],
    initial: null,
    nodes: ["n0", "n1"],
  });
  expect(verdict).toMatchObject({ valid: false, summary: expect.stringMatching(message) });
});
