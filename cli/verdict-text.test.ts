// Tests how the terminal shows test strength.
import { expect, test } from "vitest";
import { measureRun, type Measure, type Verdict } from "../checker/index.js";
import { createColors } from "./colors.js";
import type { Terminal } from "./terminal.js";
import { printStrength } from "./verdict-text.js";

function printed(strength: readonly Measure[]): readonly string[] {
  const lines: string[] = [];
  const silent = (): void => undefined;
  const terminal: Terminal = {
    json: false,
    colors: createColors(false),
    live: false,
    out: (text) => lines.push(text),
    results: () => undefined,
    document: silent,
    line: silent,
    err: silent,
    status: silent,
  };
  const counts = { operations: 3, ok: 2, fail: 1, info: 0 };
  const about = { version: 3, valid: true, summary: "", violations: [], unknown: [], warnings: [] } as const;
  const verdict: Verdict = { ...about, checkers: [], strength, limitations: [], counts };
  printStrength(verdict, terminal);
  return lines;
}

test("only measures with a bound are shown, and each reason for a waived requirement appears once", () => {
  const waived = (reason: string) => ({ kind: "not-asked", reason }) as const;
  expect(
    printed([
      measureRun("completed_operations", 12, { kind: "at-least", value: 10 }),
      measureRun("runner_lag_ms", 3, { kind: "at-most", value: 2000 }),
      measureRun("leader_changes", 1),
      measureRun("leader_changes_open", 0, waived("only followers are disturbed")),
      measureRun("sent_to_deposed", 0.1234, waived("only followers are disturbed")),
      measureRun("exposing_read_share", 0.5, waived("nothing is broken"), {
        judged: 2,
        of: 3,
        undecided: 0,
        seed: 1,
      }),
    ]),
  ).toEqual([
    "  3 operations: 2 ok, 1 fail, 0 info",
    "  completed operations: 12 operations (minimum 10)",
    "  runner lag: 3 ms (limit 2000)",
    "  share of reads that could detect a stale value: 0.5 (a read counts if Minos would have found a violation had the read returned the previous value: 2 of 3 judged, drawn with seed 1)",
    "  not required, only followers are disturbed: leader changes with operations in flight 0, operations sent to a deposed leader 0.123",
    "  not required, nothing is broken: share of reads that could detect a stale value 0.5",
  ]);
});
