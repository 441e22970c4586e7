// An outbox in a container, with one habit or one mistake for each plan (test/verdicts/programs/effects/app.py).
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { beforeAll, expect, test } from "vitest";
import { describeWithCompose } from "../../../docker/compose/testing/tiny-project.js";
import { documentOf } from "../../../test/testing/minos.js";
import { projectOf } from "../../../test/verdicts/project.js";

async function runPlan(name: string) {
  const project = projectOf("effects");
  const ended = await project.minos(["run", "--plan", `${name}.yaml`, "--allow-code", "--json"]);
  return { ...project.verdict(), story: (documentOf(ended)["story"] as readonly string[]).join(" ") };
}

await describeWithCompose("late effects", () => {
  beforeAll(async () => {
    await promisify(execFile)("bash", ["examples/compose/build-images.sh"]);
  });

  test("jobs that only a restart would free are lost", async () => {
    const { violations, summary } = await runPlan("stuck-until-restart");

    expect(violations[0], summary).toMatchObject({ class: "lost effect", trial: { trial: 1 } });
  });

  test("an application that tries again after a minute is only overdue", async () => {
    const { valid, unknown, story } = await runPlan("retries-later");

    expect(valid, story).toBe("unknown");
    expect(unknown[0]?.cause).toBe("overdue");
    expect(story).toMatch(/\d+ of \d+ effects are overdue/);
  });

  test("a row for each try is blamed on the refused call, and not on a later pause", async () => {
    const { violations, story } = await runPlan("books-each-try");

    expect(violations[0], story).toMatchObject({ class: "duplicate effect", window: { trials: [{ trial: 1 }] } });
    expect(story).toContain("which Minos refused");
    expect(story).not.toContain("paused");
  });

  test("dropped jobs are counted, and not blamed on a later crash", async () => {
    const { story } = await runPlan("gives-up");

    expect(story).toMatch(/\d\d+ of \d+ effects were lost/);
    expect(story).not.toContain("Possible cause");
  });
});
