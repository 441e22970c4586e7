// Shows on real nodes which ends are crashes, and that `minos check` agrees with each run.
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import type { Verdict } from "../../checker/index.js";
import {
  documentOf,
  lenientPlan,
  lenientRequirements,
  minos,
  runDirectoryOf,
  startMinos,
  temporaryFolder,
  type Ended,
} from "../testing/minos.js";
import { buildJarImage, jarClient, runJar, runJarInCompose } from "./jar.js";

beforeAll(buildJarImage, 600_000);

const short = (nemesis: string, limit: string) => lenientPlan({ nemesis, time_limit_ms: limit, seed: 1 });
const verdictOf = (ended: Ended) => documentOf(ended) as unknown as Verdict;
const causeOf = (ended: Ended) => [ended.code, verdictOf(ended).unknown[0]?.cause];

/** Writes a compose file in which `db` runs this shell command. Returns the arguments that run it. */
function project(cwd: string, command: string, more: { disk?: string; services?: object } = {}): string[] {
  const image = "minos.local/jar";
  const db = { image, command: ["/bin/sh", "-c", command], volumes: ["data:/data"] };
  const volumes = { data: more.disk === undefined ? {} : { name: more.disk, external: true } };
  const own = {
    serve: ["db"],
    election_timeout: "300ms",
    recovery_bound: "3s",
    boot_timeout: "10s",
    allow: more.disk === undefined ? [] : ["external-volumes"],
  };
  writeFileSync(
    join(cwd, "compose.yaml"),
    JSON.stringify({ services: { db, ...more.services }, volumes, "x-minos": own }),
  );
  return ["run", "--json", "--compose", "compose.yaml", ...jarClient];
}

test("a supervisor hides no panic", async () => {
  const ended = await runJarInCompose("supervised.yaml", [...short("kill", "60s"), "--rate", "200"]);
  expect(verdictOf(ended).summary).toMatch(/crash\. Node db panicked at .*: panic: a planted panic/);
});

test("a node whose timer interrupts a write behind the interceptor is not accused", async () => {
  const ended = await runJar("timer-signal", short("deep", "12s"));
  // Whether a signal meets a waiting call is a race, which the node may survive.
  expect([
    [0, undefined],
    [2, "call-interrupted"],
  ]).toContainEqual(causeOf(ended));
});

test("a server behind a shell that ends with 0 is no job", async () => {
  const cwd = temporaryFolder();
  const command = ["/bin/sh", "-c", "/bin/plain /data :7001 & /bin/sleep 8"];
  const services = { other: { image: "minos.local/jar", command, volumes: ["/data"] } };
  const args = project(cwd, "exec /bin/plain /data :7001", { services });
  const ended = await minos([...args, ...short("none", "10s")], { cwd });
  expect(verdictOf(ended).summary).toMatch(/crash\. Node other exited at .* with code 0/);
});

test("an exit after a pause is unknown under a restart policy", async () => {
  const ended = await runJarInCompose("three.yaml", [...short("pause", "8s"), "--set", "VARIANT=lease-exit"]);
  expect(causeOf(ended)).toEqual([2, "may-exit-by-design"]);
  expect(verdictOf(ended).unknown[0]?.advice).toContain("x-minos.may_exit");
});

test("the same exit is valid in a module with mayExit", async () => {
  const ended = await runJar("lease-exit", [...short("pause", "8s"), "--nodes", "3", "--replication", "3"]);
  expect(ended.code, ended.out).toBe(0);
});

test("a job that ends during the load is no crash and is not run again, and one that repeats prolongs nothing", async () => {
  const cwd = temporaryFolder();
  // By a name such as `init`, Minos would know a job before the boot.
  const job = { image: "minos.local/jar", command: ["/bin/sleep", "6"] };
  const args = project(cwd, "exec /bin/plain /data :7001", {
    services: { once: job, cron: { ...job, restart: "always" } },
  });
  const faults = [{ kind: "pause", target: { by: "name", nodes: ["db"] }, at_ms: 7_000, for_ms: 500, glitch: true }];
  writeFileSync(
    join(cwd, "plan.json"),
    JSON.stringify({ time_limit_ms: 9_000, seed: 1, faults, requirements: lenientRequirements }),
  );
  const ended = await minos([...args, "--plan", "plan.json"], { cwd });
  expect(ended.err.match(/once is a job/g)).toHaveLength(1);
  expect(ended.code, ended.out).toBe(0);
});

test("a node that runs but does not serve after its restart is named", async () => {
  const cwd = temporaryFolder();
  const command = "if [ -e /data/ran ]; then exec /bin/sleep 999; fi; : > /data/ran; exec /bin/plain /data :7001";
  const ended = await minos([...project(cwd, command), ...short("kill", "7s")], { cwd });
  expect(verdictOf(ended).summary).toContain("db did not come back after its restart");
});

test.skipIf(process.getuid?.() !== 0).each(["space", "inodes"])(
  "a data disk without %s for a moment makes the run unknown",
  async (lack) => {
    const cwd = temporaryFolder();
    const disk = temporaryFolder();
    execFileSync("mount", ["-t", "tmpfs", "-o", "size=8m,nr_inodes=64", "tmpfs", disk]);
    onTestFinished(() => void execFileSync("umount", ["--lazy", disk]));
    // A bind mount would get a copy on another disk.
    const options = ["type=none", "o=bind", `device=${disk}`].map((one) => `--opt=${one}`);
    const name = execFileSync("docker", ["volume", "create", ...options], { encoding: "utf8" }).trim();
    onTestFinished(() => void execFileSync("docker", ["volume", "rm", name]));
    // The log is silent, so that only the disk itself shows the cause.
    const args = project(cwd, "exec /bin/plain /data :7001 2>/dev/null", { disk: name });
    const started = startMinos([...args, ...short("none", "10s"), "--rate", "200"], { cwd });
    const directory = await runDirectoryOf(started);
    const history = join(directory, "history.jsonl");
    await expect
      .poll(() => (existsSync(history) ? readFileSync(history, "utf8") : ""), { timeout: 60_000 })
      .toMatch(/"ok"/);
    const fill = lack === "space" ? "cat /dev/zero > filler" : "i=0; while touch filler$i; do i=$((i+1)); done";
    execFileSync("sh", ["-c", `${fill}; sleep 3; rm filler*`], { cwd: disk, stdio: "ignore" });
    expect(causeOf(await started.ended)).toEqual([2, "disk-full"]);
    const checked = await minos(["check", "--json", directory], { cwd });
    expect(checked.code).toBe(2);
    expect(JSON.parse(checked.out)).toHaveProperty("results.0.unknown.0.cause", "disk-full");
  },
);
