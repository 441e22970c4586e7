// Tests what `minos check-system` says after a violation in its smoke test.
import { expect, test } from "vitest";
import { unknownReason, type Verdict, type Violation } from "../../checker/index.js";
import { linesOnViolation } from "./violation-text.js";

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

test("a wrong answer comes with its story, a node that has not recovered, and the option for a weaker model", () => {
  const unknown = [unknownReason("not-settled", "n1 had not recovered")];

  expect(linesOnViolation({ verdict: { ...verdict, unknown }, story: ["Minos cut n1 off."], notes: [] })).toEqual([
    "story        Minos cut n1 off.",
    "also         n1 had not recovered",
    "advice       If the system promises less than Minos has required, say so, for",
    "             example with --consistency (docs/own-system.md). Otherwise the",
    "             report shows a likely bug, and minos hunt looks for others.",
  ]);
});
