// Shows which faults the output of `minos ci` names for a violation.
import { expect, test } from "vitest";
import type { FaultEvent, HistoryEvent } from "../../../history/index.js";
import { faultInForce } from "./violated.js";

test("reports the active fault, or else the last one before the violation", () => {
  const fault = (time: number, index: number, stage: FaultEvent["stage"], kind: string): HistoryEvent => ({
    type: "fault",
    time,
    fault: index,
    stage,
    kind,
    spec: { kind },
    targets: ["n1"],
    evidence: {},
  });
  const events = [
    fault(1, 0, "confirmed-on", "kill"),
    fault(3, 1, "confirmed-on", "cut"),
    fault(5, 0, "confirmed-off", "kill"),
    fault(9, 1, "confirmed-off", "cut"),
  ];
  expect(faultInForce(4, events)).toBe("in force kill of n1; cut of n1");
  expect(faultInForce(6, events)).toBe("in force cut of n1");
  expect(faultInForce(20, events)).toBe("none in force any more, last cut of n1");
  expect(faultInForce(0, events)).toBeNull();
});
