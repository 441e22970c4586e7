// Whatever lies in a folder of regressions is run, or refused by its name.
import { mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { folderWith } from "../../../cli/testing/perform.js";
import { parkedFoldersIn } from "../../../plan/index.js";
import { readRegressions } from "./kinds.js";
import { formatFields } from "./regressions.js";

const regression = JSON.stringify({
  ...formatFields,
  kind: "repeats",
  title: "A write was lost.",
  took_ms: 1,
  classes: ["lost write"],
  parked: true,
  measured: { failures: 5, trials: 5, clusters: 5 },
  effects: ["kill"],
  clean: { trials: 6, clusters: 6 },
});

/** Returns a folder of regressions that has an ordinary one, and these further files and links. */
function rootWith(files: Readonly<Record<string, string>>, links: Readonly<Record<string, string>> = {}): string {
  const { cwd } = folderWith({
    "regressions/a/regression.json": regression,
    "moved/regression.json": regression,
    ...files,
  });
  for (const [path, target] of Object.entries(links)) symlinkSync(target, join(cwd, path));
  return join(cwd, "regressions");
}

test("a regression behind a link is run, and its parked bug is known", () => {
  const root = rootWith({}, { "regressions/b": "../moved" });

  expect(readRegressions(root).map(({ name }) => name)).toEqual(["a", "b"]);
  expect(parkedFoldersIn(root)).toEqual([join(root, "a"), join(root, "b")]);
});

test("a module and a README may lie beside the regressions", () => {
  const root = rootWith({ "regressions/broken.mjs": "", "regressions/README.md": "", "regressions/.gitkeep": "" });

  expect(readRegressions(root)).toHaveLength(1);
});

test.each<[string, Record<string, string>, Record<string, string>, string]>([
  ["a link that leads nowhere", {}, { "regressions/b": "../gone" }, "b is a link that leads nowhere"],
  ["a link to itself", {}, { "regressions/b": "b" }, "b is a link that leads nowhere"],
  ["a link that Git has stored as a file", { "regressions/b": "../moved" }, {}, "b is a file"],
  ["a regression without its folder", { "regressions/regression.json": regression }, {}, "regression.json is a file"],
  ["a regression in a subfolder", { "regressions/old/b/regression.json": regression }, {}, "too deep"],
  ["a regression inside another", { "regressions/a/b/regression.json": regression }, {}, "too deep"],
  ["a link to a regression inside another", {}, { "regressions/a/b": "../../moved" }, "too deep"],
  ["a misnamed file", { "regressions/b/regression.jsn": regression }, {}, "b has no regression.json"],
  ["a damaged file", { "regressions/b/regression.json": "{" }, {}, "regression.json cannot be read"],
])("%s is refused", (_, files, links, message) => {
  expect(() => readRegressions(rootWith(files, links))).toThrow(message);
});

test("an empty folder is refused", () => {
  const root = rootWith({});
  mkdirSync(join(root, "b"));

  expect(() => readRegressions(root)).toThrow("b has no regression.json");
});
