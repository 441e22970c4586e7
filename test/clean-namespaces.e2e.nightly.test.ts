// `minos clean` in another PID namespace keeps a living run, and removes a dead one only where it can know.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { isolateCleaning, lenientPlan, minos, startMinos, temporaryFolder } from "./testing/minos.js";

const inNamespace = ["--pid", "--fork", "--kill-child", "--mount-proc", "--propagation", "slave"];
const canUnshare = spawnSync("unshare", [...inNamespace, "true"]).status === 0;
const program = [process.execPath, resolve("dist/cli/main.js")];
const run = () => ["run", "--on", "local", "--nodes", "1", "--nemesis", "none", "--time-limit", "5m", ...lenientPlan()];

test.runIf(canUnshare)("a clean-up that cannot see the owner keeps its run, and says why", async () => {
  isolateCleaning();
  const cwd = temporaryFolder();
  await startMinos(run(), { cwd }).errMatches(/ up in /);
  // The second one sees the owner in /proc, but may not read its namespace.
  for (const how of [inNamespace, ["--map-root-user", "--pid", "--fork"]]) {
    if (spawnSync("unshare", [...how, "true"]).status !== 0) continue;
    const { stdout } = spawnSync("unshare", [...how, ...program, "clean"], { cwd, encoding: "utf8" });
    expect(stdout).toMatch(/^kept +run \S+: its owner, process \d+ of another PID namespace, may be alive/m);
    expect(stdout).not.toMatch(/^removed/m);
  }
});

test.runIf(canUnshare)("a clean-up that sees into the owner's namespace keeps its run until it has died", async () => {
  isolateCleaning();
  const cwd = temporaryFolder();
  // The shell outlives the run, so that the namespace stays visible from a container too.
  const script = '"$@" & read line; kill -9 $!; wait; echo gone; read line';
  const shell = spawn("unshare", [...inNamespace, "sh", "-c", script, "sh", ...program, ...run()], { cwd });
  onTestFinished(() => void shell.kill("SIGKILL"));
  await new Promise((up) => shell.stderr.on("data", (text) => String(text).includes(" up in ") && up(null)));
  expect((await minos(["clean"], { cwd })).out).toMatch(/^kept +run \S+: .* of another namespace, is still running/m);
  shell.stdin.write("\n");
  await once(shell.stdout, "data");
  expect((await minos(["clean"], { cwd })).out).toMatch(/^removed +run \S+: its record/m);
});
