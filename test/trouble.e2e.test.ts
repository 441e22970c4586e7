// Tests the built command with a dead proxy, Ctrl-C, kill -9, a full disk, no engine, and two
// concurrent campaigns. Each case ends with a clear result and leaves nothing running.
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, type TestContext } from "vitest";
import {
  documentOf,
  isolateCleaning,
  minos,
  lenientRequirements,
  processesWith,
  runDirectoryOf,
  startMinos,
  temporaryFolder,
  type Started,
} from "./testing/minos.js";
import { isNightly } from "./testing/cases.js";

const interrupted = [{ code: "interrupted" }];
const small = ["--nodes", "3", "--keys", "4", "--rate", "40"];

/** Waits until the run has recorded some operations. */
async function underLoad(started: Started): Promise<string> {
  const directory = await runDirectoryOf(started);
  await expect
    .poll(() => (existsSync(join(directory, "history.jsonl")) ? answers(directory) : 0), { timeout: 60_000 })
    .toBeGreaterThan(20);
  return directory;
}

function answers(directory: string): number {
  return readFileSync(join(directory, "history.jsonl"), "utf8").split('"type":"ok"').length - 1;
}

test("kill -9 of Minos: its history is judged, and clean removes what it left; Ctrl-C: the run heals, stops, saves and is judged", async () => {
  isolateCleaning();
  const cwd = temporaryFolder();
  // No node may be down because of a fault when the processes are counted.
  const other = startMinos(["run", ...small, "--nemesis", "none", "--time-limit", "600s", "--seed", "2", "--json"], {
    cwd,
  });
  const alive = await underLoad(other);
  const started = startMinos(["run", ...small, "--time-limit", "60s", "--seed", "3"], { cwd });
  const directory = await underLoad(started);
  started.child.kill("SIGKILL");
  await started.ended;
  expect(processesWith(directory).length).toBeGreaterThan(0);

  const checked = await minos(["check", directory, "--json"], { cwd });
  const [result] = documentOf(checked)["results"] as [Record<string, unknown>];
  expect(result).toMatchObject({ valid: "unknown", violations: [], unknown: interrupted });
  expect(checked.code).toBe(2);

  // Only the killed run is mentioned. The wrong results folder saves the boot of a third cluster.
  const next = await minos(["run", "--results", "/dev/null"], { cwd });
  const [, killedId] = await started.errMatches(/run (\S+) in /);
  expect(next.err.match(/\S+(?= left nodes behind)/g)).toEqual([killedId]);

  const cleaned = await minos(["clean"], { cwd });
  expect(cleaned.code).toBe(0);
  expect(processesWith(directory)).toEqual([]);
  expect(processesWith(alive).length).toBe(3);

  other.child.kill("SIGINT");
  const ended = await other.ended;
  expect(ended.err).toContain("interrupted");
  expect(documentOf(ended)).toMatchObject({ valid: "unknown", unknown: interrupted });
  expect(ended.code).toBe(2);
  for (const file of ["history.jsonl", "history.edn", "verdict.json", "report.html"])
    expect(existsSync(join(alive, file)), file).toBe(true);
  expect(processesWith(alive)).toEqual([]);
});

test("a proxy that dies in mid-run makes the verdict unknown, saying so", async () => {
  const cwd = temporaryFolder();
  const started = startMinos(["run", ...small, "--time-limit", "60s", "--seed", "4", "--json"], { cwd });
  await underLoad(started);
  const proxies = childrenOf(started).filter((pid) => /toxiproxy/.test(commandOf(pid)));
  expect(proxies).toHaveLength(1);
  for (const pid of proxies) process.kill(pid, "SIGKILL");
  const ended = await started.ended;
  const document = documentOf(ended);
  expect(document["valid"]).toBe("unknown");
  expect(JSON.stringify(document["unknown"])).toContain("proxy died");
  expect(ended.code).toBe(2);
});

test("no Docker engine with --on docker: 2, the reason and what to do", async () => {
  const cwd = temporaryFolder();
  const environment = { DOCKER_HOST: "unix:///nowhere/docker.sock" };
  const ended = await minos(["run", "--on", "docker"], { cwd, environment });
  expect(ended.code).toBe(2);
  expect(ended.err).toMatch(/docker/i);
  expect(ended.err).toContain("/nowhere/docker.sock");
});

/** Mounts a disk of this size below `cwd`, and returns its path. */
function smallDisk(cwd: string, size: string, context: TestContext): string {
  const store = join(cwd, "small");
  mkdirSync(store);
  try {
    execFileSync("mount", ["-t", "tmpfs", "-o", `size=${size}`, "tmpfs", store], { stdio: "pipe" });
  } catch (error) {
    if (process.env["MINOS_REQUIRE_DOCKER"] === "1") throw error;
    console.warn("skipped: a full disk needs the right to mount a small one");
    context.skip("needs the right to mount");
  }
  onTestFinished(() => void execFileSync("umount", [store]));
  return store;
}

