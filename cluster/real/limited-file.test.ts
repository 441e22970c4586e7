import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { LimitedFile } from "./limited-file.js";

function fileIn(...names: readonly string[]) {
  const folder = mkdtempSync(join(tmpdir(), "minos-file-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const troubles: string[] = [];
  return { file: new LimitedFile(join(folder, ...names), (reason) => troubles.push(reason)), troubles };
}

test("a full file keeps what it has, and says so once", () => {
  const { file, troubles } = fileIn("log.txt");
  expect(file.append(Buffer.from("one"))).toBe(true);
  file.bytes = 256 * 2 ** 20;
  expect(["two", "three"].map((text) => file.append(Buffer.from(text)))).toEqual([false, false]);
  file.close();
  expect([readFileSync(file.path, "utf8"), troubles]).toEqual(["one", ["the file has reached its limit of 256 MiB"]]);
});

test("a file that cannot be made is a trouble, not an error", () => {
  const { file, troubles } = fileIn("missing", "log.txt");
  expect(file.append(Buffer.from("one"))).toBe(false);
  expect(troubles).toEqual([expect.stringContaining("ENOENT")]);
});
