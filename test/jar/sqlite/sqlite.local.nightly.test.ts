// SQLite in WAL mode keeps a commit through a power cut only with `synchronous=FULL` (https://sqlite.org/pragma.html#pragma_synchronous).
import { expect, test } from "vitest";
import { describeWithPowerCuts } from "../../../cluster/local/testing/require-power-cuts.js";
import { documentOf, lenientPlan, minos, temporaryFolder } from "../../testing/minos.js";
import { jarFile } from "../jar.js";

async function runDeep(synchronous: string) {
  const system = ["--system", jarFile("sqlite/system.mjs"), "--set", `synchronous=${synchronous}`];
  const deep = ["--nemesis", "deep", "--time-limit", "30s", "--seed", "1", ...lenientPlan()];
  return documentOf(await minos(["run", "--json", ...system, ...deep], { cwd: temporaryFolder() }));
}

describeWithPowerCuts("SQLite in WAL mode under deep", () => {
  test("is valid with synchronous=FULL, and its fsyncs are tested", async () => {
    const tested: unknown = expect.arrayContaining([expect.objectContaining({ id: "missing-fsyncs" })]);
    expect(await runDeep("FULL")).toMatchObject({ valid: true, violations: [], tested });
  });

  test("has a violation with synchronous=OFF, which names a file of the database", async () => {
    const named: unknown = expect.objectContaining({ message: expect.stringContaining("registers.db") as unknown });
    expect(await runDeep("OFF")).toMatchObject({
      valid: false,
      violations: expect.arrayContaining([named]) as unknown,
    });
  });
});
