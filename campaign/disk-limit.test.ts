// The runs of a hunt or a shrink stay within their limit, and the evidence of each failure goes last.
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { temporaryFolder } from "../test/testing/minos.js";
import { bytesOnDisk, DiskLimit } from "./disk-limit.js";

const limitBytes = 1e6;
const valid = { valid: true, violations: [] };
const violation = (name: string) => ({
  valid: false,
  violations: [{ class: name, checker: "rule", fingerprint: name, message: "" }],
});
const data = "nodes/n1/data/wal";
const log = "nodes/n1/log.txt";

/** Stores a run for each verdict, with files of these sizes in kilobytes, and applies the limit. */
function limitedRuns(verdicts: readonly object[], sizes: Readonly<Record<string, number>>) {
  const parent = temporaryFolder();
  const runs = verdicts.map((verdict, index) => {
    const run = join(parent, `20270101T1200${10 + index}.000Z`);
    for (const [path, kilobytes] of Object.entries(sizes)) {
      mkdirSync(dirname(join(run, path)), { recursive: true });
      writeFileSync(join(run, path), randomBytes(kilobytes * 1000));
    }
    writeFileSync(join(run, "verdict.json"), JSON.stringify(verdict));
    return run;
  });

  new DiskLimit(limitBytes).addAllIn(parent);
  return { parent, runs, have: (path: string) => runs.map((run) => existsSync(join(run, path))) };
}

test("only the first run of each failure keeps the files of its nodes", () => {
  const verdicts = [{}, violation("oversold"), violation("oversold"), violation("unpaid")];

  const { have } = limitedRuns(verdicts, { [data]: 10, "nodes/n1/core": 10 });

  expect(have(data)).toEqual([false, true, false, true]);
  expect(have("nodes/n1/core")).toEqual(have(data));
});

test("the data of all failures gets half of the limit", () => {
  expect(limitedRuns([violation("oversold"), violation("unpaid")], { [data]: 300 }).have(data)).toEqual([true, false]);
});

test.runIf(process.platform === "linux")("a reserved file is kept in an archive, although it exceeds the limit", () => {
  const run = temporaryFolder();
  const content = Buffer.concat([Buffer.from("first entry"), Buffer.alloc(5e6)]);
  mkdirSync(dirname(join(run, data)), { recursive: true });
  writeFileSync(join(run, data), content);

  new DiskLimit(limitBytes).add(run, violation("oversold"));
  execFileSync("tar", ["-xzf", "nodes/n1/data/packed.tar.gz"], { cwd: run });

  expect(readFileSync(join(run, "wal")).equals(content)).toBe(true);
});

test("the oldest valid run loses its log first, and says why", () => {
  const { runs } = limitedRuns([violation("oversold"), valid, valid], { [log]: 350 });

  const areRemoved = runs.map((run) => readFileSync(join(run, log), "utf8").includes("MINOS_DISK_LIMIT_MB"));
  expect(areRemoved).toEqual([false, true, false]);
});

test("a frequent failure stays within the limit, and keeps its first and its last run", () => {
  const verdicts = [valid, ...Array.from({ length: 4 }, () => violation("oversold")), valid];

  const { parent, have } = limitedRuns(verdicts, { "history.jsonl": 400 });

  expect(have("history.jsonl")).toEqual([false, true, false, false, true, false]);
  expect(bytesOnDisk(parent)).toBeLessThan(limitBytes);
});

test("a find keeps its history even if that alone exceeds the limit", () => {
  expect(limitedRuns([violation("oversold")], { "history.jsonl": 1100 }).have("history.jsonl")).toEqual([true]);
});

test("a folder of the user keeps its files if a node's data is a link to it", () => {
  const run = temporaryFolder();
  const usersFolder = temporaryFolder();
  writeFileSync(join(usersFolder, "notes"), "");
  mkdirSync(join(run, "nodes/n1"), { recursive: true });
  symlinkSync(usersFolder, join(run, "nodes/n1/data"));

  new DiskLimit(limitBytes).add(run);

  expect(readdirSync(usersFolder)).toEqual(["notes"]);
});

test("the repeats in the folder of a find do not cost any run its logs", () => {
  const sizes = { [log]: 10, "shrink/runs/cluster/wal": 2_000 };

  const { runs } = limitedRuns([violation("oversold"), valid], sizes);

  expect(runs.map((run) => readFileSync(join(run, log)).length)).toEqual([10_000, 10_000]);
});
