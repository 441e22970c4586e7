// What the benchmark of hunts counts as a sequence.
import { expect, test } from "vitest";
import type { FaultEvent } from "../../history/index.js";
import { countSequences } from "./sequences.js";

/** Reads events such as "1 confirmed-on". Fault 9 is in the background. */
function eventOf(text: string): FaultEvent {
  const [fault, stage] = text.split(" ");
  return { fault: Number(fault), stage, spec: { background: fault === "9" } } as unknown as FaultEvent;
}

test.each([
  ["two faults in a row", 2, "1 confirmed-on,1 confirmed-off,2 confirmed-on,2 confirmed-off"],
  ["two overlapping faults", 1, "1 confirmed-on,2 confirmed-on,1 confirmed-off,2 confirmed-off"],
  ["faults that were not confirmed", 0, "1 requested,1 unconfirmed,2 void"],
  ["faults in the background", 0, "9 confirmed-on,9 confirmed-off"],
])("%s count as %i", (_, count, events) => {
  expect(countSequences(events.split(",").map(eventOf))).toBe(count);
});
