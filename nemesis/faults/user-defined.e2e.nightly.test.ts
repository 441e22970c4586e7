// A user's fault as a user runs it: the example on real nodes, and a module on the command line.
import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { expect, test } from "vitest";
import { payloadOf } from "../../reports/testing/payload-of.js";
import type { Plan } from "../../run/index.js";
import { isolateCleaning, minos, temporaryFolder } from "../../test/testing/minos.js";
import { itemAt } from "../../history/index.js";
import { faultsOf } from "../schedule.js";
import { namesOf } from "./roles.js";

const planIn = (folder: string) => JSON.parse(readFileSync(join(folder, "plan.json"), "utf8")) as Plan;
const faultsIn = (folder: string) => payloadOf(readFileSync(join(folder, "report.html"), "utf8")).payload.faults;

test.runIf(process.platform === "linux")("the example's fault is drawn, confirmed, reported and repeated", () => {
  const example = resolve("examples/library/own-fault.mjs");
  expect(readFileSync(example, "utf8").trimEnd().split("\n").length).toBeLessThanOrEqual(25);
  isolateCleaning();
  const cwd = temporaryFolder();
  const ran = spawnSync(process.execPath, [example], { cwd, encoding: "utf8" });
  expect([ran.status, ran.stderr]).toEqual([0, ""]);
  const folders = [...ran.stdout.matchAll(/^.*report\.html$/gm)].map(([path]) => resolve(cwd, dirname(path)));
  expect(new Set(folders).size).toBe(2);

  const flood = itemAt(faultsOf(planIn(itemAt(folders, 0)).nemesis), 0);
  const sockets = Number(Reflect.get(flood, "sockets"));
  for (const folder of folders) {
    expect(faultsOf(planIn(folder).nemesis)).toEqual([flood]);
    expect(faultsIn(folder)).toMatchObject([
      { title: `flood, sockets ${sockets}`, targets: namesOf(flood), state: "confirmed" },
    ]);
  }
});

const moduleWith = (faults: string): string => `
  import { defineFault, store } from "minos-suite";
  const nap = defineFault({
    kind: "nap",
    async start({ processes }, [node]) {
      const is = (state) => async () => (await processes.observe(node)).state === state;
      await processes.pause(node);
      return { seenOn: is("paused"), heal: () => processes.resume(node), seenOff: is("running") };
    },
  });
  export default { ...(await store()), faults: ${faults} };`;

test("the fault of a module's system has a name for --nemesis, and its stored plan needs that module", async () => {
  const cwd = temporaryFolder();
  mkdirSync(join(cwd, "node_modules"));
  symlinkSync(resolve("."), join(cwd, "node_modules", "minos-suite"));
  writeFileSync(join(cwd, "system.mjs"), moduleWith("[nap]"));
  const load = "--on simulation --nodes 3 --seed 1 --time-limit 10s --rate 10 --keys 1".split(" ");
  const first = await minos(["run", "--system", "./system.mjs", "--nemesis", "kill,nap", ...load], { cwd });
  expect(first.code, first.err).toBe(0);
  const folder = join(cwd, "results/latest");
  expect(
    faultsIn(folder)
      .map(({ title }) => title)
      .toSorted(),
  ).toEqual(["kill", "nap"]);

  const repeat = ["run", "--plan", join(folder, "plan.json"), "--allow-code", "--results", "again"];
  expect((await minos(repeat, { cwd })).code).toBe(0);
  expect(faultsIn(join(cwd, "again/latest"))).toEqual(faultsIn(folder));

  writeFileSync(join(cwd, "system.mjs"), moduleWith("[]"));
  const refused = await minos(repeat, { cwd });
  expect([refused.code, refused.err]).toEqual([254, expect.stringContaining("add it to `faults` of the system")]);
});
