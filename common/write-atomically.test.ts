// Replaces fsync, to see when it is called and to let it fail.
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { writerOfDraft, writeAtomically } from "./write-atomically.js";

function oldFile(onSync: (path: string) => void): string {
  const folder = fs.mkdtempSync(join(tmpdir(), "minos-write-atomically-"));
  const path = join(folder, "file");
  fs.writeFileSync(path, "old");
  const spy = vi.spyOn(fs, "fsyncSync").mockImplementation(() => onSync(path));
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
    fs.rmSync(folder, { recursive: true });
  });
  return path;
}

test("one sync comes before the rename, and one after it", () => {
  const seen: string[] = [];
  writeAtomically(
    oldFile((path) => seen.push(fs.readFileSync(path, "utf8"))),
    "new",
  );
  expect(seen).toEqual(["old", "new"]);
});

test("the draft names its writer, so that a clean-up can find it", () => {
  const names: string[][] = [];
  writeAtomically(
    oldFile((path) => names.push(fs.readdirSync(join(path, "..")).sort())),
    "new",
  );
  expect(names[0]?.map(writerOfDraft)).toEqual([null, { pid: process.pid, place: expect.any(String) }]);
});

test("a failed sync keeps the old file and leaves no draft", () => {
  const path = oldFile(() => {
    throw new Error("the disk is full");
  });
  expect(() => writeAtomically(path, "new")).toThrow("the disk is full");
  expect([fs.readFileSync(path, "utf8"), fs.readdirSync(join(path, ".."))]).toEqual(["old", ["file"]]);
});
