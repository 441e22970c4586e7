// The sequential models of this extension are valid only if some answer could have contradicted them.
import { expect, test } from "vitest";
import { checkLinearizability } from "../../../checker/linearizability/linearizability.js";
import { describeObservations, inTurn, judged, type OperationRow } from "../../../checker/testing/observation-suite.js";

describeObservations([
  ["set", "set", ["add", 1], ["get", null, []], ["get", null, [1]]],
  ["set with contains", "set", ["add", 1], ["contains", 1, false], ["contains", 1, true]],
  ["counter", "counter", ["add", 1], ["get", null, 0], ["get", null, 1]],
  ["queue", "queue", ["enqueue", 1, 1], ["dequeue"], ["dequeue", null, 1]],
  ["unordered-queue", "unordered-queue", ["enqueue", 1], ["dequeue"], ["dequeue", null, 1]],
]);

test.each<readonly [string, string, OperationRow]>([
  ["an add that answers the total", "counter", ["add", 2, 2]],
  ["an add that answers whether it changed the set", "set", ["add", 2, true]],
  ["an acquire", "mutex", ["acquire"]],
])("%s is an observation", (_, model, step) => {
  expect(judged(model, step).valid).toBe(true);
});

test("a read of an initial value is an observation, unless that value is empty", () => {
  const validOf = (model: string, write: string) =>
    checkLinearizability(
      inTurn([
        ["get", null, 0],
        [write, 3],
      ]),
      model,
      { initial: 0 },
    ).valid;
  expect([validOf("register", "put"), validOf("counter", "add")]).toEqual([true, "unknown"]);
});
