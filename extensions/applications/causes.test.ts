// Each cause of this extension leads the reasons of a verdict, and brings its own advice.
import { expect, test } from "vitest";
import { unknownReason } from "../../checker/index.js";
import { judged, saying } from "../../checker/testing/changed-runs.js";
import { firstIdCause, noHandoverCause, slowLeaderCause } from "./causes.js";

test.each([
  ["first-id", firstIdCause, "no id went all the way", /does not finish its work/],
  ["slow-leader", slowLeaderCause, "both led at once", /from memory/],
  ["no-handover", noHandoverCause, "the lead never passed", /candidates/],
])("%s comes first, with advice that names it", (name, cause, message, advice) => {
  const checker = saying({ valid: "unknown", unknown: [unknownReason(cause.name, message)] });

  const { valid, unknown, summary } = judged({ checker });

  expect([valid, unknown[0]?.cause]).toEqual(["unknown", name]);
  expect(summary).toContain(message);
  expect(unknown[0]?.advice).toMatch(advice);
});
