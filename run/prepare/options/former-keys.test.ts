import { expect, test } from "vitest";
import { checkedPlan, prepareRun } from "../../../plan/index.js";
import { temporaryFolder } from "../../../test/testing/minos.js";
import { readStoredPlan } from "../../stored-runs/run-files.js";
import { runDirectoryAt, writeJson } from "../../stored-runs/results-folder.js";

test("a stored plan with former keys opens with the current ones", async () => {
  const { plan } = await prepareRun({ flags: { on: "simulation", nemesis: "none" }, file: null });
  const stored = {
    ...plan,
    strike: "db",
    spare: "ui",
    requirements: { ...plan.requirements, max_runner_lag_share: 0.2 },
  };
  const directory = runDirectoryAt(temporaryFolder());
  writeJson(directory.planFile, stored);
  for (const read of [readStoredPlan(directory), checkedPlan(stored, "plan.json")])
    expect(read).toEqual({ ...plan, targets: "db", exclude: "ui" });
});
