// Applications whose work stops without a sound: a last job, a sweep and a schedule.
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { beforeAll, expect, test } from "vitest";
import { describeWithCompose } from "../../../docker/compose/testing/tiny-project.js";
import { documentOf } from "../../../test/testing/minos.js";
import { projectOf } from "../../../test/verdicts/project.js";

const ofCompose = ["--compose", "compose.yaml", "--client", "python3 client.py"];

async function runPlan(name: string, environment: Record<string, string> = {}) {
  const project = projectOf(name);
  const ended = await project.minos(["run", "--plan", "plan.yaml", ...ofCompose, "--json"], environment);
  const story = (documentOf(ended)["story"] ?? []) as readonly string[];
  return { ...project.verdict(), code: ended.code, story: story.join(" ") };
}

await describeWithCompose("stopped work", () => {
  beforeAll(async () => {
    await promisify(execFile)("bash", ["examples/compose/build-images.sh"]);
  });

  test("a job whose lease only the next submit frees is lost", async () => {
    const { code, violations, summary, story } = await runPlan("stale-lease");

    expect(code, summary).toBe(1);
    expect(violations[0]?.class).toBe("lost effect");
    expect(story).toMatch(/The id \d+ had no effect while the load was off/);
  });

  test("the same queue is valid once its worker frees leases too", async () => {
    const { code, summary } = await runPlan("stale-lease", { FIX: "yes" });

    expect(code, summary).toBe(0);
  });

  test("the story of a loss names the sweep that an earlier kill has ended", async () => {
    const { violations, story } = await runPlan("sweep-lock");

    expect(violations[0]?.class).toBe("lost effect");
    expect(story).toMatch(
      /killed worker just after the answer to POST \/lock\. [^.]*`POST \/sweep`[^.]* never came again/,
    );
  });

  test("a stopped schedule under a stated bound lacks only the promise of at least once", async () => {
    const { code, unknown } = await runPlan("stopped-clock");

    expect(code).toBe(2);
    expect(unknown[0]).toMatchObject({ cause: "overdue", suspected: { class: "stopped schedule" } });
    expect(unknown[0]?.advice).toMatch(
      /^to make this a violation, promise at least once, [^,]*\(docs\/applications.md#[\w-]+\)$/,
    );
  });
});
