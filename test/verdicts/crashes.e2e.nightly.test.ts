// Shows on local nodes that a crash follows from how a process has ended, whatever its language and its log.
import { execFileSync, spawnSync } from "node:child_process";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { anyLag, lenientPlan } from "../testing/minos.js";
import { onLocalNode, projectOf } from "./project.js";

const withoutFaults = (name: string) => [
  ...onLocalNode("run", name, "--nemesis none --time-limit 9s"),
  ...lenientPlan({ requirements: anyLag }),
];

async function verdictOf(name: string) {
  const project = projectOf("local");
  await project.minos(withoutFaults(name));
  return project.verdict();
}

/** Builds a worker, and keeps it running beside a store. Both arguments are shell commands. */
async function verdictOfWorker(build: string, command: string) {
  const project = projectOf("local");
  execFileSync("sh", ["-c", build], { cwd: join(project.folder, "workers") });
  await project.minos(withoutFaults("supervises"), { VARIANT: command });
  return project.verdict();
}

test("a caught error beside a child that ends with code 0 is a warning", async () => {
  const { valid, summary, warnings } = await verdictOf("catches_and_forks");

  expect(valid, summary).toBe(true);
  expect(warnings).toContainEqual(expect.stringContaining("did not end: FileNotFoundError"));
});

test("a worker without a port that dies of an exception has crashed", async () => {
  const { summary } = await verdictOf("worker_dies");

  expect(summary).toMatch(/crash\. .*ended with code 1\): KeyError: 'customer'/);
});

test.runIf(process.getuid?.() === 0)("in a namespace that hides exit statuses, the verdict says so", () => {
  const project = projectOf("local");
  const minos = [process.execPath, resolve("dist/cli/main.js"), ...withoutFaults("worker_dies")];
  // A private copy of the machine's mounts would hold on to the disks of other tests, whose power cuts would then fail.
  const namespaces = ["--pid", "--fork", "--mount-proc", "--propagation", "slave"];
  spawnSync("unshare", [...namespaces, ...minos], { cwd: project.folder, timeout: 240_000 });

  const { warnings, notTested } = project.verdict();
  expect(warnings).toContainEqual(expect.stringContaining("cannot see whether a process died of it: KeyError"));
  expect(notTested).toContainEqual(expect.objectContaining({ id: "worker-crashes" }));
});

test("a worker in Go that dies of a panic has crashed, although its log has prefixes", async () => {
  const { summary } = await verdictOfWorker("go build indexer.go", "./indexer wrong 2>&1 | sed -u 's/^/indexer.1 | /'");

  expect(summary).toMatch(/crash\. .*indexer ended with code 2\).*nil map/);
});

test("a worker in Go may recover, run a command that fails, and be killed by its supervisor", async () => {
  const { valid, summary, warnings } = await verdictOfWorker(
    "go build indexer.go",
    "timeout -s KILL 2 ./indexer right",
  );

  expect(valid, summary).toBe(true);
  expect(warnings).toContainEqual(expect.stringContaining("nil map"));
});

test("a JVM that ends seconds after the exception of its main thread has crashed", async () => {
  const { summary } = await verdictOfWorker("javac Mailer.java", "java Mailer wrong");

  expect(summary).toMatch(/crash\. .*java ended with code 1\).*NullPointerException/);
});

test("a JVM may lose a thread to an exception, and be stopped by its supervisor", async () => {
  const { valid, summary, warnings } = await verdictOfWorker("javac Mailer.java", "timeout 2.5 java Mailer right");

  expect(valid, summary).toBe(true);
  expect(warnings).toContainEqual(expect.stringContaining("NullPointerException"));
});
