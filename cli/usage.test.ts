// Wrong arguments are refused by name with exit code 254, and the help is complete.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { ModuleError, reportModuleError, runOptions } from "../run/index.js";
import { documentOf } from "../test/testing/minos.js";
import { folderWith, perform } from "./testing/perform.js";
import "../system/extension.js";
import "../extensions/maelstrom/extension.js";

describe("wrong arguments", () => {
  test.each([
    [["run", "--frobnicate"], "--frobnicate"],
    [["run", "--nodes", "many"], '--nodes: "many" is not a whole number'],
    [["run", "--nodes", "7"], "7 nodes"],
    [["run", "--time-limit", "60"], '--time-limit: "60" is not a duration'],
    [["run", "--on", "moon"], '--on: unknown backend "moon"; use docker, local, or simulation'],
    [["run", "--workload", "knitting"], 'unknown workload "knitting"; use register, '],
    [["run", "--nemesis", "standard,churn,kil"], 'unknown preset, family or kind of fault "kil"'],
    [["run", "--nemesis", "earthquake"], 'unknown preset, family or kind of fault "earthquake"; use '],
    [["run", "--mutant", "M99"], 'unknown mutant "M99"; use '],
    [["run", "--plan", "missing.yaml"], "missing.yaml cannot be read"],
    [["run", "--concurrency", "2"], "--concurrency: 2 is less than the 6 nodes"],
    [["campaign", "--seed", "5..1"], '--seed: "5..1"'],
    [["campaign", "--parallel", "0"], '--parallel: "0"'],
    [["check"], "file"],
    [["check", "x", "--format", "xml"], "option '--format <format>' argument 'xml' is invalid"],
    [["conquer"], "conquer"],
  ])("minos %j → 254, naming it", async (args, message) => {
    const { cwd, minos } = folderWith({});
    const ended = await minos(...args);
    expect(ended.err).toContain(message);
    expect(ended.code).toBe(254);
    expect(ended.out).toBe("");
    expect(existsSync(join(cwd, "results"))).toBe(false);
  });

  test("with --json the error is the document", async () => {
    const ended = await perform(["run", "--nodes", "many", "--json"]);
    expect(documentOf(ended)).toMatchObject({ error: { code: "usage" } });
    expect(ended.code).toBe(254);
  });
});

test.each([
  ["run", "--on", "simulation"],
  ["campaign", "--on", "simulation", "--seed", "1..2"],
  ["hunt", "--runs", "1"],
])("minos %s refuses a results folder that cannot be written, with 254 and a hint", async (...args) => {
  const ended = await folderWith({ file: "" }).minos(...args, "--results", "file");
  expect(ended).toMatchObject({ code: 254, err: expect.stringContaining("name another folder with --results") });
});

test("a dry run lists only the runs of its shard", async () => {
  const ended = await perform(["campaign", "--seed", "1..5", "--shard", "2/2", "--dry-run", "--json"]);
  expect(documentOf(ended)).toMatchObject({ runs: [{ seed: 2 }, { seed: 4 }] });
});

test("a repeated option of a campaign makes further runs, and names with commas share a run", async () => {
  const args =
    "campaign --on simulation --workload register,mixed --workload failover --mutant M14,M15 --dry-run --json";

  const ended = await perform(args.split(" "));

  expect(documentOf(ended)).toMatchObject({
    runs: [
      { workload: "register,mixed", settings: "bug=M14" },
      { workload: "register,mixed", settings: "bug=M15" },
      { workload: "failover", settings: "bug=M14" },
      { workload: "failover", settings: "bug=M15" },
    ],
  });
});

describe("help", () => {
  test("minos --help names every command and the exit codes", async () => {
    const ended = await perform(["--help"]);
    expect(ended.code).toBe(0);
    for (const command of [
      "run",
      "campaign",
      "check",
      "report",
      "doctor",
      "hunt",
      "replay",
      "trace",
      "maelstrom",
      "clean",
    ]) {
      expect(ended.out).toMatch(new RegExp(`^  ${command}\\b`, "m"));
    }
    expect(ended.out).toContain("0 valid, 1 violation, 2 unknown, 254 bad usage, 255 crash");
  });

  test("minos --help groups the commands by task, with one short line for each", async () => {
    const { out } = await perform(["--help"]);
    expect(out).toMatch(/^Find a bug:\n {2}run /m);
    expect(out).not.toMatch(/^Commands:|^ {3}|^.{81}/m);
  });

  test("minos run --help-all shows every option of a run under its heading", async () => {
    const { out, code } = await perform(["run", "--help-all"]);
    const sections = out.split("\n\n");
    for (const { flag, group } of runOptions)
      expect(sections.find((one) => one.startsWith(`${group}:`))).toContain(`\n  --${flag} `);
    expect(code).toBe(0);
  });

  test("minos alone shows the help and fails", async () => {
    const ended = await perform([]);
    expect(ended.code).toBe(254);
  });
});

test("a campaign that has ended no longer takes the errors of modules", async () => {
  const ended = await perform(["campaign", "--on", "simulation", "--seed", "1..2", "--shard", "1/3"]);
  expect(ended.err).toContain("2 runs cannot be divided into 3 shards");
  expect(reportModuleError(new ModuleError("system.mts", "boom"))).toBe(false);
});