test("a disk that is too full for the nodes to boot is named as the cause", async (context) => {
  const cwd = temporaryFolder();
  const ended = await minos(["run", ...small, "--on", "local", "--results", smallDisk(cwd, "512k", context)], { cwd });
  expect(ended).toMatchObject({ code: 2, err: expect.stringContaining("minos: the disk is full") });
});

if (isNightly)
  test("a full disk under the results folder ends the run with 2 and a sentence that says so", async (context) => {
    const cwd = temporaryFolder();
    const store = smallDisk(cwd, "220m", context);
    const started = startMinos(["run", ...small, "--time-limit", "60s", "--seed", "5", "--results", store], { cwd });
    await underLoad(started);
    execFileSync("sh", ["-c", `head -c 300m /dev/zero > ${store}/ballast 2>/dev/null || true`]);
    const ended = await started.ended;
    expect(ended.err).toContain("disk is full");
    expect(ended.code).toBe(2);
    expect(processesWith(store)).toEqual([]);
  });

if (isNightly)
  test("a node that ends on a full disk is blamed neither by the run nor by a later check", async (context) => {
    const cwd = temporaryFolder();
    const store = smallDisk(cwd, "220m", context);
    const slow = ["--nodes", "3", "--rate", "3", "--nemesis", "none", "--time-limit", "60s"];
    const started = startMinos(["run", ...slow, "--seed", "5", "--results", store], { cwd });
    const directory = await underLoad(started);
    const nodes = processesWith(directory);
    // The last block of the history must still have room for the node's end.
    const usedBytes = () => statSync(join(directory, "history.jsonl")).size % 4096;
    await expect.poll(usedBytes, { timeout: 30_000 }).toBeLessThan(1024);
    execFileSync("sh", ["-c", `head -c 300m /dev/zero > ${store}/ballast 2>/dev/null; kill -9 ${nodes[0]}; true`]);
    expect(await started.ended).toMatchObject({ code: 2, err: expect.stringContaining("disk is full") });
    rmSync(join(store, "ballast"));
    const checked = await minos(["check", directory, "--json"], { cwd });
    expect(documentOf(checked)["results"]).toMatchObject([{ valid: "unknown", violations: [] }]);
  });

if (isNightly)
  test("two concurrent campaigns on one machine are isolated", async () => {
    const runs = await Promise.all(
      [6, 7].map((seed) => {
        const cwd = temporaryFolder();
        const plan = {
          nodes: 3,
          keys: 4,
          rate_per_s: 40,
          nemesis: "none",
          time_limit_ms: "5s",
          seed,
          requirements: lenientRequirements,
        };
        writeFileSync(join(cwd, "plan.json"), JSON.stringify(plan));
        return minos(["run", "--plan", "plan.json", "--json"], { cwd });
      }),
    );
    for (const ended of runs) expect(documentOf(ended)).toMatchObject({ valid: true, violations: [], left_behind: [] });
  });

function childrenOf(started: Started): readonly number[] {
  const parent = started.child.pid;
  return readdirSync("/proc").flatMap((name) => {
    if (!/^\d+$/.test(name)) return [];
    try {
      const stat = readFileSync(`/proc/${name}/stat`, "utf8");
      const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
      return Number(fields[1]) === parent ? [Number(name)] : [];
    } catch {
      return [];
    }
  });
}

function commandOf(pid: number): string {
  return readFileSync(`/proc/${pid}/cmdline`, "utf8").replaceAll("\0", " ");
}

if (isNightly)
  test("a system that never elects a leader is judged unavailable, and Minos does not crash", async () => {
    const cwd = temporaryFolder();
    const patch = {
      file: "core/ballot-leader-election.ts",
      find: "const quorumConnected = this.#replies.size + 1 >= this.#majority;",
      replace: "const quorumConnected = this.#replies.size > this.#majority;",
    };
    writeFileSync(join(cwd, "no-leader.json"), JSON.stringify(patch));
    const quick = ["--nemesis", "none", "--time-limit", "2s", "--recovery-bound", "2s"];
    const ended = await minos(["run", ...small, ...quick, "--mutant", "./no-leader.json", "--json"], { cwd });
    expect(ended.err).toContain("group 0 had no leader 15000 ms after boot; the load begins without one");
    expect(documentOf(ended)).toMatchObject({ valid: false, violations: [{ class: "unavailable" }] });
    expect(ended.code).toBe(1);
  });
