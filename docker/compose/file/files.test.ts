// Which files make a project, given the files of a folder.
import { writeFileSync } from "node:fs";
import { basename, join, relative } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { temporaryFolder } from "../../../test/testing/minos.js";
import { composeFileIn, projectFilesOf } from "./files.js";

const override = "compose.override.yml";
const own = "compose.minos.yml";

test.each([
  [["compose.yml"], [], "", ["compose.yml"]],
  [["compose.yml"], [override, own], "", ["compose.yml", override, own]],
  [
    ["docker-compose.yaml"],
    ["docker-compose.override.yml"],
    "",
    ["docker-compose.yaml", "docker-compose.override.yml"],
  ],
  [["cluster.yml"], [override, own], "", ["cluster.yml", own]],
  [["compose.yml", "b.yml"], [override, own], "", ["compose.yml", "b.yml", own]],
  [["compose.yml", own], [own], "", ["compose.yml", own]],
  [["compose.yml"], [override], "COMPOSE_FILE=compose.yml:b.yml", ["compose.yml", "b.yml"]],
  [["c.yml"], [], "COMPOSE_FILE=compose.yml:b.yml", ["c.yml"]],
])("%j beside %j, with %j in .env, means %j", (given, beside, variables, expected) => {
  const folder = temporaryFolder();
  for (const name of beside) writeFileSync(join(folder, name), "");
  writeFileSync(join(folder, ".env"), variables);
  expect(projectFilesOf(given.map((name) => join(folder, name))).map((path) => basename(path))).toEqual(expected);
});

test.each([
  "compose.minos.yaml",
  "Compose.Minos.yml",
  ".compose.minos.yml",
  "minos.compose.yml",
  "compose-minos.yml",
  "docker-compose.minos.yml",
  "cluster.minos.yml",
])("%s is refused by its name, unless the user has named it", (name) => {
  const folder = temporaryFolder();
  const files = [join(folder, "cluster.yml"), join(folder, name)];
  writeFileSync(join(folder, name), "x-minos: { claims_durability: true }");

  expect(() => projectFilesOf(files.slice(0, 1))).toThrow(`would ignore ${join(folder, name)}`);
  expect(projectFilesOf(files)).toEqual(files);
});

test("COMPOSE_FILE of the environment begins at the working directory", () => {
  vi.stubEnv("COMPOSE_FILE", "deploy/a.yml:deploy/b.yml");
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(projectFilesOf(["deploy/a.yml"])).toEqual(["deploy/a.yml", "deploy/b.yml"]);
});

test("in a folder, COMPOSE_FILE comes before the default names", () => {
  const folder = relative("", temporaryFolder());
  writeFileSync(join(folder, "compose.yml"), "");
  expect(composeFileIn(folder)).toBe(join(folder, "compose.yml"));
  writeFileSync(join(folder, ".env"), "COMPOSE_FILE=a.yml:b.yml");
  expect(composeFileIn(folder)).toBe(`${folder}/a.yml,${folder}/b.yml`);
});
