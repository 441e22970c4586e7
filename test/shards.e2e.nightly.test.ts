// Runs the workers of a job as processes on this machine, and then its last step.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { documentOf, minos, startMinos, temporaryFolder, type Ended } from "./testing/minos.js";

/** A document without its times and paths. */
const timeless = (ended: Ended): unknown =>
  JSON.parse(ended.out, (name, value: unknown) =>
    /^(?:\w+_ms|began|updated|states_over_time|directory|report|replay|kept)$/.test(name) && name !== "simulated_ms"
      ? undefined
      : value,
  );

test("four workers find exactly what one finds with the same seeds, although one is killed", async () => {
  const cwd = temporaryFolder();
  const seeds = "hunt --seed 1 --runs 16 --mutant M14 --keep-going --parallel 1 --time-limit 4s --budget 1h".split(" ");
  const worker = (index: number) => startMinos([...seeds, "--job", "night", "--shard", `${index}/4`], { cwd });
  const one = await minos([...seeds, "--json"], { cwd });
  const { results } = documentOf(one) as { results: readonly { seed: number; valid: unknown }[] };
  const found = results.filter(({ valid }) => valid === false);
  const unlucky = (((found[0]?.seed ?? 1) - 1) % 4) + 1;
  const killed = worker(unlucky);
  await killed.errMatches(/run \d+ +VIOLATION/);
  killed.child.kill("SIGKILL");
  await killed.ended;
  const early = await minos(["merge", "results/hunts/night", "--json"], { cwd });
  expect([early.code, documentOf(early)["missing_shards"]]).toEqual([1, expect.arrayContaining([(unlucky % 4) + 1])]);
  const last = minos(["merge", "results/hunts/night", "--wait", "10m", "--json"], { cwd });
  const workers = await Promise.all([1, 2, 3, 4].map((index) => worker(index).ended));
  expect(workers.map(({ code }) => code)).toEqual([0, 0, 0, 0]);
  expect(workers[unlucky - 1]?.err).toMatch(/\d+ ended before/);
  expect(timeless(await last)).toEqual(timeless(one));
  expect((await last).code).toBe(1);
});

test("a hunt that ran out of time resumes with the seeds that it lacks", async () => {
  const cwd = temporaryFolder();
  const first = await minos("hunt --seed 1 --runs 3 --time-limit 2s --budget 1ms --json".split(" "), { cwd });
  expect([first.code, documentOf(first)["not_run"]]).toEqual([2, 3]);
  expect((await minos(["merge", "results/hunts/latest"], { cwd })).err).toContain("is a whole hunt");
  const second = await minos("hunt --resume latest --budget 1h --parallel 1 --json".split(" "), { cwd });
  expect(documentOf(second)).toMatchObject({ hunt: { first_seed: 1 }, runs: 3, not_run: 0 });
});

/** No runner is this punctual, so each run of this plan is starved. */
const starving = {
  on: "local",
  nodes: 3,
  time_limit_ms: "1s",
  nemesis: "none",
  requirements: { max_runner_lag_ms: 0.000_001 },
};

test.each([
  ["once, if Minos chose how many run at a time", [], 2],
  ["never, if the user chose that", ["--parallel", "2"], 1],
])("a campaign on one machine repeats its starved runs %s", async (_, flags, attempts) => {
  const cwd = temporaryFolder();
  writeFileSync(join(cwd, "c.json"), JSON.stringify({ matrix: [{ plan: starving, seed: "1..2" }] }));
  const ended = await minos(["campaign", "c.json", "--json", "--events", "events.ndjson", ...flags], { cwd });
  expect(documentOf(ended), ended.err).toMatchObject({
    exit_code: 2,
    starved: 2,
    results: [{ attempts }, { attempts }],
  });
  const events = readFileSync(join(cwd, "events.ndjson"), "utf8");
  for (const type of ["run-started", "run-ended"])
    expect(events.match(new RegExp(`"type":"${type}","run":`, "g")), events).toHaveLength(2 * attempts);
});

