// The printed command repeats the run: with flags if possible, else with the stored plan.
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { temporaryFolder } from "../test/testing/minos.js";
import { parsePlanFile } from "./plan-file.js";
import { controlLine, prepareRun } from "./prepare.js";
import { rerunLine } from "./rerun.js";
import "../system/extension.js";
import "../extensions/maelstrom/extension.js";

const settings = { toxiproxy: null, baseImage: null };
const planFile = join(process.cwd(), "results", "x", "plan.json");
const lineFor = async (flags: object, file: string | null): Promise<string> => {
  const request = {
    flags: { on: "simulation", seed: 7, ...flags },
    file: file === null ? null : parsePlanFile(file, "p"),
  };
  const { plan, provenance } = await prepareRun(request, settings);
  return rerunLine(plan, provenance, planFile);
};

test("the command has only the flags that differ from their defaults", async () => {
  expect(await lineFor({ nodes: 3, time_limit_ms: 5_500 }, null)).toBe(
    "minos run --on simulation --nodes 3 --time-limit 5500ms --seed 7",
  );
});

test("the control of a run with a client command is the same run without it", async () => {
  const { plan, provenance } = await prepareRun(
    { flags: { on: "simulation", nodes: 3, seed: 7 }, file: null },
    settings,
  );
  const withClient = { ...provenance, client: { value: "./client", from: "flag" } } as const;
  expect(await controlLine(plan, provenance)).toBeUndefined();
  expect(await controlLine({ ...plan, client: "./client" }, withClient)).toBe(
    "minos run --on simulation --workload register --nodes 3 --seed 7",
  );
});

test.for([
  ["the control of a database is serializable, so that a weak level cannot make it fail", {}, "serializable"],
  ["the control keeps a level that the user has set", { settings: "isolation=read-committed" }, "read-committed"],
] as const)("%s", async ([, given, level]) => {
  const example = pathToFileURL(resolve("examples/primary-backup.mjs"));
  const system = join(temporaryFolder(), "database.mjs");
  const module = `import system from "${example.href}";
    export const settings = { isolation: "repeatable-read" };
    export default () => system;`;
  writeFileSync(system, module);
  const { plan, provenance } = await prepareRun({ flags: { system, nodes: 3, ...given }, file: null }, settings);

  expect(await controlLine({ ...plan, client: "./client" }, provenance)).toContain(`--set isolation=${level}`);
});

test("no control is suggested if the system's own client lacks the workload", async () => {
  const flags = { on: "simulation", nodes: 3, seed: 7 };
  const { plan, provenance } = await prepareRun({ flags, file: null }, settings);
  const withClient = { ...plan, client: "./client", workload: { name: "log", options: {} } };

  expect(await controlLine(withClient, provenance)).toBeUndefined();
});

test("options from a plan file become flags", async () => {
  expect(await lineFor({}, "nodes: 3\nrate_per_s: 50")).toBe("minos run --on simulation --nodes 3 --rate 50 --seed 7");
});

const fault = '{"kind":"kill","target":{"by":"leader","group":0},"at_ms":1000,"for_ms":1500}';
test.each([
  ["a schedule of one's own", `nemesis: {faults: [${fault}]}`],
  ["requirements", "requirements: {completed_operations: 5}"],
])("flags cannot express %s, so the command names the stored plan", async (_, file) => {
  expect(await lineFor({}, file)).toBe(`minos run --plan ${join("results", "x", "plan.json")}`);
});

test.each([
  [1_000, 1_000],
  [3_000, 1_500],
  [60_000, 2_000],
])("a program's run of %i ms is starved if the runner stands still for over %i ms", async (timeMs, lagMs) => {
  const flags = { program: "examples/maelstrom/node.js", workload: "echo", time_limit_ms: timeMs };
  const { plan } = await prepareRun({ flags, file: null }, settings);
  expect(plan.requirements.max_runner_lag_ms).toBe(lagMs);
});

test("the command repeats the highest rate", async () => {
  expect(await lineFor({ on: "local" }, "rate_per_s: max")).toBe("minos run --on local --rate max --seed 7");
});
