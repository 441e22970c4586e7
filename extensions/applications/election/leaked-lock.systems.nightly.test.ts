// A restart of the candidates would free a lock that one of them has leaked, so Minos must judge the election first.
import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { entryNamed } from "../../../system/source.js";
import { describeInstalled } from "../../../system/testing/installed.js";
import { projectOf } from "../../../test/verdicts/project.js";

await describeInstalled(await entryNamed("postgresql"), "an election on an advisory lock", () => {
  test.each([
    [
      "no leader after a candidate has stepped down and kept the lock",
      "keeps-lock",
      { class: "no leader", trial: { trial: 2 } },
    ],
    ["two leaders if a leader never checks its session", "no-check", { class: "two leaders" }],
  ])("has %s", async (_, mistake, violation) => {
    const project = projectOf("election");
    execFileSync("python3", ["-m", "pip", "install", "--quiet", "--target", project.folder, "pg8000==1.31.8"]);
    const options = `--system postgresql --seed 1 --set MISTAKE=${mistake} --plan close-then-stall.yaml`.split(" ");

    const { out } = await project.minos(["run", "--client", "python3 candidate.py", ...options]);

    expect(project.verdict().violations[0], out).toMatchObject(violation);
  });
});
