import { expect, test } from "vitest";
import type { ScheduleLimits } from "../check-schedule.js";
import { drawn, limitsOf, systemWith } from "../testing/schedule-limits.js";

function trialsOf(limits: ScheduleLimits) {
  const faults = drawn({ ...limits, seed: 1, nemesis: "slow-followers" });
  const foreground = faults.filter(({ background }) => background !== true);
  return [...Map.groupBy(foreground, ({ trial }) => trial).values()];
}

test("the leader goes while the disk of a follower is slow, and then all nodes restart", () => {
  for (const faults of trialsOf(limitsOf(3, 3, 60_000))) {
    const [slowDisk] = faults;
    const outage = faults.find(({ until }) => until === "new-leader");

    expect(slowDisk).toMatchObject({ kind: "slow-call", start_ms: 0, target: { nodes: ["role-2-of-0"] } });
    expect(outage?.start_ms).toBeLessThan(slowDisk?.for_ms ?? 0);
    expect(faults.at(-1)).toMatchObject({ kind: "kill", target: { nodes: ["n1", "n2", "n3"] } });
  }
});

test("a system that needs survivors gets no such trial", () => {
  const limits = { ...limitsOf(3, 3, 60_000), system: systemWith({ needsSurvivor: true }) };

  expect(() => trialsOf(limits)).toThrow("does not support the family slow-followers");
});
