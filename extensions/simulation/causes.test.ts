// Provokes the simulation's cause of an unknown verdict.
import { expect, test } from "vitest";
import { unknownReason } from "../../checker/index.js";
import { judged, saying } from "../../checker/testing/changed-runs.js";
import { notSimulated } from "./causes.js";

test("not-simulated comes first, with advice that names it", () => {
  const checker = saying({ valid: "unknown", unknown: [unknownReason(notSimulated.name, "n0 needs net")] });
  const { valid, unknown, summary } = judged({ interrupted: "n0 needs net", checker });

  expect([valid, unknown[0]?.cause]).toEqual(["unknown", "not-simulated"]);
  expect(summary).toMatch(/needs net/);
  expect(unknown[0]?.advice).toMatch(/in real time/);
});
