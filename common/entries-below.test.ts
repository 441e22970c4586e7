import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { temporaryFolder } from "../test/testing/minos.js";
import { entriesBelow } from "./entries-below.js";

test("a link to another folder is listed, but the files behind it are not", () => {
  const tree = temporaryFolder();
  const outside = temporaryFolder();
  mkdirSync(join(tree, "data"));
  writeFileSync(join(tree, "data", "own"), "");
  writeFileSync(join(outside, "foreign"), "");
  symlinkSync(outside, join(tree, "link"));

  const names = entriesBelow(tree).map(({ name }) => name);

  expect(names.toSorted()).toEqual(["data", "link", "own"]);
});
