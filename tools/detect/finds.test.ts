import { expect, test } from "vitest";
import { suspectsOf, withObjectsOfGroups } from "./finds.js";

const step = (bug: string, details: string, afterMs = 1_500) => ({ bug, details, afterMs, run: "1/a", node: "n1" });
const violation = { key: null, message: "The object stream-1 answered wrongly.", timeNs: 1e9 };

test("only a wrong step that names the very object of a violation is on that object", () => {
  const steps = [step("6526", "stream-1 stream-1.4.a 17"), step("7005", "stream-12 3 5")];

  expect(suspectsOf(violation, steps, 1_000)).toEqual({ onObject: ["6526"], elsewhere: ["7005"] });
});

test("a wrong step after the violation is no suspect", () => {
  expect(suspectsOf(violation, [step("6526", "stream-1", 2_001)], 1_000)).toEqual({ onObject: [], elsewhere: [] });
});

test("a wrong step in a Raft group is on the object of that group", () => {
  const steps = [step("raft-group", "S-a stream-1"), step("raft-group", "S-b stream-2")];
  const wrongSteps = [step("5957", "S-a 7 8"), step("5689", "S-b 7 8")];

  const named = withObjectsOfGroups([...steps, ...wrongSteps]).slice(steps.length);

  expect(suspectsOf(violation, named, 1_000)).toEqual({ onObject: ["5957"], elsewhere: ["5689"] });
});
