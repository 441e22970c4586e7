// Tests that power cuts catch a missing fsync on real processes, and do not accuse the store.
// `jar/cuts.docker.nightly.test.ts` has power cuts of containers.
import { appendFileSync, copyFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { loopFiles } from "../cluster/testing/power-cut-cases.js";
import { until } from "../cluster/testing/until.js";
import { describeWithPowerCuts } from "../cluster/local/testing/require-power-cuts.js";
import {
  documentOf,
  isolateCleaning,
  minos,
  lenientRequirements,
  startMinos,
  temporaryFolder,
} from "./testing/minos.js";

const run = ["run", "--plan", "plan.yaml", "--seed", "1"];

function folderWithPlan(): { readonly cwd: string } {
  const cwd = temporaryFolder();
  copyFileSync("examples/power-cut.yaml", join(cwd, "plan.yaml"));
  appendFileSync(join(cwd, "plan.yaml"), `requirements: ${JSON.stringify(lenientRequirements)}\n`);
  return { cwd };
}

describeWithPowerCuts("power cuts on local", () => {
  test("the example catches M21, which answers before its fsync", async () => {
    const ended = await minos([...run, "--on", "local", "--mutant", "M21"], folderWithPlan());
    expect(ended.code, ended.out + ended.err).toBe(1);
    expect(ended.out).toMatch(/lost write|stale read|replica divergence/);
  });

  test("the store is valid under the same plan", async () => {
    const ended = await minos([...run, "--on", "local", "--json"], folderWithPlan());
    expect(documentOf(ended), ended.err).toMatchObject({ valid: true, violations: [], unknown: [] });
  });

  test("after SIGKILL of Minos, `minos clean` leaves no disk", async () => {
    isolateCleaning();
    const { cwd } = folderWithPlan();
    const started = startMinos(run, { cwd });
    await started.errMatches(/nodes up/);
    expect(loopFiles(cwd)).toHaveLength(3);
    started.child.kill("SIGKILL");
    await started.ended;
    await minos(["clean"], { cwd });
    await until("the loop devices are free", () => loopFiles(cwd).length === 0);
  });
});
