// Tests the runs, the error locations and the hash of campaign files.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import { campaignOf, readCampaign, readCampaignFile } from "./campaign-file.js";
import { cellTitle, hashOf } from "../record/header.js";
import { campaignWork } from "../testing/records.js";
import "../../extensions/objects/extension.js";

const folder = mkdtempSync(join(tmpdir(), "minos-campaign-file-"));
afterAll(() => rmSync(folder, { recursive: true }));

function fileOf(text: string, name = "c.yaml"): string {
  const path = join(folder, name);
  writeFileSync(path, text);
  return path;
}

const titles = (value: unknown): readonly string[] => campaignOf(value).cells.map(cellTitle);

test("every combination is a run, seeds vary fastest, and each knows the plan that it starts from", () => {
  const { cells, plans } = campaignOf({
    plan: { time_limit_ms: "5s", nodes: 3 },
    matrix: [
      { workload: ["register", "mixed"], nemesis: ["none"], on: ["local", "docker"], seed: "1..2" },
      { workload: "mutex", plan: { time_limit_ms: "9s" } },
    ],
  });
  expect(cells.map(cellTitle)).toEqual([
    "register none on local seed 1",
    "register none on local seed 2",
    "mixed none on local seed 1",
    "mixed none on local seed 2",
    "register none on docker seed 1",
    "register none on docker seed 2",
    "mixed none on docker seed 1",
    "mixed none on docker seed 2",
    "mutex",
  ]);
  expect(cells.map(({ entry }) => entry)).toEqual([0, 0, 0, 0, 0, 0, 0, 0, 1]);
  expect(plans).toEqual([
    { time_limit_ms: "5s", nodes: 3 },
    { time_limit_ms: "9s", nodes: 3 },
  ]);
});

test("what is excluded is not run, and a budget of runs takes the first", () => {
  const matrix = { workload: ["register", "mixed"], nemesis: ["none", "brutal"], seed: [1, 2] };
  const exclude = [
    { workload: "mixed", nemesis: "brutal" },
    { workload: "register", seed: 2 },
  ];
  expect(titles({ matrix, exclude })).toEqual([
    "register none seed 1",
    "register brutal seed 1",
    "mixed none seed 1",
    "mixed none seed 2",
  ]);
  expect(titles({ matrix, exclude, budget: { runs: 2 } })).toHaveLength(2);
});

test("equal runs have one hash; another plan, run or order has another", () => {
  const hash = (value: unknown): string => {
    const { name, plans, cells, canary } = campaignOf(value);
    return hashOf({ work: { ...campaignWork(1, { canary }), name, plans, cells }, shards: null });
  };
  const matrix = { workload: ["register", "mixed"] };
  expect(hash({ matrix })).toBe(hash({ matrix, parallel: 2, budget: { time: "1h" } }));
  const all = [
    { matrix },
    { matrix: { workload: ["mixed", "register"] } },
    { matrix, plan: { nodes: 3 } },
    { matrix: { ...matrix, seed: 1 } },
    { matrix, canary: true },
    { matrix, name: "other" },
  ];
  expect(new Set(all.map(hash)).size).toBe(all.length);
});

describe("errors name their location", () => {
  test.each([
    ["name: x\n", /c\.yaml.*lacks the field "matrix"/],
    [
      "name: x\nmatrix:\n  workloads: register\n",
      /c\.yaml:3: matrix\.workloads: unknown field workloads; use workload,/,
    ],
    ["matrix:\n  workload: [registr]\n", /c\.yaml:2: matrix\.workload: unknown workload "registr"; use register, /],
    ["matrix:\n  on: [moon]\n", /c\.yaml:2: matrix\.on.*moon/],
    [
      "matrix:\n  nemesis: [gentle, brutl]\n",
      /c\.yaml:2: matrix\.nemesis: unknown preset, family or kind of fault "brutl"/,
    ],
    ["matrix:\n  seed: 5..1\n", /c\.yaml:2: matrix\.seed.*not a range/],
    ["matrix: {}\nplan:\n  nodez: 3\n", /c\.yaml:3: plan: nodez: no plan has this field/],
    ["matrix: {}\nname: Big\n", /c\.yaml:2: name: expected lower-case/],
    ["matrix: {}\nbudget: {runs: 0}\n", /c\.yaml:2: budget\.runs: expected a whole number of at least 1/],
    ["matrix: {}\nbudget: {time: 5}\n", /c\.yaml:2: budget\.time: expected a duration/],
    ["matrix: {}\ncanary: maybe\n", /c\.yaml:2: canary: expected true or false/],
    ["matrix: {}\nexclude: [{nodes: 3}]\n", /c\.yaml:2: exclude\.0\.nodes: unknown field nodes/],
    [
      "matrix: {workload: [mixed]}\nexclude: [{workload: mixedd}]\n",
      /c\.yaml:2: exclude\.0: {"workload":"mixedd"} matches no run of the matrix/,
    ],
    ["matrix: {workload: [mixed]}\nexclude: [{}]\n", /c\.yaml:2: exclude\.0: {} matches no run of the matrix/],
    ["matrix: [\n", /c\.yaml is neither YAML nor JSON.*line/s],
    ["matrix: {workload: [mixed]}\nexclude: [{workload: mixed}]\n", /has no runs/],
  ])("%j", (text, message) => {
    expect(() => readCampaignFile(fileOf(text))).toThrow(message);
  });
});

test("a module's default export is a campaign, in TypeScript too", async () => {
  const text =
    "const seeds: number[] = [7];\nexport default { name: 'typed', matrix: { workload: ['mixed'], seed: seeds } };\n";
  const { name, cells } = await readCampaign(fileOf(text, "c.ts"));
  expect([name, cells.map(cellTitle)]).toEqual(["typed", ["mixed seed 7"]]);
  await expect(readCampaign(fileOf("export default { matrix: { seeds: 1 } };", "d.mjs"))).rejects.toThrow(
    /d\.mjs: matrix\.seeds: unknown field seeds/,
  );
});

test("empty optional fields count as omitted, and a list in place of fields is refused", () => {
  const matrix = { seed: "1..2" };
  const empty = { name: null, budget: null, parallel: undefined };
  expect(titles({ ...empty, matrix, exclude: [{ mutant: null, seed: 1 }] })).toHaveLength(1);
  for (const wrong of [{ matrix: [[]] }, { matrix, budget: [] }, { matrix, plan: [] }])
    expect(() => campaignOf(wrong)).toThrow("not a list");
});
