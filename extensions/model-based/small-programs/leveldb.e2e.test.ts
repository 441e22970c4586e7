// The planted bugs of a store on LevelDB, through the built command.
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { describeWithPowerCuts } from "../../../cluster/local/testing/require-power-cuts.js";
import { isNightly } from "../../../test/testing/cases.js";
import { documentOf, minos, temporaryFolder } from "../../../test/testing/minos.js";

const system = pathToFileURL(join(import.meta.dirname, "../testing/leveldb/system.mjs"));
const storedRegression = join(import.meta.dirname, "../../../test/stored-formats/files/regressions/program");

function project() {
  const folder = temporaryFolder();
  writeFileSync(join(folder, "system.mjs"), `export { default } from ${JSON.stringify(system.href)};\n`);
  /** `bugs` are those that the store has during this command. */
  const run = (bugs: string, ...args: readonly string[]) => minos(args, { cwd: folder, environment: { BUGS: bugs } });
  return { folder, run };
}

describeWithPowerCuts("a lost sync", () => {
  test("turns the program that an earlier build has stored red, which is green without the bug", async () => {
    const { folder, run } = project();
    cpSync(storedRegression, join(folder, "regressions/lost-sync"), { recursive: true });

    const withBug = await run("lost-sync", "ci");
    const fixed = await run("", "ci");

    expect([withBug.code, fixed.code], withBug.out + fixed.out).toEqual([1, 0]);
  });
});

if (isNightly) {
  test("a batch that is not atomic becomes a regression that is red with its bug, and green without it", async () => {
    const bug = "split-batch";
    const { run } = project();

    const failed = await run(
      bug,
      "run",
      "--system",
      "./system.mjs",
      "--nemesis",
      "none",
      "--time-limit",
      "60s",
      "--seed",
      "1",
    );
    const added = await run(bug, "ci", "add", "results/latest", "--allow-code", "--json");
    const withBug = await run(bug, "ci");
    const fixed = await run("", "ci");

    expect(documentOf(added)).toMatchObject({
      regression: { kind: "program", site: expect.stringContaining("scan during batch") },
    });
    expect([failed.code, withBug.code, fixed.code]).toEqual([1, 1, 0]);
  });
}
