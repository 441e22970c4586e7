// Kills the processes that the runs of a campaign share, and gives a campaign a module that blocks and throws. No such
// accident may give a wrong verdict, lose a find, or leave a process behind.
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import type { Summary } from "../campaign/index.js";
import { operatingSystem } from "../cluster/index.js";
import { packageInfo } from "../common/index.js";
import { hostCommand, judgeCommand } from "../run/index.js";
import { isNightly } from "./testing/cases.js";
import { documentOf, isolateCleaning, lenientRequirements, startMinos, temporaryFolder } from "./testing/minos.js";

const patiently = { timeout: 100_000, interval: 100 };

const plan = { on: "local", nodes: 3, keys: 1, seed: 1, requirements: lenientRequirements };
const short = { nemesis: "none", plan: { time_limit_ms: "3s", keys: 4, rate_per_s: 40 } };
const endless = { nemesis: "none", plan: { time_limit_ms: "600s", rate_per_s: 40 } };
const withBug = { nemesis: "none", mutant: "M15" };

/** Starts a campaign with one run for each entry, two at a time. */
function startCampaign(matrix: readonly object[], cwd = temporaryFolder()) {
  isolateCleaning();
  writeFileSync(join(cwd, "campaign.json"), JSON.stringify({ plan, matrix }));
  const args = ["campaign", "campaign.json", "--parallel", "2", "--json"];
  const started = startMinos(args, { cwd, environment: { FOLDER_OF_TEST: cwd } });

  /** The helpers inherit the test's variable, and the nodes have the folder among their arguments. */
  function pidsWith(word: string): readonly number[] {
    const table = operatingSystem.processesSync();
    const isOurs = (pid: number) => `${table.environmentOf(pid).join()} ${table.commandOf(pid)}`.includes(cwd);
    return [...table.pids()].filter((pid) => isOurs(pid) && table.commandOf(pid).includes(word));
  }

  return {
    pidsWith,
    historiesWith: (text: string): readonly string[] =>
      globSync("results/campaigns/*/2*Z/run-*/2*Z/history.jsonl", { cwd }).filter((path) =>
        readFileSync(join(cwd, path), "utf8").includes(text),
      ),
    signal(word: string, signal: NodeJS.Signals): void {
      const pids = pidsWith(word);
      expect(pids).toHaveLength(1);
      for (const pid of pids) process.kill(pid, signal);
    },
    async results(): Promise<Summary["results"]> {
      const { results } = documentOf(await started.ended) as unknown as Summary;
      await expect.poll(() => pidsWith("")).toEqual([]);
      return results;
    },
  };
}

test("a killed host loses no violation, calls no run valid, and is replaced", async () => {
  const failing = { ...withBug, plan: { time_limit_ms: "600s", on_violation: "continue" } };
  const { historiesWith, signal, results } = startCampaign([failing, endless, short]);
  await expect.poll(() => historiesWith("live-violation"), patiently).toHaveLength(1);
  await expect.poll(() => historiesWith('"type":"ok"'), patiently).toHaveLength(2);

  signal(hostCommand, "SIGKILL");

  expect(await results()).toMatchObject([
    { exit_code: 1, valid: false, report: expect.stringMatching(/report\.html$/) as string },
    { exit_code: 2, error: { code: "killed" } },
    { exit_code: 0, valid: true },
  ]);
});

if (isNightly) {
  test("the death of the proxies' process makes all its runs unknown, and later runs get a new one", async () => {
    const { historiesWith, signal, results } = startCampaign([endless, { ...endless, seed: 2 }, short]);
    await expect.poll(() => historiesWith('"type":"ok"'), patiently).toHaveLength(2);

    signal("toxiproxy", "SIGKILL");

    const withoutProxy = { valid: "unknown", summary: expect.stringContaining("proxy died") as string };
    expect(await results()).toMatchObject([withoutProxy, withoutProxy, { valid: true }]);
  });

  test("a judge that hangs keeps no other run waiting, and its death loses no verdict", async () => {
    const failing = { ...withBug, plan: { time_limit_ms: "600s" } };
    const { historiesWith, pidsWith, signal, results } = startCampaign([failing, short]);
    await expect.poll(() => pidsWith(judgeCommand), patiently).toHaveLength(1);
    const [hanging] = pidsWith(judgeCommand);

    // The first run that ends goes to the stopped judge, and the other one needs a further judge.
    signal(judgeCommand, "SIGSTOP");
    await expect.poll(() => historiesWith('"phase":"end"'), patiently).toHaveLength(1);
    process.kill(hanging ?? expect.fail("no judge"), "SIGKILL");

    expect(await results()).toMatchObject([{ valid: false }, { valid: true }]);
  });

  test("a module that blocks and then throws has a process of its own, and harms no other run", async () => {
    const cwd = temporaryFolder();
    const library = pathToFileURL(join(packageInfo().root, "dist/library/index.js"));
    const module = `
      import { existsSync, writeFileSync } from "node:fs";
      import { store } from "${library.href}";
      const connect = () => {
        if (!existsSync("command.txt")) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5000);
        writeFileSync("command.txt", process.argv[2]);
        return new Promise(() => setTimeout(() => { throw new Error("broken"); }));
      };
      export default async () => ({ ...(await store()), connect });`;
    writeFileSync(join(cwd, "broken.mjs"), module);

    const broken = { ...short, plan: { ...short.plan, system: "./broken.mjs", concurrency: 3 } };
    const { results } = startCampaign([broken, short], cwd);

    const ofModule = { valid: "unknown", summary: expect.stringContaining("broken.mjs failed") as string };
    expect(await results()).toMatchObject([ofModule, { valid: true }]);
    expect(readFileSync(join(cwd, "command.txt"), "utf8")).toBe("run");
  });
}
