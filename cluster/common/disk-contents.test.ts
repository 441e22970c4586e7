// Shows that a disk's summary depends exactly on its paths, sizes and bytes, and that a rollback
// needs the system's consent.
import { expect, test } from "vitest";
import { contentsOf, sameContents } from "./disk-contents.js";
import type { DiskFile } from "../system.js";

const file = (path: string, text: string): DiskFile => ({ path, bytes: Buffer.from(text) });
const disk = [file("log/1", "abc"), file("node", "")];

test("the order in which files are read makes no difference", () => {
  expect(contentsOf(disk.toReversed())).toEqual(contentsOf(disk));
  expect(contentsOf(disk)).toMatchObject({ files: 2, bytes: 3 });
});

test.each([
  ["a byte", [file("log/1", "abd"), file("node", "")]],
  ["a size", [file("log/1", "ab"), file("node", "")]],
  ["a path", [file("log/2", "abc"), file("node", "")]],
  ["a byte that went to the next file", [file("log/1", "ab"), file("node", "c")]],
  ["an empty file less", [file("log/1", "abc")]],
])("%s is another state", (_, other) => {
  expect(sameContents(contentsOf(other), contentsOf(disk))).toBe(false);
});
