import { expect, test } from "vitest";
import { canonical } from "./canonical.js";
import { stepFormatter } from "./step-formatter.js";

test.each([
  [["append", "k1", 7], "append 7 to k1"],
  [["w", "it", 7, 2], 'write 7 to key "it" (version 2)'],
  [["r", 5, [1, 2, 3, 4, 5, 6]], "read key 5 = […, 2, …, 5, 6]"],
] as const)("the step %j reads as %s", (step, text) => {
  expect(stepFormatter(canonical).stepText(step, true, [2])).toBe(text);
});
