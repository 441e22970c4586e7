// Schedules hold only admin actions that the system offers, and a failed one is not confirmed.
import { expect, test } from "vitest";
import { fourStages, never, nothingSeen, setUp, timed } from "../testing/fake-executor.js";
import { drawn, limitsOf, problemsOf } from "../testing/schedule-limits.js";

const limits = {
  ...limitsOf(3, 3, 90_000),
  adminActions: [
    { name: "compact", on: "any" },
    { name: "move", on: "leader" },
  ],
} as const;
const atFollower = (name: string) =>
  [{ kind: "operation", name, target: { by: "follower", group: 0 }, ...timed }] as const;

test("a seed draws each admin action, at a node that takes it", () => {
  const faults = drawn({ ...limits, nemesis: "operation", seed: 1 });
  expect(new Set(faults.map((fault) => "name" in fault && fault.name))).toEqual(new Set(["compact", "move"]));
  expect(problemsOf(faults, limits)).toEqual([]);
});

test.each([
  ["compcat", 'there is no admin action "compcat": choose one of compact, move'],
  ["move", 'only the leader takes "move": use the target { by: "leader" }'],
])("%s at a follower is refused", (name, message) => {
  expect(problemsOf(atFollower(name), limits)).toEqual([`faults[0] (operation): ${message}`]);
});

test.each([
  ["with evidence is confirmed", () => Promise.resolve(7), fourStages],
  ["that fails is unconfirmed", () => Promise.reject(new Error("busy")), [...nothingSeen, "0 confirmed-off"]],
])("an admin action %s", async (_, perform, expected) => {
  const { cluster, nemesis, time, stages } = setUp(atFollower("compact"));
  Object.assign(cluster, { adminActions: { offered: limits.adminActions, perform } });
  await time.drive(nemesis.run(never));
  expect(stages()).toEqual(expected);
});
