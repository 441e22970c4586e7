// Each test keeps a bug that `npm run chaos` looks for at random.
import { existsSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { useOwnRegistry } from "../cluster/local/testing/own-registry.js";
import { draftOf } from "../common/index.js";
import { isolateCleaning, minos, processesWith, startMinos, temporaryFolder } from "./testing/minos.js";

const long = "--nodes 3 --keys 1 --rate 10 --nemesis none --time-limit 3m".split(" ");
const namesIn = (folder: string): string => readdirSync(folder, { recursive: true }).join();
const patient = { timeout: 60_000 };

test("the run of a killed campaign ends by itself, with a verdict", async () => {
  const cwd = temporaryFolder();
  const { child } = startMinos(["campaign", ...long, "--seed", "1..2", "--parallel", "1"], { cwd });
  await expect.poll(() => namesIn(cwd), patient).toContain("history.jsonl");
  child.kill("SIGKILL");
  // The run is judged after its nodes have ended, by a process whose command does not name the folder.
  await expect.poll(() => namesIn(cwd), patient).toContain("verdict.json");
  await expect.poll(() => processesWith(cwd), patient).toEqual([]);
});

test("Ctrl-C just after a run's verdict keeps the violation in the campaign's result", async () => {
  const cwd = temporaryFolder();
  const args = "campaign --mutant M15 --nodes 3 --keys 1 --nemesis none --time-limit 3m --seed 1..1".split(" ");
  const { child, ended } = startMinos(args, { cwd });

  await expect.poll(() => namesIn(cwd), { ...patient, interval: 5 }).toMatch(/verdict\.json(?:,|$)/);
  child.kill("SIGINT");

  expect(await ended).toMatchObject({ code: 1 });
});

test("Ctrl-C during the boot is no crash", async () => {
  const started = startMinos(["run", ...long], { cwd: temporaryFolder() });
  await started.errMatches(/run \S+ in /);
  started.child.kill("SIGINT");
  expect(await started.ended).toMatchObject({ code: 2 });
});

test("a signal during the build of a mutant leaves no temporary files", async () => {
  const cwd = useOwnRegistry();
  const builds = () => readdirSync(join(cwd, `minos-${process.getuid?.()}`, "tmp"));
  const args = ["run", ...long, "--mutant", "M15", "--on-violation", "continue"];
  const { child, ended } = startMinos(args, { cwd });
  await expect.poll(builds, { ...patient, interval: 5 }).toHaveLength(1);
  child.kill("SIGTERM");
  await ended;
  expect(builds()).toEqual([]);
});

test("clean removes the drafts of dead processes from the results folder, and nothing else", async () => {
  isolateCleaning();
  const cwd = temporaryFolder();
  const dead = 2 ** 22 + 1;
  const kept = [draftOf("a/plan.json"), draftOf("a/nodes/n1/data/node.json", dead), `notes.${dead}.tmp`];
  const all = [...kept, draftOf("a/summary.html", dead), draftOf(".latest", dead)];
  const pathOf = (name: string): string => join(cwd, "results", name);
  for (const path of all.map(pathOf)) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, "");
  }
  expect(await minos(["clean"], { cwd })).toMatchObject({ code: 0 });
  expect(all.filter((name) => existsSync(pathOf(name)))).toEqual(kept);
});
