// What `minos ci add` prints while it measures how often a find fails.
import { expect, test } from "vitest";
import type { Attempt, NextRun } from "../campaign/index.js";
import { showMeasuring } from "./repeat-text.js";
import type { Terminal } from "./terminal.js";

const step = { stage: "measuring", candidate: { injected: [], workloads: ["effects"] } } as unknown as NextRun;
const attempt = { ...step, end: "clean", trials: [], summary: "", tookMs: 9_000 } as unknown as Attempt;

test("measuring says at its first run how long it may take, and does not print a line for each run", async () => {
  const lines: string[] = [];
  const terminal = { live: false, err: (line: string) => void lines.push(line), status() {} } as unknown as Terminal;

  await showMeasuring(terminal, async ({ onStart, onAttempt }) => {
    for (const number of [1, 2, 3]) {
      onStart?.(step, 600_000);
      onAttempt?.(attempt, number);
    }
  });

  expect(lines).toEqual(["measuring    how often the failure comes, for up to 10 min; --budget shortens this"]);
});
