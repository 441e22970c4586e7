// Packs `minos-checker`, lets npm install it in an empty project, and tries the examples of the docs there.
// The project borrows the compiler, vitest and the types of Node.js from this clone, so the test needs no registry.
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { isNightly } from "./testing/cases.js";
import { npmEnvironment } from "./testing/environment.js";

// The borrowed packages lie above the project, where Node.js finds them and npm does not count them as the project's.
const parent = mkdtempSync(join(tmpdir(), "minos-checker-project-"));
const project = join(parent, "project");
afterAll(() => rmSync(parent, { recursive: true }));

const environment = Object.fromEntries(Object.entries(npmEnvironment).filter(([name]) => !name.startsWith("VITEST")));

/** Runs a program in the project, requires that it succeeds, and returns what it printed. */
function succeeds(program: string, ...args: readonly string[]): string {
  const env = { ...environment, NO_COLOR: "1" };
  const { status, stdout, stderr } = spawnSync(program, args, { cwd: project, env, encoding: "utf8" });
  expect(status, stdout + stderr).toBe(0);
  return stdout;
}

const tool = (name: string): string => resolve("node_modules/.bin", name);

/** The first block of TypeScript in a page that imports this entry. */
function exampleIn(page: string, entry: string): string {
  const blocks = readFileSync(page, "utf8").match(/(?<=^```ts\n)[^]*?(?=^```$)/gm) ?? [];
  const example = blocks.find((code) => code.includes(`"${entry}";`));
  if (example === undefined) throw new Error(`${page} has no example that imports ${entry}`);
  return example;
}

const compilerOptions = "--noEmit --strict --module nodenext --target es2025 --types node --checkers 1".split(" ");

let packed = "";

beforeAll(() => {
  mkdirSync(project);
  writeFileSync(join(project, "package.json"), '{ "name": "empty", "private": true, "type": "module" }\n');
  packed = `./${succeeds(tool("tsx"), resolve("tools/pack-checker.ts"), project).trim()}`;
  succeeds("npm", "install", "--save-dev", "--no-audit", "--no-fund", packed);

  mkdirSync(join(parent, "node_modules"));
  for (const name of ["vitest", "@types"])
    symlinkSync(resolve("node_modules", name), join(parent, "node_modules", name));

  writeFileSync(join(project, "check.ts"), exampleIn("docs/checker.md", "minos-checker"));
  writeFileSync(join(project, "matcher.test.ts"), exampleIn("library/checker-readme.md", "minos-checker/vitest"));
});

test("npm installs nothing but the checker", () => {
  const lock = JSON.parse(readFileSync(join(project, "package-lock.json"), "utf8")) as { readonly packages: object };
  const installed = readdirSync(join(project, "node_modules")).filter((name) => !name.startsWith("."));

  expect(Object.keys(lock.packages)).toEqual(["", "node_modules/minos-checker"]);
  expect(installed).toEqual(["minos-checker"]);
});

test("the examples pass the type check, and a number in the place of a model does not", () => {
  const mistakes = [
    'import { check } from "minos-checker";',
    'import { expect } from "vitest";',
    "// @ts-expect-error",
    "await check([], 7);",
    "// @ts-expect-error",
    "expect([]).toBeLinearizable(7);",
  ];
  writeFileSync(join(project, "mistakes.ts"), mistakes.join("\n"));

  succeeds(tool("tsc"), ...compilerOptions, "check.ts", "matcher.test.ts", "mistakes.ts");
});

test("the example of docs/checker.md passes", () => {
  succeeds(tool("tsx"), "check.ts");
});

test("the example of the package's README passes in vitest", () => {
  expect(succeeds(tool("vitest"), "run")).toMatch(/Tests {2}2 passed \(2\)/);
});

if (isNightly)
  test("publint and attw accept the packed file", () => {
    succeeds("npx", "--yes", "publint@0.3.25", "--strict", packed);
    succeeds("npx", "--yes", "@arethetypeswrong/cli@0.18.6", "--profile", "esm-only", packed);
  });
