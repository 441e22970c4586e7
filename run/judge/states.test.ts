// The memory of crash points survives damage and stays small.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { memoryFor, readMemory, remember } from "./states.js";

function newFile(): string {
  const folder = mkdtempSync(join(tmpdir(), "minos-memory-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return join(folder, "memory", "system.json");
}

test("runs add up in the memory, and a damaged file starts anew", () => {
  const file = newFile();
  remember(file, ["one", "two"]);
  remember(file, ["one"]);
  expect(Object.fromEntries(readMemory(file))).toEqual({ one: 2, two: 1 });
  writeFileSync(file, '{"one":');
  remember(file, ["two"]);
  expect(Object.fromEntries(readMemory(file))).toEqual({ two: 1 });
});

test("a full memory forgets what came longest ago", () => {
  const file = newFile();
  remember(file, ["again", "old", ...Array.from({ length: 19_999 }, (_, at) => `log ${at}`), "again"]);
  const memory = readMemory(file);
  expect([memory.size, memory.get("again"), memory.has("old")]).toEqual([20_000, 2, false]);
});

test("what a group has tried is still untried on a single node, and the other way round", () => {
  const file = newFile();

  memoryFor(file, 3).add(["hang"]);
  memoryFor(file, 1).add(["hold"]);

  expect([5, 1].map((nodeCount) => [...memoryFor(file, nodeCount).read().keys()])).toEqual([["hang"], ["hold"]]);
});
