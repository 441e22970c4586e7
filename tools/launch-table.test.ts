import { existsSync } from "node:fs";
import { expect, test } from "vitest";
import manifest from "../package.json" with { type: "json" };
import { launchables } from "./launch-table.js";
import "../extensions/list.js";

test("package.json has at most 25 scripts", () => {
  expect(Object.keys(manifest.scripts).length).toBeLessThanOrEqual(25);
});

test("the file of every benchmark and fuzzer exists", () => {
  const all = Object.values(launchables).flatMap((group) => Object.values(group));
  expect(all.filter(({ file }) => !existsSync(file))).toEqual([]);
});
