// Shows that Minos sees how the processes inside a container end, and accuses no supervisor that works as designed.
import { execFileSync } from "node:child_process";
import { beforeAll, expect, test } from "vitest";
import { describeWithCompose } from "../../docker/compose/testing/tiny-project.js";
import { anyLag, lenientPlan } from "../testing/minos.js";
import { projectOf } from "./project.js";

const calmRun = [
  "run",
  "--client",
  "python3 -BS supervises.py",
  "--nemesis",
  "none",
  "--rate",
  "20",
  "--concurrency",
  "2",
];

/** Kills the API of the outbox, so that this worker loses its connection. */
async function verdictOfOutbox(worker: string) {
  const project = projectOf("outbox");
  const options = `--rate 10 --concurrency 2 --seed 1 --set WORKER=${worker} --plan kill-api.yaml --time-limit 8s`;
  await project.minos(["run", "--compose", "compose.yaml", "--client", "python3 client.py", ...options.split(" ")]);
  return project.verdict();
}

async function verdictOfGunicorn(variant: string) {
  const project = projectOf("local");
  execFileSync("python3", ["-m", "pip", "install", "--target", "packages", "gunicorn==27.0.1"], {
    cwd: project.folder,
  });
  const options = ["--compose", "gunicorn.yaml", "--time-limit", "15s", "--set", `VARIANT=${variant}`];
  await project.minos([...calmRun, ...options, ...lenientPlan({ requirements: anyLag })]);
  return project.verdict();
}

await describeWithCompose("processes inside containers", () => {
  beforeAll(() => void execFileSync("bash", ["examples/compose/build-images.sh"]));

  test("a child that dies of SIGSEGV has crashed, although its node may exit", async () => {
    const { summary } = await verdictOfOutbox("a1-child-dies");

    expect(summary).toMatch(/crash\. Node worker .* died of SIGSEGV/);
  });

  test.each([
    ["Python", "g0-gives-up-like-python"],
    ["Go", "g1-gives-up-like-go"],
  ])("a node that may exit can give up over a lost connection as %s does", async (_, worker) => {
    const { valid, summary } = await verdictOfOutbox(worker);

    expect(valid, summary).toBe(true);
  });

  test("a child that dies without a word has crashed, on the backend docker too", async () => {
    const project = projectOf("local");
    await project.minos([...calmRun, "--system", "./forking-system.mjs", "--on", "docker", "--time-limit", "5s"]);

    expect(project.verdict().summary).toMatch(/crash\. Node n1 .* died of SIGBUS/);
  });

  test("a worker of Gunicorn that aborts itself has crashed", async () => {
    const { summary } = await verdictOfGunicorn("wrong");

    expect(summary).toMatch(/crash\. Node site .* died of SIGABRT/);
  });

  test("Gunicorn may recycle its workers and abort the slow ones, while a probe beside it fails", async () => {
    const { valid, summary, warnings } = await verdictOfGunicorn("right");

    expect(valid, summary).toBe(true);
    expect(warnings).toContainEqual(expect.stringContaining("died of SIGABRT"));
  });
});
