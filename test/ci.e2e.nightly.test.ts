// Tests `minos ci` on copies of this repository's regressions. It passes on the store, and fails on
// a weakened regression or a mutant. A run on real processes can be a regression too.
// action.e2e.nightly.test.ts has the green result of the whole command.
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { checksOf, readRegressions } from "../campaign/index.js";
import { documentOf, minos, lenientRequirements, startMinos, temporaryFolder } from "./testing/minos.js";
import { turnsRed } from "./testing/turns-red.js";
import { unwrapped } from "./testing/unwrapped.js";

const own = resolve("system/store/regressions");

test("the seeds of a commit go on until their time is up, and pass on the store", async () => {
  const regressions = readRegressions(own).filter(({ name }) => name === "m13");
  const { signal } = new AbortController();
  const context = { executable: resolve("dist/cli/main.js"), resultsFolder: temporaryFolder(), signal };
  const [check] = await checksOf({ regressions, parts: ["seeds of this commit"], commit: "a commit" }, context);

  expect(await check?.perform(4_000)).toMatchObject({ kind: "passed" });
});

test("an interrupted run is unknown, however many unknown results are allowed", async () => {
  const cwd = temporaryFolder();
  cpSync(join(own, "m13"), join(cwd, "regressions", "m13"), { recursive: true });
  const running = startMinos(["ci", "--budget", "5m", "--allow-unknown", "50"], { cwd });
  await running.errMatches(/m13: passed/);
  running.child.kill("SIGINT");
  const ended = await running.ended;
  expect([ended.code, unwrapped(ended.out)], ended.err).toEqual([
    2,
    expect.stringMatching(/^UNKNOWN .*\n.*interrupted/),
  ]);
});

test("a regression whose schedule no longer reaches its events is ineffective, with a warning at its file", async () => {
  const cwd = temporaryFolder();
  cpSync(join(own, "m03"), join(cwd, "regressions", "m03"), { recursive: true });
  const path = join(cwd, "regressions", "m03", "replay.json");
  const replay = JSON.parse(readFileSync(path, "utf8")) as {
    readonly plan: { readonly nemesis: object };
  };
  const nemesis = { ...replay.plan.nemesis, faults: [], options: {} };
  writeFileSync(path, JSON.stringify({ ...replay, plan: { ...replay.plan, nemesis } }));
  const ended = await minos(["ci", "--only", "m03"], { cwd, environment: { GITHUB_ACTIONS: "true" } });
  expect(unwrapped(ended.out)).toMatch(
    /^UNKNOWN +m03: .*\nwhy +unknown: ineffective: .*does not reach the required events/,
  );
  expect(ended.err).toMatch(/^::warning file=regressions\/m03\/regression.json,title=m03%3A ineffective::/m);
  expect(ended.code).toBe(2);
});

test("a known-bad patch that breaks nothing is reported and fails, even if unknown results are allowed", async () => {
  const cwd = temporaryFolder();
  const name = "status-before-durable";
  cpSync(join(own, name), join(cwd, "regressions", name), { recursive: true });
  const path = join(cwd, "regressions", name, `${name}.json`);
  const patch = JSON.parse(readFileSync(path, "utf8")) as { readonly find: string };
  // A patch that only adds a comment is refused, so this one says the same in other words.
  writeFileSync(path, JSON.stringify({ ...patch, replace: patch.find.replace("> 0;", ">= 1;") }));
  const ended = await minos(["ci", "--only", name, "--allow-unknown", "100"], { cwd });
  expect(unwrapped(ended.out)).toMatch(
    /^UNKNOWN .*\nwhy +unknown: ineffective: its known-bad build .* is not detected any more/,
  );
  expect(ended.code).toBe(2);
});

// ci.e2e.test.ts has a violation that operations show. A crash has none.
turnsRed([["M22", "crash"]]);

test("a regression can run on real processes: the store passes, and fails with the bug", async () => {
  const cwd = temporaryFolder();
  const folder = join(cwd, "regressions", "follower-reads");
  mkdirSync(folder, { recursive: true });
  const plan = { on: "local", nodes: 3, time_limit_ms: 5_000, nemesis: "none", requirements: lenientRequirements };
  writeFileSync(join(folder, "plan.json"), JSON.stringify(plan));
  const regression = {
    format: "minos-regression",
    version: 1,
    kind: "repeats",
    title: "Followers answered reads from their own copy.",
    took_ms: 20_000,
    known_bad: "M15",
    classes: ["stale read"],
    measured: { failures: 5, trials: 5, clusters: 5 },
    effects: [],
    clean: { trials: 1, clusters: 1 },
  };
  writeFileSync(join(folder, "regression.json"), JSON.stringify(regression));
  const ended = await minos(["ci", "--only", "follower-reads", "--json"], { cwd });
  expect(documentOf(ended), ended.err).toMatchObject({ passed: true, checks: [{ outcome: "passed" }] });
});
