// Shows what survives a power cut in a folder in memory: what a sync has covered, and no more.
import { expect, test } from "vitest";
import { MemoryFiles } from "./memory-files.js";

const syncOf = (name: string) => ({ call: "fdatasync", name }) as const;

function folderWith(text: string): MemoryFiles {
  const files = new MemoryFiles();
  files.write("a", Buffer.from(text), 0);
  files.now(syncOf("a"));
  files.now(syncOf("."));
  return files;
}

function afterCut(files: MemoryFiles, survives = (): boolean => false): Record<string, string> {
  files.cutPower(survives);
  return Object.fromEntries(files.list().map((name) => [name, files.read(name).toString()]));
}

test("a name needs a sync of the folder, whether it is new, changed or removed", () => {
  const files = folderWith("old");
  files.write("b", Buffer.from("new"), 0);
  files.now(syncOf("b"));
  files.rename("a", "c");
  expect(afterCut(files)).toEqual({ a: "old" });
  files.now({ call: "unlink", name: "a" });
  expect(afterCut(files, () => true)).toEqual({});
});

test("a sync covers only what was written before it began", () => {
  const files = folderWith("old");
  files.write("a", Buffer.from("1"), 0);
  const end = files.begin(syncOf("a"));
  files.write("a", Buffer.from("2"), 1);
  end(true);
  expect(afterCut(files)).toEqual({ a: "1ld" });
});

test("after a failed sync the bytes can be read, but no later sync stores them", () => {
  const files = folderWith("old");
  files.write("a", Buffer.from("new"), 0);
  files.begin(syncOf("a"))(false);
  files.now(syncOf("a"));
  expect(files.read("a").toString()).toBe("new");
  expect(afterCut(files, () => true)).toEqual({ a: "old" });
});

test("a later sector may survive without an earlier one", () => {
  const files = folderWith("o".repeat(128));
  files.write("a", Buffer.from("n".repeat(128)), 0);
  let sector = 0;
  expect(afterCut(files, () => sector++ === 1)).toEqual({ a: "o".repeat(64) + "n".repeat(64) });
});
