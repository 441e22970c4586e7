import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import * as library from "./index.js";
import "../extensions/list.js";

test("the main entry has at most 60 values, and docs/api.md lists exactly these", () => {
  const [, mainEntry = ""] = readFileSync("docs/api.md", "utf8").split(/^## /m);
  const listed = mainEntry.match(/(?<=^### `)\w+/gm) ?? [];
  expect(listed.toSorted()).toEqual(Object.keys(library).toSorted());
  expect(listed.length).toBeLessThanOrEqual(60);
});

test("the package has four entries", () => {
  const { exports } = JSON.parse(readFileSync("package.json", "utf8")) as { readonly exports: object };
  expect(Object.keys(exports)).toEqual([".", "./checker", "./extension", "./vitest", "./package.json"]);
});
