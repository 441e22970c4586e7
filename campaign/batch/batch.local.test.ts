// Tests a batch with real threads, and with processes of a stub that stands for `minos`.
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { huntPlan } from "../../extensions/simulation/hunt/hunt-plan.js";
import { batch, type BatchOptions, type RunRequest } from "./batch.js";
import { loadBuild } from "../../plan/index.js";
import { runInProcess } from "./process.js";
import { SetupWarnings } from "./setup-warnings.js";
import { deterministicOf } from "../../extensions/simulation/index.js";

const { signal } = new AbortController();

async function all<O extends RunRequest>(requests: Iterable<O>, options: Partial<BatchOptions<O>> = {}) {
  const runs = [];
  for await (const [, run] of batch(requests, { workers: 1, signal, ...options })) runs.push(run);
  return runs;
}

const build = { system: "store" };
const system = await loadBuild(build, "simulation");
const base = { system, deterministic: await deterministicOf(system), timeLimitMs: 2000, ratePerS: 20 };
const requestOf = (seed: number) => ({ plan: huntPlan(seed, base), build });

test("an endless batch takes a request only after the summaries before it, and a failure is a summary", async () => {
  const seen: unknown[] = [];
  function* requests() {
    yield { ...requestOf(1), build: { system: "nowhere" } };
    for (let seed = 2; ; seed += 1) {
      seen.push("taken");
      yield requestOf(seed);
    }
  }
  for await (const [{ plan }, run] of batch(requests(), { workers: 1, signal })) {
    seen.push([run.seed, run.error?.code ?? (run.sizes?.operations ?? 0) > 0]);
    if (plan.seed === 3) break;
  }
  expect(seen).toEqual([[1, "usage"], "taken", [2, true], "taken", [3, true]]);
});

test("a thread that does not answer is a crash, and the signal drops a simulated run", async () => {
  expect(await all([requestOf(1)], { hangMs: 1 })).toMatchObject([{ exit_code: 255, error: { code: "hung" } }]);
  const stop = new AbortController();
  const onStart = (): void => queueMicrotask(() => stop.abort());
  expect(await all([requestOf(1), requestOf(2)], { signal: stop.signal, onStart })).toEqual([]);
});

test("only a process whose exit code and document agree has a verdict", async () => {
  const folder = mkdtempSync(join(tmpdir(), "minos-batch-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const executable = join(folder, "minos.cjs");
  writeFileSync(executable, "console.log(process.argv[3]); process.exitCode = Number(process.argv[4]);");
  const answers = ['{"valid":true} 0', '{"valid":false} 1', '{"valid":true} 1', "{} 0", "torn 0", "{} 254"];
  const requests = answers.map((answer) => ({ args: answer.split(" ") }));
  const runs = await all(requests, { executable });
  expect(runs.map((run) => run.exit_code)).toEqual([0, 1, 255, 255, 255, 254]);
  expect(runs.map((run) => run.valid).slice(2)).not.toContain(true);
  expect(await all(requests, { executable, budgetMs: 0 })).toEqual([]);
});

test("a command gathers the warnings about the set-up from all of its batches, and from no others", async () => {
  const folder = mkdtempSync(join(tmpdir(), "minos-batch-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const executable = join(folder, "minos.cjs");
  writeFileSync(executable, "console.log(JSON.stringify({ valid: true, setup_warnings: process.argv.slice(3, -1) }));");
  const runWith = (...args: readonly string[]) => all([{ args }], { executable });
  const warnings = new SetupWarnings();

  const own = warnings.gather(async () => [await runWith("sms", "mail"), await runWith("mail", "pay")]);
  await Promise.all([own, runWith("foreign")]);

  expect(warnings.list()).toEqual(["mail", "pay", "sms"]);
});

/** A stub that boots and then waits. With the argument `judges`, it answers Ctrl-C with a violation. */
const stuckRun = `
  const [command, behaviour, stuckAfterMs] = process.argv.slice(2);
  if (command === "clean") {
    require("node:fs").writeFileSync(__filename + ".cleaned", "");
    process.exit(0);
  }
  process.on("SIGINT", () => {
    if (behaviour === "judges") process.stdout.write('{"valid":false}', () => process.exit(1));
    if (behaviour === "dies") process.kill(process.pid, "SIGKILL");
  });
  process.send({ stuckAfterMs: Number(stuckAfterMs) });
  setInterval(() => undefined, 1000);
`;

function writeStuckRun(): string {
  const folder = mkdtempSync(join(tmpdir(), "minos-batch-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const executable = join(folder, "minos.cjs");
  writeFileSync(executable, stuckRun);
  return executable;
}

test("a run that dies after its boot and after Ctrl-C still counts, and its nodes are removed", async () => {
  const executable = writeStuckRun();
  const stop = new AbortController();
  const options = { executable, signal: stop.signal, onHeartbeat: () => stop.abort() };

  const run = await runInProcess({ args: ["dies", "60000"] }, options);

  expect(run?.error?.code).toBe("killed");
  expect(existsSync(`${executable}.cleaned`)).toBe(true);
});

test("a stuck process is ended, and keeps its violation if it can still tell of it", async () => {
  const executable = writeStuckRun();
  const requests = [{ args: ["ignores", "10"] }, { args: ["judges", "4000"] }];

  const runs = await all(requests, { executable });

  expect(runs).toMatchObject([
    { exit_code: 255, error: { code: "hung" } },
    { exit_code: 1, valid: false },
  ]);
});
