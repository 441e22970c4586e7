// Whole runs of unchanged programs in virtual time.
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { describe, expect, test } from "vitest";
import { folderWith } from "../../../cli/testing/perform.js";
import { schedule } from "../../../nemesis/index.js";
import { simulateAndJudge } from "../../simulation/run/simulate-and-judge.js";
import type { PlanRequest } from "../../../plan/index.js";
import { testOf } from "../../../plan/prepare.js";
import { prepare, run } from "../../../run/index.js";
import { flatFaultsOf, listedSchedule } from "../../../test/testing/schedules.js";
import { cases, isNightly } from "../../../test/testing/cases.js";
import { mistaken, mistakes } from "../testing/mistakes.js";

type Flags = PlanRequest["flags"];
const raft = resolve("examples/maelstrom/raft/raft.cjs");
const small = { on: "simulation", nodes: 3, seed: 1, time_limit_ms: 2_000, rate_per_s: 20, recovery_bound_ms: 1_000 };

async function prepared(flags: Flags, faults?: readonly object[]) {
  const asked = await testOf({ flags: { ...small, ...flags }, file: null });
  const glitches = faults?.map((fault) => ({ target: { by: "name", nodes: ["n0"] }, glitch: true, ...fault }));
  return prepare(glitches === undefined ? asked : { ...asked, nemesis: schedule(glitches) });
}

async function judged(flags: Flags, faults?: readonly object[]) {
  const { plan, system } = await prepared(flags, faults);
  return simulateAndJudge(plan, system);
}

/** A node that runs `handle` for each message but `init`, which it answers after `initMs`. */
function nodeWith(handle: string, initMs = 1): string {
  const code = `const fs = require("fs");
    require("readline").createInterface({ input: process.stdin }).on("line", (line) => {
      const { src, dest, body } = JSON.parse(line);
      const send = (to, body) => console.log(JSON.stringify({ src: dest, dest: to, body }));
      const reply = (fields) => send(src, { type: body.type + "_ok", in_reply_to: body.msg_id, ...fields });
      if (body.type === "init") return setTimeout(reply, ${initMs});
      ${handle}
    });`;
  return join(folderWith({ "node.cjs": code }).cwd, "node.cjs");
}

describe.each(mistakes.filter(([workload]) => isNightly || workload === "broadcast"))("%s", (workload, message) => {
  const nemesis = workload === "broadcast" ? "partition" : "none";
  const flags = { workload, nemesis, rate_per_s: isNightly ? 100 : 20, settings: "latency-ms=5" };

  test("the verdict names the node's mistake", async () => {
    const { verdict } = await judged({ ...flags, program: mistaken(workload) });
    expect(verdict.valid).toBe(false);
    // The typical cause needs witnesses that overlap, and here the two readers do not.
    expect(verdict.summary).toMatch(workload === "txn-list-append" ? /incompatible orders/ : message);
  });

  test("the node without it is valid", async () => {
    const { verdict } = await judged({ ...flags, program: `${mistaken(workload)} fixed` });
    expect(verdict.summary).toMatch(/^Valid/);
  });
});

test("a seed repeats its history after other runs, and no two seeds share one", async () => {
  const settings = "latency-ms=5,latency-dist=exponential,loss=0.05";
  const seeds = Array.from({ length: cases(20) }, (_, seed) => seed);
  const histories: string[] = [];
  for (const seed of [...seeds, ...seeds.toReversed()]) {
    const { run: one } = await judged({ program: raft, nemesis: "kill,pause", settings, seed });
    histories.push(JSON.stringify([one.events.slice(1), [...one.logs]]));
  }
  expect(histories).toEqual(histories.toReversed());
  expect(new Set(histories).size).toBe(seeds.length);
});

test("a seed repeats the anomalies of the services", async () => {
  const program = nodeWith(`if (body.type !== "echo") return console.error(src, body.value ?? body.ts);
    reply({ echo: body.echo });
    send("lin-tso", { type: "ts" });
    for (const to of ["lin-kv", "seq-kv", "lww-kv"]) send(to, { type: dest === "n0" ? "write" : "read", key: 1, value: body.echo });`);
  const logs = async () => [...(await judged({ program, workload: "echo" })).run.logs.values()].join();
  const first = await logs();
  for (const message of ["lin-tso 1", "lin-kv Please", "seq-kv Please", "lww-kv Please"])
    expect(first).toContain(message);
  expect(await logs()).toBe(first);
});

test.each([
  ["kill", false, true],
  ["power-cut", false, false],
  ["power-cut", true, true],
])("a %s of a node that syncs (%s) keeps its file: %s", async (kind, flush, valid) => {
  const program = nodeWith(
    `fs.appendFileSync("ids", "x", { flush: ${flush} }); reply({ id: fs.statSync("ids").size });`,
  );
  const { verdict } = await judged({ program, workload: "unique-ids", nodes: 1 }, [{ kind, at_ms: 600, for_ms: 800 }]);
  expect(verdict.valid, verdict.summary).toBe(valid);
});

