import { expect, test } from "vitest";
import type { Verdict } from "../../checker/index.js";
import type { FaultStage, HistoryEvent } from "../../history/index.js";
import { effectiveFaults, withDocumentation } from "./documented.js";

const documented = { message: "Writes are synced later.", source: "https://example.org/durability" };
const weaknesses = [{ classes: ["lost write"], afterFaults: ["power-cut"], withinMs: 20, ...documented }];
const stages: readonly FaultStage[] = ["requested", "confirmed-on", "heal-requested", "confirmed-off"];

/** Judges a violation at 50 ms. */
function judged({ name = "lost write", kind = "power-cut", faultMs = 40, flush = false, reached = 4 }): Verdict {
  const verdict = { valid: false, violations: [{ class: name, timeNs: 50e6 }] } as unknown as Verdict;
  const fault = { fault: 0, kind, spec: { kind, flush }, targets: ["n1"], evidence: {}, time: faultMs * 1e6 };
  const events = stages.slice(0, reached).map((stage): HistoryEvent => ({ type: "fault", stage, ...fault }));
  return withDocumentation(verdict, weaknesses, effectiveFaults(events));
}

test("a documented violation gets its source, and stays a violation", () => {
  expect(judged({})).toMatchObject({ valid: false, violations: [{ documented }] });
});

test.each([
  ["of another class", { name: "crash" }],
  ["after another fault", { kind: "pause" }],
  ["before the fault", { faultMs: 90 }],
  ["long after the fault", { faultMs: 10 }],
  ["after an unconfirmed fault", { reached: 1 }],
  ["in a control run", { flush: true }],
])("the documentation does not cover a violation %s", (_, different) => {
  expect(judged(different).violations[0]).not.toHaveProperty("documented");
});
