// Tests what `minos check-system` prints, and in which order.
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { unknownReason, type Verdict, type Violation } from "../../checker/index.js";
import { summaryOf } from "../../reports/index.js";
import { createColors } from "../colors.js";
import type { Finding } from "./findings.js";
import { printResult } from "./result-text.js";
import { unwrapped } from "../../test/testing/unwrapped.js";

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

const commands = { again: "minos check-system --nodes 5", hunt: "minos hunt --nodes 5" };
const clean: Partial<Verdict> = { valid: true, violations: [] };

function printed(findings: readonly Finding[], changes: Partial<Verdict> = {}, lowRatePerS?: number) {
  const lines: string[] = [];
  const terminal = { out: (line: string) => void lines.push(line), colors: createColors(false), document() {} };
  const directory = { path: "run", reportFile: resolve("run/report.html") };
  const storyParts = { outcome: ["n1 returned 7."], circumstances: ["Minos cut n1 off."], advice: [], remarks: [] };
  const result = { verdict: { ...verdict, ...changes }, faults: [], rerun: commands.again };
  const run = { ...result, summary: summaryOf(result), storyParts, directory };

  const exitCode = printResult(run, { findings, subject: "the setup", lowRatePerS, commands }, terminal);
  return { exitCode, lines };
}

test("a good setup is told first, and the output ends with a relative path and the hunt", () => {
  const { exitCode, lines } = printed([{ kind: "unused", message: "a hint", advice: "a step" }], clean);

  expect(exitCode).toBe(0);
  expect(lines).toEqual([
    "✓ ready      Minos found nothing wrong with the setup. This short run says",
    "             little about bugs of the system, which a hunt looks for.",
    "unused       a hint",
    "             → a step",
    "report       run/report.html",
    "next         minos hunt --nodes 5",
  ]);
});

test("a wrong setup is told first, fits 80 columns, and leads to another check", () => {
  const long = "the client has answered in a way that takes many words to describe, and then some more words";
  const { exitCode, lines } = printed([{ kind: "wrong", message: long, advice: long }], clean);

  expect(exitCode).toBe(2);
  expect(lines[0]).toMatch(/^✗ not ready {2}1 thing is wrong\./);
  expect(lines.filter((line) => line.length > 80)).toEqual([]);
  expect(lines.at(-1)).toBe("next         minos check-system --nodes 5");
});

test("a slow application is told which field of minos.yaml to set", () => {
  expect(unwrapped(printed([], clean, 7).lines.join("\n"))).toContain("Set rate_per_s to 7 in minos.yaml.");
});

test("a wrong answer comes first, with its story, a node that has not recovered, and the option for a weaker model", () => {
  const { exitCode, lines } = printed([{ kind: "unused", message: "a hint", advice: "a step" }], {
    unknown: [unknownReason("not-settled", "n1 had not recovered")],
  });

  expect(exitCode).toBe(1);
  expect(lines).toEqual([
    '✗ VIOLATION  [linearizable] stale read (key "x")',
    "             n1 returned 7.",
    "faults       Minos cut n1 off.",
    "also         n1 had not recovered",
    "setup        Minos found no mistake in the setup.",
    "unused       a hint",
    "             → a step",
    "advice       If the system promises less than Minos has required, say so, for",
    "             example with --consistency (docs/own-system.md). Otherwise the",
    "             report shows a likely bug, and a hunt looks for its cause.",
    "report       run/report.html",
    "next         minos hunt --nodes 5",
  ]);
});

test("a violation that a wrong setup may have caused still comes first, and the result is unknown", () => {
  const { exitCode, lines } = printed([{ kind: "wrong", message: "a mistake", advice: "a step" }]);

  expect([exitCode, lines[0]]).toEqual([2, '✗ VIOLATION  [linearizable] stale read (key "x")']);
});
