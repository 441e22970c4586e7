// The programs in the folders named `scripts` are loaded by their paths, which no compiler checks.
import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import "../extensions/list.js";

const read = (path: string): string => readFileSync(path, "utf8");
const files = ["cluster", "docker", "run", "system"].flatMap((folder) =>
  readdirSync(folder, { recursive: true, encoding: "utf8" }).map((path) => `${folder}/${path}`),
);
const scripts = files.filter((path) => path.includes("/scripts/"));

test("the code loads every script, and no script that is missing", () => {
  const sources = files.filter((path) => path.endsWith(".ts"));
  const calls = sources.flatMap((path) => read(path).match(/\b(?:scriptText|perlProgram)\(\s*"[^)]+/g) ?? []);
  const loaded = calls.flatMap((call) => call.match(/[\w/.-]+(?=")/g) ?? []);
  expect(new Set(loaded)).toEqual(new Set(scripts));
});

test("the image of Minos gets every script", () => {
  const copied = read(".dockerignore").match(/(?<=^!).+/gm) ?? [];
  expect(scripts.filter((path) => !copied.some((folder) => path.startsWith(`${folder}/`)))).toEqual([]);
});
