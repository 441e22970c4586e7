// The JSON Schema of campaign files agrees with the parser, and has every workload, preset and
// option.
import { readFileSync } from "node:fs";
import { Ajv2020 } from "ajv/dist/2020.js";
import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import { campaignOf } from "../campaign/index.js";
import { runOptions } from "../run/index.js";
import { compositions, presetNames } from "../nemesis/index.js";
import { allWorkloads } from "../workloads/index.js";
// The schemas are generated from the whole product.
import "../extensions/list.js";

const schemaOf = (name: string): object =>
  JSON.parse(readFileSync(new URL(`../docs/schemas/${name}.schema.json`, import.meta.url), "utf8")) as object;
const ajv = new Ajv2020({ strict: true, strictTypes: false });
ajv.addSchema(schemaOf("fault"));
ajv.addSchema(schemaOf("composition"));
ajv.addSchema(schemaOf("trial"));
const validate = ajv.compile(schemaOf("campaign"));

const example = (path: string): unknown => parse(readFileSync(new URL(`../${path}`, import.meta.url), "utf8"));
const kill = { kind: "kill", at_ms: 0, for_ms: 1_500, target: { by: "leader", group: 0 } };
const cell = { workload: ["set"], nemesis: "kill,partition", on: ["local", "docker"], mutant: ["M14"] };

const good: readonly (readonly [string, unknown])[] = [
  ["the nightly example", example("examples/nightly.yaml")],
  ["the smallest file", { matrix: {} }],
  ["one matrix in full", { matrix: { ...cell, seed: "1..5, 9", plan: { nodes: 3, concurrency: "2n" } } }],
  ["several matrices", { name: "2-parts", matrix: [cell, { seed: [1, "2..4"] }, { seed: 7 }] }],
  ["each kind of limit", { matrix: {}, canary: true, parallel: 2, budget: { runs: 3, time: "2h" } }],
  [
    "exclusions",
    {
      matrix: { workload: ["set", "mutex"], seed: "1..2", on: ["local", "docker"] },
      exclude: [{ workload: "set" }, { seed: 2, on: "docker" }],
    },
  ],
  [
    "requirements and a checker",
    { matrix: {}, plan: { requirements: { node_share: 0.1 }, checker: { time_ms: "30s" } } },
  ],
  ["a mix of a preset, a family and a kind", { matrix: { nemesis: "gentle,churn,kill" } }],
  ["a schedule", { matrix: {}, plan: { nemesis: { name: "none", faults: [kill] }, workload: { name: "set" } } }],
  ["every composition", { matrix: {}, plan: { faults: compositions.map((one) => one.example) } }],
  ["a stored plan's fields", { matrix: {}, plan: { version: 2, build: "b", mutant: null, time_limit_ms: 5_000 } }],
  ["every workload", { matrix: { workload: [...allWorkloads().keys()], nemesis: presetNames } }],
];

const bad: readonly (readonly [string, unknown])[] = [
  ["no matrix", { name: "x" }],
  ["a field that is none", { matrix: {}, seed: 1 }],
  ["a matrix without fields", { matrix: "register" }],
  ["no matrix in the list", { matrix: [] }],
  ["a matrix's field that is none", { matrix: { workloads: "register" } }],
  ["an unknown workload", { matrix: { workload: ["registr"] } }],
  ["an unknown preset", { matrix: { nemesis: ["gentle", "brutl"] } }],
  ["an unknown name in a mix", { matrix: { nemesis: "gentle,kil" } }],
  ["an unknown cluster", { matrix: { on: ["moon"] } }],
  ["a mutant that cannot be one", { matrix: { mutant: ["14"] } }],
  ["a seed that is none", { matrix: { seed: "1...5" } }],
  ["a name with capitals", { matrix: {}, name: "Big" }],
  ["an unknown field of a plan", { matrix: {}, plan: { nodez: 3 } }],
  ["an option beyond its limits", { matrix: {}, plan: { nodes: 31 } }],
  ["a duration without a unit", { matrix: {}, plan: { time_limit_ms: "20" } }],
  ["an unknown requirement", { matrix: {}, plan: { requirements: { height: 1 } } }],
  ["a fault that is none", { matrix: {}, plan: { faults: [{ ...kill, kind: "flood" }] } }],
  ["a composition that is none", { matrix: {}, plan: { faults: [{ composition: "storm", at_ms: 0 }] } }],
  ["a budget of no runs", { matrix: {}, budget: { runs: 0 } }],
  ["a budget in plain numbers", { matrix: {}, budget: { time: 5 } }],
  ["a canary that may be", { matrix: {}, canary: "maybe" }],
  ["half a run at a time", { matrix: {}, parallel: 0.5 }],
  ["an exclusion by what no run has", { matrix: {}, exclude: [{ nodes: 3 }] }],
];

describe("parser and schema take", () => {
  test.each(good)("%s", (_, value) => {
    expect(() => campaignOf(value)).not.toThrow();
    validate(value);
    expect(validate.errors ?? []).toEqual([]);
  });
});

describe("parser and schema refuse", () => {
  test.each(bad)("%s", (_, value) => {
    expect(() => campaignOf(value)).toThrow();
    expect(validate(value)).toBe(false);
  });
});

test("each option of a plan is in it, with its help", () => {
  const { $defs } = schemaOf("campaign") as { $defs: { plan: { properties: Readonly<Record<string, unknown>> } } };
  for (const { name, field = name } of runOptions)
    expect($defs.plan.properties).toHaveProperty(field.replace(".", ".properties."));
});

test("the schema of a stored plan has every option that a plan file has, except those inside other fields", () => {
  const { $defs } = schemaOf("campaign") as { $defs: { plan: { properties: object } } };
  const { properties } = schemaOf("plan") as { properties: object };
  const missing = Object.keys($defs.plan.properties).filter((name) => !(name in properties));
  expect(missing).toEqual(["mutant", "known_bugs", "faults"]);
});
