// Shows that runs never share a directory, that `latest` follows the newest, and that files appear
// whole.
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, readlinkSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { createRunDirectory, makeFolder, timestampName, writeJson } from "./results-folder.js";

let root = "";
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "minos-results-"));
});
afterEach(() => rmSync(root, { recursive: true }));

test("two runs that start in the same millisecond get two directories", () => {
  const date = new Date("2026-01-02T03:04:05.678Z");
  const first = createRunDirectory(root, "register", date);
  const second = createRunDirectory(root, "register", date);
  expect(first.path).not.toBe(second.path);
  expect(timestampName(date)).toBe("20260102T030405.678Z");
});

test("a folder that cannot be made is an error, also where the kernel denies that it could be there", () => {
  expect(() => makeFolder("/proc/minos/store")).toThrow(/ENOENT|EACCES|EPERM|EROFS/);
  makeFolder(join(root, "a", "b"));
  expect(readdirSync(join(root, "a"))).toEqual(["b"]);
});

test("latest points at the newest run, relative to the results folder", () => {
  createRunDirectory(root, "register", new Date(0));
  const newest = createRunDirectory(root, "other", new Date(1000));
  expect(join(root, readlinkSync(join(root, "latest")))).toBe(newest.path);
});

test("a JSON file leaves no temporary file behind", () => {
  const run = createRunDirectory(root, "register", new Date(0));
  writeJson(run.planFile, { a: 1 });
  expect(readFileSync(run.planFile, "utf8")).toBe('{\n  "a": 1\n}\n');
  expect(readdirSync(run.path)).toEqual(["plan.json"]);
});

test.each([
  ["a new folder", "results", [], []],
  ["a folder with earlier runs", "results", ["results/etcd/20260102T030405.678Z/history.jsonl"], []],
  ["a folder with the user's files", "results", ["results/paper.csv"], ["results/latest", "results/paper.csv"]],
  ["the project's own folder", ".", ["main.go"], ["latest", "main.go"]],
])("in %s, Git sees no run, and all of the user's files", (_, results, files, seen) => {
  const git = (...args: readonly string[]) => execFileSync("git", args, { cwd: root, encoding: "utf8" });
  git("init", "--quiet");
  for (const file of files) {
    makeFolder(dirname(join(root, file)));
    writeFileSync(join(root, file), "x");
  }

  writeJson(createRunDirectory(join(root, results), "register", new Date(0)).planFile, {});

  expect(git("ls-files", "--others", "--exclude-per-directory=.gitignore").split("\n")).toEqual([...seen, ""]);
});
