import { execFileSync, spawnSync } from "node:child_process";
import { closeSync, openSync, readdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { minos, temporaryFolder } from "./testing/minos.js";

const round = ["write", "read"]
  .flatMap((f) => ["invoke", "ok"].map((type) => `{:process 0, :type :${type}, :f :${f}, :value 1}\n`))
  .join("");

const piped = (args: string, input: string) =>
  spawnSync("sh", ["-c", `cat | "$0" dist/cli/main.js ${args}`, process.execPath], { input, encoding: "utf8" });

test("a history that does not fit in the heap is unknown, and the next file is still judged", async () => {
  const cwd = temporaryFolder();
  // Unlike numbers, texts stay on the heap.
  const write = (at: number) => `{:process ${at}, :type :invoke, :f :write, :value "${String(at).padStart(1000)}"}\n`;
  writeFileSync(join(cwd, "long.edn"), Array.from({ length: 80_000 }, (_, at) => write(at)).join(""));
  writeFileSync(join(cwd, "short.edn"), round.repeat(500));
  const environment = { NODE_OPTIONS: "--max-old-space-size=128 --max-semi-space-size=16" };
  const { code, out, err } = await minos(["check", "long.edn", "short.edn"], { cwd, environment });
  expect(code).toBe(2);
  expect((out + err).match(/allow more with NODE_OPTIONS/g)).toHaveLength(1);
  expect(out).toContain("valid      [linearizable] 1000 operations");
});

test("a history beyond the memory limit is unknown, with the option to raise", () => {
  const { status, stderr } = piped("check - --checker-memory 2", round.repeat(30_000));
  expect([status, stderr]).toEqual([2, expect.stringContaining("limit of 2 MiB; allow more with --checker-memory")]);
});

test("a history of several MiB is read from a pipe to its end", () => {
  const wrongRead = round.replace(/1\}\n$/, "2}\n");
  expect(piped("check - --model cas-register --initial null", `${round}${" ".repeat(3e6)}${wrongRead}`).status).toBe(1);
});

test("a long input that cannot be copied names TMPDIR", async () => {
  const environment = { TMPDIR: "/dev/null/none" };
  const { code, err } = await minos(["check", "/dev/zero"], { cwd: temporaryFolder(), environment });
  expect([code, err]).toEqual([254, expect.stringContaining("set TMPDIR to a folder that can be written")]);
});

test("a pipe with a silent writer, or with none, is unknown after the time budget", async () => {
  const cwd = temporaryFolder();
  execFileSync("mkfifo", ["silent", "unused"], { cwd });
  const writer = openSync(join(cwd, "silent"), "r+");
  onTestFinished(() => closeSync(writer));
  writeFileSync(writer, round);
  const { code, err } = await minos(["check", "silent", "unused", "--checker-time", "200ms"], { cwd });
  expect([code, err.match(/reading did not end within 200 ms/g)?.length]).toEqual([2, 2]);
});

test("empty standard input does not wait for a writer", () => {
  const { status, stderr } = piped("check /dev/stdin", "");
  expect([status, stderr]).toEqual([2, expect.not.stringContaining("did not end")]);
});

test("the report of standard input is history.html, a name that no command takes for an option", () => {
  const cwd = temporaryFolder();
  execFileSync(process.execPath, [resolve("dist/cli/main.js"), "report", "-"], { cwd, input: round });
  expect(readdirSync(cwd)).toEqual(["history.html"]);
});