test.each(["kill", "pause"])("a node need not send init_ok during a %s that follows its restart", async (kind) => {
  const program = nodeWith("reply({ id: Math.random() });", 2_000);
  const faults = [
    { kind: "kill", at_ms: 500, for_ms: 100 },
    { kind, at_ms: 1_500, for_ms: 11_000 },
  ];
  const { plan, system } = await prepared(
    { program, workload: "unique-ids", time_limit_ms: 20_000, rate_per_s: 2 },
    faults,
  );
  // Only overlapping faults hit a node that is not ready.
  const nemesis = listedSchedule(flatFaultsOf(plan.nemesis), "overlapping");
  const { verdict } = await simulateAndJudge({ ...plan, nemesis }, system);
  expect(verdict.summary).toMatch(/^Valid.* under 2 faults/);
});

test("an exception is a crash, with the node's own message", async () => {
  const { verdict } = await judged({ program: nodeWith('Promise.reject(new Error("my mistake"));'), workload: "echo" });
  expect([verdict.valid, verdict.summary]).toEqual([false, expect.stringContaining("my mistake")]);
});

test.each([
  ["echo", 'if (performance.now() > 900) require("net").connect(1); reply({ echo: body.echo });'],
  ["broadcast", 'require("net").connect(1);'],
  ["g-set", 'if (performance.now() > 2500) require("net").connect(1); reply(body.type === "read" && { value: [] });'],
])("%s: what is not simulated is unknown, with the command for real time", async (workload, handle) => {
  const program = nodeWith(handle);
  const { verdict } = await judged({ program, workload, nemesis: "kill" });
  expect(verdict.summary).toMatch(/^Unknown.*needs real time: it uses net.connect/);
  expect(verdict.unknown[0]?.advice).toContain(`minos maelstrom -w ${workload} --program ${program}`);
});

test.each([
  ["process.stdout._handle.setBlocking(true); process.stderr.unref(); process.mainModule.id;", /^Valid/],
  ["performance instanceof Performance;", /^Unknown.*needs Performance/],
  [`new Function("return import('fs')")();`, /^Unknown.*generated/],
])("a correct node with %s is no crash", async (code, summary) => {
  const { verdict } = await judged({ program: nodeWith(`${code} reply({ echo: body.echo });`), workload: "echo" });
  expect(verdict.summary).toMatch(summary);
});

test("a node that ends before its first message is unknown, with its error", async () => {
  const program = join(folderWith({ "node.cjs": 'require.resolve.paths("x");' }).cwd, "node.cjs");
  expect((await judged({ program })).verdict.summary).toMatch(/^Unknown.*before its first message.*TypeError/);
});

test("a program in another language is refused", async () => {
  const program = join(folderWith({ "node.py": "" }).cwd, "node.py");
  await expect(prepared({ program })).rejects.toThrow(/node.py cannot be simulated/);
});

test("a disk that hangs is refused before the run", async () => {
  const faults = [{ kind: "power-cut", at_ms: 600, for_ms: 500, hang_ms: 100 }];
  await expect(judged({ program: raft }, faults)).rejects.toThrow("cannot hang");
});

test("the build of a program covers the files that it imports, wherever its folder is", async () => {
  const buildWith = async (code: string) => {
    const { cwd } = folderWith({
      "a.mjs": 'import "./b.cjs";',
      "b.cjs": 'require("./c");',
      "c.js": `import("./a.mjs"); ${code}`,
    });
    return (await prepared({ program: join(cwd, "a.mjs") })).system.buildHash;
  };
  const first = await buildWith("1");
  expect(await buildWith("1")).toBe(first);
  expect(await buildWith("2")).not.toBe(first);
});

if (isNightly) {
  test("a storm of messages ends as unknown", async () => {
    const program = nodeWith('send("n0", { type: "ping" }); send("n1", { type: "ping" });');
    const { verdict } = await judged({ program, workload: "echo" });
    expect([verdict.valid, verdict.unknown[0]?.cause]).toEqual(["unknown", "not-simulated"]);
  });

  test("a stored run has the history of a run in memory, and standard error in its trace and its log", async () => {
    const asked = await prepared({ program: raft, nemesis: "kill" });
    const { directory } = await run(asked, { results: folderWith({}).cwd });
    const { run: inMemory } = await simulateAndJudge(asked.plan, asked.system);
    const stored = readFileSync(directory.historyFile, "utf8").trimEnd().split("\n");
    expect(stored.map((line) => JSON.parse(line) as unknown)).toMatchObject(inMemory.events);
    expect(readFileSync(directory.traceFile, "utf8")).toMatch(/"what":"log".*leader/);
    const logs = ["n0", "n1", "n2"].map((node) => readFileSync(join(directory.path, "nodes", node, "log.txt"), "utf8"));
    expect(logs.join("")).toMatch(/leader/);
  });
}
