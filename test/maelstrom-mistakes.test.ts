// Judges a recorded history of each mistaken node. Several mistakes need a race, so the real runs that
// find them are in maelstrom.e2e.nightly.test.ts.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { workloadNamed } from "../plan/resolve-plan.js";
import { judge, recordedMistakes } from "../checker/index.js";
import type { HistoryEvent } from "../history/index.js";
import { mistakes } from "./testing/maelstrom-mistakes.js";

test.each(mistakes)("%s: the verdict on a recorded history names the node's mistake", (workload, words) => {
  const lines = readFileSync(`test/histories/maelstrom-mistakes/${workload}.jsonl`, "utf8").trimEnd().split("\n");
  const [, ...events] = lines.map((line): unknown => JSON.parse(line));
  const verdict = judge({
    mode: "history",
    events: events as HistoryEvent[],
    checker: workloadNamed(workload, "", "stdio").checker,
    others: [recordedMistakes],
    initial: null,
    nodes: ["n0", "n1"],
  });
  expect(verdict).toMatchObject({ valid: false, summary: expect.stringMatching(words) });
});