test("a starved run of a job is repeated once, by the last step", async () => {
  const cwd = temporaryFolder();
  const matrix = [{ plan: starving }, { plan: { on: "simulation", nodes: 3, nemesis: "none", time_limit_ms: "2s" } }];
  writeFileSync(join(cwd, "c.json"), JSON.stringify({ matrix }));
  const on = (machine: string, args: string) =>
    minos(args.split(" "), { cwd, environment: { MINOS_MACHINE: machine } });
  for (const [at, machine] of ["one", "two"].entries()) {
    const worker = await on(machine, `campaign c.json --job night --shard ${at + 1}/2`);
    expect(worker.code, worker.err).toBe(0);
  }
  const last = await on("last", "merge results/campaigns/campaign/night --wait 1m --repeat-starved --json");
  const [row] = documentOf(last)["results"] as { report: string; starved_before: { report: string } }[];
  expect(row, last.err).toMatchObject({
    attempts: 2,
    machine: { name: "last" },
    starved_before: { machine: { name: "one" } },
  });
  expect([last.code, existsSync(row?.report ?? ""), existsSync(row?.starved_before.report ?? "")]).toEqual([
    2,
    true,
    true,
  ]);
  expect(JSON.parse(readFileSync(join(row?.report ?? "", "../machine.json"), "utf8"))).toMatchObject({
    name: "last",
  });
});

test("after a job's deadline its workers start nothing, and the page names their shards", async () => {
  const cwd = temporaryFolder();
  const args = "campaign --on simulation --seed 1..2 --budget 0ms --job night --shard 2/2".split(" ");
  expect((await minos(args, { cwd })).code).toBe(0);
  const last = await minos(["merge", "results/campaigns/register/night", "--wait", "1ms"], { cwd });
  expect([last.code, last.out]).toEqual([2, expect.stringContaining("Missing shards: 1..2.")]);
  expect(last.err).toMatch(/the job began .+ ago/);
  const byHand = await minos("campaign --resume results/campaigns/register/night --budget 0ms".split(" "), { cwd });
  expect([byHand.code, byHand.out]).toEqual([2, expect.stringContaining("Missing shards: 1..2.")]);
});

test("a violation counts although the results folder does not take the files of its run", async () => {
  const cwd = temporaryFolder();
  const plan = { on: "simulation", nodes: 3, nemesis: "none", time_limit_ms: "2s", canary: "dropped-put" };
  writeFileSync(join(cwd, "c.json"), JSON.stringify({ matrix: [{ plan, seed: "2" }] }));
  const folder = join(cwd, "results/campaigns/campaign/night");
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "run-0001"), "in the way");
  const worker = await minos("campaign c.json --job night --shard 1/1".split(" "), { cwd });
  const last = await minos(["merge", folder], { cwd });
  expect([worker.code, last.code], worker.err).toEqual([0, 1]);
  expect(last.out.replaceAll(/\s+/g, " ")).toContain("The files of run-0001 could not be stored");
});

test("a shard of a hunt takes --time-limit without --budget", async () => {
  const args = "hunt --seed 1 --runs 2 --time-limit 2s --shard 2/2 --json".split(" ");
  expect(documentOf(await minos(args, { cwd: temporaryFolder() }))).toMatchObject({ runs: 1, not_run: 0 });
});

test("--canary adds the canary to a campaign file", async () => {
  const cwd = temporaryFolder();
  writeFileSync(join(cwd, "c.json"), JSON.stringify({ matrix: { seed: "1..2" } }));
  const args = "campaign c.json --on simulation --canary --budget 0ms --job night --shard 2/2 --json".split(" ");
  await minos(args, { cwd });
  const merged = await minos(["merge", "results/campaigns/campaign/night", "--json"], { cwd });
  expect(documentOf(merged)).toMatchObject({ canary: { caught: 0, of: 7 } });
});
