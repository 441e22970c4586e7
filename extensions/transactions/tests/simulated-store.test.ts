// Transactions from the plan to the verdict, on the simulated store.
import { expect, test } from "vitest";
import { prepareRun } from "../../../plan/prepare.js";
import { testOf } from "../../../plan/prepare.js";
import { prepare } from "../../../run/prepare/prepare.js";
import type { OptionValues } from "../../../run/index.js";
import { scheduleKind, tryPlan } from "../../simulation/regressions/schedule-regression.js";
import "../../../system/extension.js";

const planOf = async (flags: OptionValues) =>
  (await prepareRun({ flags: { on: "simulation", ...flags }, file: null }, { toxiproxy: null, baseImage: null })).plan;

test("the level is the flag's, else the system's, else strict-serializable", async () => {
  const levelOf = async (flags: OptionValues) => {
    const asked = await testOf({ flags: { on: "simulation", workload: "rw-register", ...flags }, file: null });
    return (
      await prepare({ ...asked, system: { ...asked.system, defaults: { consistency: "causal", replication: 3 } } })
    ).plan.consistency;
  };
  expect([await levelOf({ consistency: "read-atomic" }), await levelOf({})]).toEqual(["read-atomic", "causal"]);
  expect(await planOf({ workload: "rw-register" })).toMatchObject({
    consistency: "strict-serializable",
    requirements: { contended_transactions: 30 },
  });
});

test("a workload without transactions has no level, and refuses one", async () => {
  expect(await planOf({})).not.toHaveProperty("consistency");
  await expect(planOf({ consistency: "serializable" })).rejects.toThrow("has no transactions");
});

test("a mutant of isolation brings its workload", async () => {
  expect(await planOf({ mutant: "M51" })).toMatchObject({
    workload: { name: "list-append" },
    nodes: 6,
    replication: 3,
  });
});

test.each([
  ["M51", /G-single\. Client \d+ saw client \d+'s append .* but not the same transaction's append/],
  ["M52", /G-single\. Client \d+ saw client \d+'s append .* but not the same transaction's append/],
  ["M53", /lost update\. Client \d+ and client \d+ both read .* and then wrote to it/],
])("the regression of %s explains the bug", async (id, summary) => {
  const name = id.toLowerCase();
  const regression = scheduleKind.read({ name, folder: `system/store/regressions/${name}` });
  const { verdict } = (await tryPlan(regression.replay.plan, id)).judged;
  expect(verdict.summary).toMatch(summary);
  expect(verdict.violations[0]?.counterexample?.verified).toBe(true);
});
