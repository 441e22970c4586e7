// Shows that each extension can be removed. For each one, this script copies the repository, deletes the extension with
// all that declare it under `needs`, and then checks the types, builds, and runs the remaining unit tests.
//
//   npx tsx tools/without-extensions.ts                       each extension in turn, which takes most of an hour
//   npx tsx tools/without-extensions.ts streams kubernetes    only these, one after the other
//   npx tsx tools/without-extensions.ts streams,kubernetes    these two at once
//
// A test, a tool or a benchmark that imports a deleted file is deleted too. So a test that uses an extension only by name,
// as in `--workload queue`, says so by importing that extension's `extension.js`. A test of the whole product, such as one
// of its docs, imports `extensions/list.js`. A file of the product is never deleted for an import: it fails the check of the types.
import { execFileSync, spawnSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { Command } from "commander";
import { parseSync } from "oxc-parser";
import * as listed from "../extensions/list.js";
import type { Extension } from "../library/extension.js";
import { extensionOf } from "./extension-folders.js";
import { isList, isTest } from "./import-rules.js";
import { importsOf, targetOf } from "./imports-of.js";

const extensions: readonly Extension[] = Object.values(listed);

const steps = {
  types: "npm run --silent typecheck",
  build: "npm run --silent build",
  tests: "MINOS_BUILT=1 npm test --silent -- unit",
};

const command = new Command("npx tsx tools/without-extensions.ts")
  .description("Removes each extension in turn from a copy of the repository, and checks what remains.")
  .argument(
    "[extension...]",
    `only these (${extensions.map(({ name }) => name).join(", ")}); commas join several into one removal`,
  )
  .option("--no-tests", "Check only the types and the build.")
  .parse();
const { tests: runsTests } = command.opts<{ tests: boolean }>();
for (const name of command.args.flatMap((names) => names.split(",")))
  if (!extensions.some((extension) => extension.name === name))
    command.error(`there is no extension "${name}"; --help lists them`, { exitCode: 254 });

const listing = execFileSync("git", ["ls-files", "--cached", "--others", "--exclude-standard"], { encoding: "utf8" });
const files = listing.split("\n").filter((file) => file !== "" && existsSync(file));

/** A path without its extension, because `./a.js` imports `a.ts` or `a.tsx`. */
const stemOf = (path: string): string => path.replace(/\.[jt]sx?$/, "");

const isProduct = (file: string): boolean => !isTest(file) && !/^(?:test|tools|bench)\//.test(file);

/** The files that each test, tool and benchmark imports. */
const importsByFile = new Map(
  files
    .filter((file) => /\.tsx?$/.test(file) && !isProduct(file))
    .map((file) => {
      const source = readFileSync(file, "utf8");
      const relative = importsOf(parseSync(file, source), source).filter(({ specifier }) => specifier.startsWith("."));
      return [file, relative.map((found) => stemOf(targetOf(file, found)))];
    }),
);

/** The names of the removed extensions, and of all that need one of them, directly or by way of others. */
function withDependents(removed: readonly string[]): ReadonlySet<string> {
  const names = new Set(removed);
  for (const needed of names)
    for (const extension of extensions) if (extension.needs?.includes(needed)) names.add(extension.name);
  return names;
}

/** The files that remain without these extensions. */
function filesWithout(names: ReadonlySet<string>): readonly string[] {
  const gone = files.filter((file) => names.has(extensionOf(file) ?? "")).map(stemOf);
  const changed = new Set([...gone, "extensions/list"]);
  for (const stem of changed)
    for (const [file, imports] of importsByFile) if (imports.includes(stem)) changed.add(stemOf(file));
  return files.filter((file) => isList(file) || !changed.has(stemOf(file)));
}

/** The text of a list of extensions without the rows of these. */
function listWithout(file: string, names: ReadonlySet<string>): string {
  const isOfGone = (line: string): boolean => {
    const specifier = /from "(.+)";$/.exec(line)?.[1];
    return specifier !== undefined && names.has(extensionOf(join("extensions", specifier)) ?? "");
  };

  const lines = readFileSync(file, "utf8").split("\n");
  return lines.filter((line) => !isOfGone(line)).join("\n");
}

const folder = mkdtempSync(join(tmpdir(), "minos-without-"));
/** Every copy has this path, so that vitest finds the sources that it has transformed for the one before. */
const root = join(folder, "minos");

/** Copies the repository without these extensions to `root`. */
function copyWithout(names: ReadonlySet<string>): void {
  mkdirSync(root);
  for (const file of filesWithout(names)) {
    cpSync(file, join(root, file), { verbatimSymlinks: true });
    if (isList(file)) writeFileSync(join(root, file), listWithout(file, names));
  }

  // Some tests ask git for the list of files.
  execFileSync("git init --quiet && git add --all", { cwd: root, shell: true });
  symlinkSync(resolve("node_modules"), join(root, "node_modules"));
}

/** Removes the extensions of one argument, and prints the result. A copy in which a step has failed stays, so that one can look at it. */
function passesWithout(argument: string): boolean {
  const names = withDependents(argument.split(","));
  console.log(`without ${[...names].join(", ")}`);
  copyWithout(names);

  for (const [step, script] of Object.entries(steps)) {
    if (step === "tests" && !runsTests) continue;

    const { status, stdout, stderr } = spawnSync(script, { cwd: root, shell: true, encoding: "utf8", maxBuffer: 1e8 });
    if (status !== 0) {
      const kept = join(folder, `without-${argument.replaceAll("/", "-")}`);
      renameSync(root, kept);
      console.log(`${stdout}${stderr}  ${step}: FAILED in ${kept}`);
      return false;
    }
    console.log(`  ${step}: ${step === "tests" ? stdout.trimEnd().split("\n").at(-1) : "ok"}`);
  }

  rmSync(root, { recursive: true });
  return true;
}

const chosen = command.args.length > 0 ? command.args : extensions.map(({ name }) => name);
const failed = chosen.filter((argument) => !passesWithout(argument));
if (failed.length === 0) rmSync(folder, { recursive: true });

console.log(`${chosen.length - failed.length} passed, ${failed.length} failed, 0 skipped`);
process.exitCode = failed.length === 0 ? 0 : 1;
