import { expect, test } from "vitest";
import { members } from "./members.js";
import { limitsOf, systemWith, unable } from "../../testing/schedule-limits.js";

const limits = limitsOf(3, 3);

test("even the shortest run replaces the leader, leaves one member, and injects a fault during a change", () => {
  expect(
    members.draw(1, { ...limits, timeLimitMs: 100 }).faults.filter(({ droppable }) => droppable !== true),
  ).toMatchObject([
    { kind: "member-replace", target: { by: "leader" } },
    { kind: "member-shrink" },
    { amid: expect.any(String) },
  ]);
});

test("a system gets nothing that it cannot take", () => {
  const drawn = members.draw(1, {
    ...limits,
    capabilities: unable("lone-member"),
    system: systemWith({ needsSurvivor: true }),
  }).faults;
  expect(JSON.stringify(drawn)).not.toMatch(/member-shrink|"by":"name"/);
  expect(() => members.draw(1, { ...limits, capabilities: unable("change-members") })).toThrow(
    "cannot change the members",
  );
});

test("a time limit that the faults cannot fill is refused", () => {
  expect(() => members.draw(1, { ...limits, timeLimitMs: 3_600_000 })).toThrow("at most 50 minutes");
});
