// Tests what `minos check-system` says after a violation in its smoke test.
import { createColors } from "picocolors";
import { expect, test } from "vitest";
import { unknownReason, type Verdict, type Violation } from "../../checker/index.js";
import type { Finding } from "./findings.js";
import { printResult } from "./result-text.js";

const staleRead: Violation = {
  class: "stale read",
  checker: "linearizable",
  message: "get returned 7.",
  key: "x",
  operations: [4],
  timeNs: 0,
  fingerprint: "",
};

const verdict: Verdict = {
  version: 3,
  valid: false,
  summary: "Violation: stale read.",
  consistency: "linearizable",
  violations: [staleRead],
  unknown: [],
  warnings: [],
  checkers: [],
  strength: [],
  limitations: [],
  counts: { operations: 5, ok: 5, fail: 0, info: 0 },
};

function printed(findings: readonly Finding[], unknown: Verdict["unknown"] = []) {
  const lines: string[] = [];
  const terminal = { out: (line: string) => void lines.push(line), colors: createColors(false), document() {} };
  const directory = { path: "run", reportFile: "run/report.html" };
  const run = { verdict: { ...verdict, unknown }, story: ["Minos cut n1 off."], notes: [], directory };

  const exitCode = printResult(run, { findings, subject: "the setup" }, terminal);
  return { exitCode, lines };
}

test("a wrong answer comes first, with its story, a node that has not recovered, and the option for a weaker model", () => {
  const { exitCode, lines } = printed(
    [{ kind: "unused", message: "a hint", advice: "a step" }],
    [unknownReason("not-settled", "n1 had not recovered")],
  );

  expect(exitCode).toBe(1);
  expect(lines).toEqual([
    '✗ VIOLATION  [linearizable] stale read (key "x")',
    "story        Minos cut n1 off.",
    "also         n1 had not recovered",
    "",
    "unused   a hint",
    "         → a step",
    "\nthe system has shown a violation, and nothing is certainly wrong with the setup",
    "advice       If the system promises less than Minos has required, say so, for",
    "             example with --consistency (docs/own-system.md). Otherwise the",
    "             report shows a likely bug, and minos hunt looks for others.",
    "report       run/report.html",
  ]);
});

test("a violation that a wrong setup may have caused still comes first, and the result is unknown", () => {
  const { exitCode, lines } = printed([{ kind: "wrong", message: "a mistake", advice: "a step" }]);

  expect([exitCode, lines[0]]).toEqual([2, '✗ VIOLATION  [linearizable] stale read (key "x")']);
});
