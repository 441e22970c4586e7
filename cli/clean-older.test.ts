// Tests that `minos clean --older` removes and reports only old, finished runs. A dry run removes
// nothing, and `latest` never dangles.
import { existsSync, lstatSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { documentOf } from "../test/testing/minos.js";
import { folderWith } from "./testing/perform.js";

const hourMs = 3_600_000;
const stamp = (hoursAgo: number): string =>
  new Date(Date.now() - hoursAgo * hourMs).toISOString().replaceAll(/[-:]/g, "");

/** A results folder with runs of the given ages in hours. Runs of odd age have no verdict. */
function runsIn(cwd: string, ages: readonly number[]): readonly string[] {
  return ages.map((hours) => {
    const path = join(cwd, "results", "register", stamp(hours));
    mkdirSync(path, { recursive: true });
    writeFileSync(join(path, hours % 2 === 0 ? "verdict.json" : "history.jsonl"), "12345");
    return path;
  });
}

test("old finished runs are removed; newer runs and runs without a verdict stay", async () => {
  const { cwd, minos } = folderWith({});
  const [old = "", unfinished = "", young = ""] = runsIn(cwd, [50, 49, 2]);
  symlinkSync(old, join(cwd, "results", "latest"));

  const dry = await minos("clean", "--older", "2d", "--dry-run", "--json");
  expect(dry.code).toBe(0);
  expect(documentOf(dry)).toMatchObject({ removed: [], would_remove: [{ path: old, bytes: 5 }], kept: [unfinished] });
  expect(readdirSync(join(cwd, "results", "register"))).toHaveLength(3);

  const ended = await minos("clean", "--older", "2d");
  expect(ended.code).toBe(0);
  expect(ended.out).toBe(`removed  ${old}  0.0 MB\n1 run or campaign, 0.0 MB\n`);
  expect(ended.err).toContain(`${unfinished}: it may still be running`);
  expect([old, unfinished, young].map((path) => existsSync(path))).toEqual([false, true, true]);
  expect(lstatSync(join(cwd, "results", "latest"), { throwIfNoEntry: false })).toBeUndefined();
});

test("an age without a unit and an unsupported dry run are refused", async () => {
  const { cwd, minos } = folderWith({});
  const [path = ""] = runsIn(cwd, [50]);
  for (const args of [["--older", "2"], ["--dry-run"]])
    expect(await minos("clean", ...args)).toMatchObject({ code: 254, out: "" });
  expect(existsSync(path)).toBe(true);
});
