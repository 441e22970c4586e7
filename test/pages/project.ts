// Runs the commands of a page in a shell, in their order, and in a project with the files that the pages assume.
import { execFile } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { isolateCleaning, temporaryFolder } from "../testing/minos.js";
import { commandsOf } from "./commands.js";
import { shortened } from "./shortened.js";

/** Defines `minos` much as README does. Only the lookup by npx is left out; package.e2e.test.ts covers it. */
export function shell(command: string, cwd: string): Promise<{ readonly code: unknown; readonly text: string }> {
  // In a function, $0 is still the program of the shell's command line, but $1 is the function's own argument.
  const script = `main=$1; minos() { "$0" "$main" "$@"; }; ${command}`;
  const args = ["-c", script, process.execPath, resolve("dist/cli/main.js")];
  return new Promise((done) => {
    execFile("sh", args, { cwd, maxBuffer: 1 << 28 }, (error, out, err) =>
      done({ code: error === null ? 0 : error.code, text: `${command}\n${out.slice(-2_000)}\n${err}` }),
    );
  });
}

export function linkMinos(project: string): void {
  mkdirSync(join(project, "node_modules"));
  symlinkSync(resolve("."), join(project, "node_modules/minos-suite"));
}

/** Lets npx find the command in the project, for a script that `shell` cannot rewrite. */
export function linkCommand(project: string): void {
  mkdirSync(join(project, "node_modules/.bin"), { recursive: true });
  const script = `#!/bin/sh\nexec "${process.execPath}" "${resolve("dist/cli/main.js")}" "$@"\n`;
  writeFileSync(join(project, "node_modules/.bin/minos"), script, { mode: 0o755 });
}

async function fillTemplate(template: string): Promise<void> {
  linkMinos(template);
  for (const folder of ["examples", "system/store/regressions"])
    cpSync(folder, join(template, folder), { recursive: true });

  // `minos logs` needs real nodes. This bug needs no fault, and its first violation ends the run.
  const run = await shell(
    "minos run --mutant M15 --nodes 3 --keys 1 --nemesis none --time-limit 3m --seed 1",
    template,
  );
  expect(run.code, run.text).toBe(1);

  const copies = {
    "history.edn": "test/histories/public-reports/04-keyed-one-timeout.edn",
    "history.jsonl": "test/histories/unknown-outcomes/forked.jsonl",
    "recorded.edn": "test/histories/public-reports/21-timeout-told-as-fail.edn",
    "etcd.log": "test/histories/public-reports/12-jepsen-gmt.log",
  };
  for (const [name, from] of Object.entries(copies)) cpSync(from, join(template, name));
}

/** Declares a test for each page. Each test gets its own copy of the project. */
export function testPages(pages: readonly string[]): void {
  let template = "";

  beforeAll(async () => {
    template = mkdtempSync(join(tmpdir(), "minos-pages-"));
    await fillTemplate(template);
  });
  afterAll(() => rmSync(template, { recursive: true }));

  test.each(pages)(
    "the commands of %s end with the exit codes that it promises",
    { timeout: 900_000 },
    async (page) => {
      const cwd = temporaryFolder();
      cpSync(template, cwd, { recursive: true, verbatimSymlinks: true });

      const commands = commandsOf(page);
      if (commands.some(({ command }) => command.startsWith("minos clean"))) isolateCleaning();

      for (const promised of commands) {
        const { code, text } = await shell(shortened(promised), cwd);
        expect.soft(code, text).toBe(promised.code);
      }
    },
  );
}
