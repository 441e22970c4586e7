// A user's script that calls `run` leaves no node behind, however it ends.
import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { isolateCleaning, temporaryFolder } from "../test/testing/minos.js";
import { until } from "../cluster/testing/until.js";

const scriptThat = (ends: string): string => `
  import { faults, local, run, store, workloads } from ${JSON.stringify(resolve("dist/library/index.js"))};
  import { execSync } from "node:child_process";
  let isLoaded = false;
  const progress = ({ ok }) => {
    if (isLoaded || ok === 0) return;
    isLoaded = true;
    console.log(execSync("ps -A -o ppid= -o pid=", { encoding: "utf8" }));
    ${ends};
  };
  const test = { system: await store(), on: local(), workload: workloads.register, nemesis: faults("none") };
  await run({ ...test, nodes: 3, load: { timeLimitMs: 600_000, ratePerS: 20 } }, { observer: { note() {}, progress } });
  process.exit(9);`;

function isRunning(pid: string): boolean {
  return /^[^Z]/.test(spawnSync("ps", ["-o", "state=", "-p", pid], { encoding: "utf8" }).stdout.trim());
}

async function endedBy(ends: string) {
  isolateCleaning();
  const cwd = temporaryFolder();
  const args = ["--input-type=module", "-e", scriptThat(ends)];
  const { status, stdout, pid } = spawnSync(process.execPath, args, { cwd, encoding: "utf8", timeout: 60_000 });
  const children = [...stdout.matchAll(new RegExp(`^ *${pid} +(\\d+)`, "gm"))].map(([, child = ""]) => child);
  expect(children.length).toBeGreaterThanOrEqual(3);
  await until("the nodes have ended", () => !children.some(isRunning));
  return { status, folder: join(cwd, "results/latest") };
}

test("Ctrl-C stops the nodes, stores an unknown verdict, and then ends the script", async () => {
  const { status, folder } = await endedBy('process.kill(process.pid, "SIGINT")');
  expect(status).toBe(130);
  expect(JSON.parse(readFileSync(join(folder, "verdict.json"), "utf8"))).toMatchObject({ valid: "unknown" });
});

test("the nodes end with a script that dies of an uncaught error", async () => {
  const { status, folder } = await endedBy('setImmediate(() => { throw new Error("the script fails"); })');
  expect(status).toBe(1);
  expect(readdirSync(folder)).not.toContain("verdict.json");
});
