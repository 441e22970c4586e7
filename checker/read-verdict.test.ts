// Shows that a stored verdict of version 1 is read as one of version 2, with every measure it had,
// and that later versions are refused.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { measureRun } from "./common/measure.js";
import { readVerdict, strengthOf } from "./read-verdict.js";

const file = new URL("./testing/verdict-version-1.json", import.meta.url);
const stored = JSON.parse(readFileSync(file, "utf8")) as { readonly teeth: readonly { readonly value: number }[] };

test("a verdict of version 1 keeps its measures, their subjects and their bounds", () => {
  const { version, strength, checkers, ...rest } = readVerdict(stored);
  expect(version).toBe(2);
  expect(rest).not.toHaveProperty("teeth");
  expect(checkers.map(({ checker }) => checker)).toContain("strength");
  expect(strength.map(({ value }) => value)).toEqual(stored.teeth.map(({ value }) => value));
  for (const { id, unit } of strength) expect(unit).toBe(measureRun(id, 0).unit);
  expect(strength.map(({ id, subject, bound }) => JSON.stringify([id, subject, bound]))).toMatchInlineSnapshot(`
    [
      "["completed_operations",null,{"kind":"at-least","value":5}]",
      "["info_share",null,{"kind":"at-most","value":0.5}]",
      "["concurrent_share",null,null]",
      "["most_concurrent",null,null]",
      "["confirmed_faults",null,null]",
      "["operations_per_node",null,null]",
      "["completed_operations",{"node":"n1"},null]",
      "["completed_operations",{"node":"n2"},null]",
      "["completed_operations",{"node":"n3"},null]",
      "["leader_changes",null,null]",
      "["runner_lag_ms",null,{"kind":"at-most","value":2000}]",
      "["leader_changes_open",null,{"kind":"at-least","value":9}]",
      "["sent_to_deposed",null,{"kind":"not-asked","reason":"nothing is broken"}]",
      "["in_flight",{"fault":0},null]",
      "["overlapping",{"fault":0},null]",
      "["in_flight",{"fault":1},null]",
      "["overlapping",{"fault":1},null]",
      "["offered",{"fault":1},null]",
      "["delivered",{"fault":1},null]",
      "["exposing_read_share",null,null]",
      "["corruptions_caught_share",null,null]",
      "["corruptions_judged",null,null]",
    ]
  `);
});

test("unknown measures of version 1 are dropped, and a document may have none", () => {
  const throttled = { name: "runner held back for want of processor quota", value: 7 };
  expect(strengthOf({ teeth: [{ name: "constructor", value: 1 }, throttled] })).toMatchObject([
    { id: "runner_throttled_ms", value: 7, bound: null },
  ]);
  expect(strengthOf({})).toEqual([]);
});

test("a verdict of this version is left as it is, and one of a later version is refused", () => {
  const now = readVerdict(stored);
  expect(readVerdict(now)).toBe(now);
  expect(() => readVerdict({ ...now, version: 3 })).toThrow("the verdict has version 3; known are 1 to 2");
});
