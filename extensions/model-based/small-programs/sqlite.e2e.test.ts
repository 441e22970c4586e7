// From a wrong answer to its regression, through the built command, on a store that keeps its logs in SQLite.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { isNightly } from "../../../test/testing/cases.js";
import { documentOf, lenientRequirements } from "../../../test/testing/minos.js";
import { programsByBug, sqliteProject, system } from "../testing/sqlite/project.js";

/** A run ends at its first wrong answer, which comes long before the last of these restarts. */
const restart = {
  family: "restarts",
  required: true,
  sequences: [{ steps: [{ kind: "kill", for_ms: 1, target: { by: "all" } }] }],
};
const plan = { faults: [{ composition: "loop", times: 200, faults: [restart] }], requirements: lenientRequirements };

async function projectWithFailedRun(bug: string) {
  const project = sqliteProject();
  writeFileSync(join(project.folder, "restarts.json"), JSON.stringify(plan));

  const { code } = await project.run(bug, "run", ...system, "--plan", "restarts.json", "--seed", "1");
  expect(code).toBe(1);
  return project;
}

test("a wrong answer becomes a regression that is red with its bug, and green without it", async () => {
  const bug = "stale-newest";
  const { run } = await projectWithFailedRun(bug);

  const added = await run(bug, "ci", "add", "results/latest", "--allow-code", "--json");
  const withBug = await run(bug, "ci");
  const fixed = await run("", "ci");

  expect(documentOf(added)).toMatchObject({
    regression: { kind: "program", site: expect.stringContaining(programsByBug[bug]) },
  });
  expect([withBug.code, fixed.code]).toEqual([1, 0]);
});

if (isNightly) {
  test("the restart stands between the calls in the terminal and in the bug report, and the regression can be added after the fix", async () => {
    const bug = "undone-trim";
    const { run, folder } = await projectWithFailedRun(bug);

    const shrunk = await run(bug, "shrink", "results/latest", "--allow-code");
    const issue = await run(bug, "report", "results/latest", "--issue");
    expect(issue.code, issue.err).toBe(0);
    const bugReport = readFileSync(join(folder, "results/latest/report.md"), "utf8");
    const added = await run("", "ci", "add", "results/latest", "--allow-code");
    const withBug = await run(bug, "ci");
    const withOtherBug = await run("reused-number", "ci");

    expect(shrunk.out).toMatch(
      /step 4 +A client calls trim 2\.\nstep 5 +Minos kills .+\nstep 6 +A client calls list, /,
    );
    expect(bugReport).toMatch(/\n4\. .+trim 2\.\n5\. Minos kills .+\n6\. .+list, /);
    expect([added.code, withBug.code, withOtherBug.code]).toEqual([0, 1, 0]);
  });
}
