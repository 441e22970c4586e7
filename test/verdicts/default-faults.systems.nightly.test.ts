// Tests that an election gets the faults of its candidates, even on a system whose own default is to have no faults.
import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { entryNamed } from "../../plan/index.js";
import { describeInstalled } from "../../system/testing/installed.js";
import { projectOf } from "./project.js";

await describeInstalled(await entryNamed("postgresql"), "an election on PostgreSQL", () => {
  test("has two leaders under the default faults if a leader never checks its session", async () => {
    const project = projectOf("election");
    execFileSync("python3", ["-m", "pip", "install", "--quiet", "--target", project.folder, "pg8000==1.31.2"]);
    const options = "--system postgresql --rate 30 --seed 1 --set MISTAKE=no-check".split(" ");

    const { out } = await project.minos(["run", "--client", "python3 candidate.py", ...options]);

    expect(project.verdict().violations[0]?.class, out).toBe("two leaders");
  });
});
