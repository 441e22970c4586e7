// Checks what bench/CLIENT-LIBRARIES.md says about five job queues: which promises they keep under faults, that three
// lose a job when an answer of their server is lost, and that one forgets the last job of a killed worker.
import { execFile } from "node:child_process";
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, test } from "vitest";
import { describeWithCompose } from "../../docker/compose/testing/tiny-project.js";
import { lenientPlan, minos } from "../testing/minos.js";

const execute = promisify(execFile);
const pipInstall = "install --python-version 3.15 --only-binary :all: --target app/packages -r requirements.txt";

const named = (...nodes: readonly string[]) => ({ by: "name", nodes });
const lostAnswers = { kind: "lost-answers", of: "services", target: named("queue"), at_ms: 3_000, for_ms: 10_000 };
/** While the outside service refuses all calls, each job fails and must be tried again. */
const refusals = { kind: "outside-service", how: "refuse", target: { by: "all" }, at_ms: 2_000, for_ms: 8_000 };
const killOfWorkers = { kind: "kill", target: named("worker-1", "worker-2"), at_ms: 6_000, for_ms: 3_000 };

await describeWithCompose("job queues", () => {
  let folder = "";

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "minos-job-queues-"));
    cpSync("test/job-queues", folder, { recursive: true });
    await execute("python3", ["-m", "pip", ...pipInstall.split(" ")], { cwd: folder });
    await execute("bash", ["examples/compose/build-images.sh"]);
  });
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  async function runQueue(queue: string, promise: string, faults: readonly object[], more: object = {}) {
    const plan = lenientPlan({ faults, time_limit_ms: 14_000, rate_per_s: 30, ...more });
    const args = ["run", "--compose", "compose.yaml", "--client", "python3 client.py", ...plan];
    const settings = ["--set", `QUEUE=${queue},PROMISE=${promise},ACKS_LATE=yes`];

    const environment = { IMAGE_PREFIX: "minos.local/stand-in/" };
    const { code, out, err } = await minos([...args, ...settings], { cwd: folder, environment });
    return { code, said: out + err };
  }

  test.each([
    ["huey loses jobs when answers of Valkey are lost", "huey", [lostAnswers]],
    [
      "celery loses a task with the answer to its fetch, despite acks_late",
      "celery",
      [{ ...lostAnswers, requests: ["BRPOP celery"] }],
    ],
    ["dramatiq forgets the jobs that wait for a retry when its connection breaks", "dramatiq", [refusals, lostAnswers]],
  ])("%s", async (_, queue, faults) => {
    const { code, said } = await runQueue(queue, "at-least-once", faults, { recovery_bound_ms: 10_000 });

    expect(code, said).toBe(1);
    expect(said).toContain("lost effect");
  });

  test("huey runs no job twice when answers of Valkey are lost", async () => {
    const { code, said } = await runQueue("huey", "at-most-once", [lostAnswers]);

    expect(code, said).toBe(0);
  });

  test("pgqueuer runs the jobs of a killed worker again only when further jobs come", async () => {
    const lastJobs = [
      { ...refusals, for_ms: 3_000 },
      { ...killOfWorkers, at_ms: 4_000, for_ms: 1, glitch: true, stops_load: true },
    ];

    const { code, said } = await runQueue("pgqueuer", "at-least-once", lastJobs, {
      rate_per_s: 10,
      recovery_bound_ms: 8_000,
    });

    expect(code, said).toBe(1);
    expect(said.replaceAll(/\s+/g, " ")).toMatch(/The id \d+ had no effect while the load was off/);
  });

  test.each(["dramatiq", "procrastinate"])("%s runs the jobs of a killed worker again", async (queue) => {
    const { code, said } = await runQueue(queue, "exactly-once", [refusals, killOfWorkers]);

    expect(code, said).toBe(0);
  });
});
