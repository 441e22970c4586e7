// A group without a leader before the first fault is a violation, not a failure of the simulation.
// These tests use a store whose nodes never report a leader.
import { expect, test } from "vitest";
import type { DeterministicSystem } from "../../../cluster/index.js";
import { huntPlan } from "../hunt/hunt-plan.js";
import { storedTest } from "../../../plan/prepare.js";
import { simulateAndJudge } from "./simulate-and-judge.js";
import { simulate } from "./simulate.js";
import { systemNamed } from "../../../plan/systems.js";
import { deterministicOf } from "../systems.js";
import "../../../system/extension.js";

async function leaderless() {
  const system = await systemNamed("store");
  const deterministic = await deterministicOf(system);
  const silent: DeterministicSystem = {
    ...deterministic,
    createNode: (...given) => {
      const node = deterministic.createNode(...given);
      const status = node.status.bind(node);
      node.status = () => {
        const reported = status();
        return { ...reported, groups: reported.groups.map((group) => ({ ...group, leader: null })) };
      };
      return node;
    },
  };
  const plan = huntPlan(1, { system, deterministic: silent, timeLimitMs: 1_000, ratePerS: 20 });
  return { system, silent, plan };
}

test("a group without a leader before the first fault is a violation: unavailable", async () => {
  const { system, silent, plan } = await leaderless();
  const { verdict, run } = await simulateAndJudge(plan, system, silent);
  expect(run.violations.map(({ invariant }) => invariant)).toEqual(["a connected group serves"]);
  expect(run.violations[0]?.message).toContain("had no leader that its members agree on 15000 ms after boot");
  expect(verdict.valid).toBe(false);
  expect(verdict.violations.map((violation) => violation.class)).toContain("unavailable");
  expect(run.events.filter(({ type }) => type === "fault")).toEqual([]);
});

test("without invariants the run fails with an error", async () => {
  const { system, silent, plan } = await leaderless();
  await expect(simulate({ ...storedTest(plan, system), deterministic: silent, invariants: false })).rejects.toThrow(
    "had no leader",
  );
});
