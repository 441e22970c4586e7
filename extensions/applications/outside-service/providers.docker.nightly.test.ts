// Workers that treat their provider rightly or wrongly (test/verdicts/programs/outbox/ and test/verdicts/programs/effects/).
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { beforeAll, expect, test } from "vitest";
import { describeWithCompose } from "../../../docker/compose/testing/tiny-project.js";
import { anyLag, lenientPlan } from "../../../test/testing/minos.js";
import { projectOf } from "../../../test/verdicts/project.js";
import { unwrapped } from "../../../test/testing/unwrapped.js";

const outbox = ["--compose", "compose.yaml", "--client", "python3 client.py"];
const lostAnswers = "--plan lost-answers.yaml --time-limit 6s";
const calm = "--nemesis none --time-limit 4s --recovery-bound 3s";

async function runWorker(name: string, flags: string, options: object = {}) {
  const project = projectOf("outbox");
  const words = `--rate 10 --concurrency 2 --seed 1 --set WORKER=${name} ${flags}`.split(" ");
  const plan = words.includes("--plan") ? [] : lenientPlan({ requirements: anyLag });
  const { out } = await project.minos(["run", ...outbox, ...words, ...plan], { OPTIONS: JSON.stringify(options) });
  return { ...project.verdict(), out };
}

async function runPlan(name: string) {
  const project = projectOf("effects");
  await project.minos(["run", "--plan", `${name}.yaml`, "--allow-code"]);
  return project.verdict();
}

await describeWithCompose("providers", () => {
  beforeAll(async () => {
    await promisify(execFile)("bash", ["examples/compose/build-images.sh"]);
  });

  test("a worker that always tries again is valid, and the verdict names its longest outage", async () => {
    const { valid, out } = await runWorker("right", "--nemesis outside-outages,outside-failures --time-limit 30s");

    expect(valid, out).toBe(true);
    expect(out).toMatch(/longest\s+outage\s+of\s+the\s+outside\s+service\s+lasted\s+1\d/);
  });

  test("a worker that takes 429 for final loses an effect", async () => {
    const { violations, out } = await runWorker(
      "b1-drops-on-429",
      "--plan rate-limit.yaml --time-limit 6s --recovery-bound 5s",
    );

    expect(violations[0]?.message, out).toMatch(/never had an effect.*which Minos refused with a rate limit/);
  });

  test("a worker that gives up after 8 s loses an effect in a long outage", async () => {
    const { violations, out } = await runWorker(
      "c1-gives-up",
      "--plan long-outage.yaml --time-limit 15s --recovery-bound 5s",
    );

    expect(violations[0]?.class, out).toBe("lost effect");
  });

  test("one key with two bodies gets a warning", async () => {
    const { valid, warnings, out } = await runWorker("d1-body-changes", lostAnswers);

    expect(valid, out).toBe(true);
    expect(warnings.join()).toContain("one idempotency key came with two bodies on POST /events");
  });

  test("one key with two bodies is a violation if the provider refuses that", async () => {
    const { violations, out } = await runWorker("d1-body-changes", lostAnswers, {
      routes: { "*": { same_body: true } },
    });

    expect(violations[0]?.class, out).toBe("key with two bodies");
  });

  test("a worker that accepts none of the answers is not accused", async () => {
    const { valid, unknown, out } = await runWorker("e1-needs-ok", calm);

    expect(valid, out).toBe("unknown");
    expect(unknown[0]?.message).toContain("seems to accept none of the answers");
  });

  test("check-system tells the user of such a worker to state the answer", async () => {
    const { code, out } = await projectOf("outbox").minos(["check-system", ...outbox, "--set", "WORKER=e1-needs-ok"]);

    expect(code, out).toBe(2);
    expect(unwrapped(out)).toMatch(/^wrong .*accept none of the answers → .*state the answer/m);
  });

  test("that worker is valid once its answer is stated", async () => {
    const { valid, out } = await runWorker("e1-needs-ok", calm, {
      routes: { "POST /events": { answer: { ok: true } } },
    });

    expect(valid, out).toBe(true);
  });

  test("the header webhook-id counts as an idempotency key", async () => {
    const { valid, out } = await runWorker("f1-webhook-id", lostAnswers);

    expect(valid, out).toBe(true);
  });

  test("an authorisation before a charge is no duplicate", async () => {
    const { valid, summary } = await runPlan("two-calls");

    expect(valid, summary).toBe(true);
  });

  test("an application whose jobs all fail at the answer is not valid, although each id has its effect", async () => {
    const { unknown, summary } = await runPlan("reads-answer");

    expect(unknown[0]?.cause, summary).toBe("first-id");
  });
});
