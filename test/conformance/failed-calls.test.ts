// A call with the outcome `fail` certainly did not happen. So a failed copy of any call, at any place of a history,
// neither excuses a violation nor makes one.
import { expect, test } from "vitest";
import { withFailedCall } from "./failed-calls.js";
import { checked } from "./formats.js";
import { samples } from "./samples.js";

/** A failed question may excuse a violation of an election, so extensions/applications/election/ has a test of its own. */
const samplesOfOthers = Object.entries(samples).filter(([model]) => model !== "election");

test.each(samplesOfOthers)("a failed call changes no verdict of the model %s", (model, { valid, faulty }) => {
  for (const steps of [valid, faulty]) {
    const { verdict } = checked("edn", model, steps);
    for (const changed of withFailedCall(steps))
      expect(checked("edn", model, changed).verdict, JSON.stringify(changed)).toBe(verdict);
  }
});
