// What a build can read of a project that has results.
import { mkdirSync, readdirSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { createRunDirectory } from "../../../run/index.js";
import { temporaryFolder } from "../../../test/testing/minos.js";
import { withoutResults } from "./build-contexts.js";

function project(files: Readonly<Record<string, string>>, results = "results"): string {
  const folder = temporaryFolder();
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text, { mode: 0o750 });
  }
  writeFileSync(createRunDirectory(join(folder, results), "shop", new Date(0)).historyFile, "private");
  return folder;
}

const listOf = (folder = ""): readonly string[] =>
  readdirSync(folder, { recursive: true, encoding: "utf8" }).toSorted();

test.each(["results", "src/out"])("COPY . . gets the project without the results in %s", async (results) => {
  const context = project({ Dockerfile: "FROM x\nCOPY . .", "src/run.sh": "" }, results);
  symlinkSync("src/run.sh", join(context, "link"));
  const before = listOf(context);

  const build = await withoutResults({ context }, temporaryFolder());

  expect(listOf(build.context)).toEqual(["Dockerfile", "link", "src", "src/run.sh"]);
  expect(statSync(join(build.context ?? "", "link")).mode).toBe(statSync(join(context, "src/run.sh")).mode);
  expect(listOf(context)).toEqual(before);
});

test("an ignored folder is not copied, unless an exception may lie in it", async () => {
  const ignored = { ".dockerignore": "data\nbuild\ndeploy\n!build/app.jar", "data/db": "", "build/app.jar": "" };
  const context = project({ "deploy/Dockerfile": "FROM x\nCOPY . .", ...ignored });

  const build = await withoutResults({ context, dockerfile: "deploy/Dockerfile" }, temporaryFolder());

  expect(listOf(build.context)).toEqual([".dockerignore", "build", "build/app.jar"]);
  expect(build.dockerfile).toBe(join(context, "deploy/Dockerfile"));
});

test("a further context loses its results too", async () => {
  const further = project({ "app.py": "" });
  const build = await withoutResults({ additional_contexts: { further, base: "service:db" } }, temporaryFolder());
  expect(listOf(build.additional_contexts?.["further"])).toEqual(["app.py"]);
  expect(build.additional_contexts?.["base"]).toBe("service:db");
});

test.each([
  ["copies other files", { Dockerfile: "FROM x\nCOPY src /src", "src/app.py": "" }],
  ["ignores the results", { Dockerfile: "FROM x\nCOPY . .", ".dockerignore": "results" }],
])("a build that %s keeps its context", async (_, files) => {
  const context = project(files);
  expect(await withoutResults({ context }, temporaryFolder())).toEqual({ context });
});
