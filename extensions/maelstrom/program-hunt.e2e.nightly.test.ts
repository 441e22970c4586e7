// Follows a learner from a hunt in a program to its fix, and shows that no program can hold a command.
import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { packageInfo } from "../../common/index.js";
import { documentOf, minos, startMinos, temporaryFolder } from "../../test/testing/minos.js";
import { unwrapped } from "../../test/testing/unwrapped.js";

const { root } = packageInfo();
const raft = readFileSync(join(root, "examples/maelstrom/raft/raft.cjs"), "utf8");
const broken = raft.replace(" && upToDate;", ";");
const onRequest = (code: string): string => raft.replace("function ask(client, request) {", `$& ${code}`);
const hunt = "hunt --program my.cjs --seed 1 --parallel 1 --budget 5m".split(" ");
const timeout = 600_000;

function learnerWith(source: string) {
  const cwd = temporaryFolder();
  const save = (text: string): void => writeFileSync(join(cwd, "my.cjs"), text);
  save(source);
  return { cwd, save, run: (...args: readonly string[]) => minos(args, { cwd }) };
}

test(
  "a case replays under a debugger, is red until the fix, and unknown if the fix never waits",
  { timeout },
  async () => {
    const { cwd, save, run } = learnerWith(broken);
    const found = await run(...hunt, "--shrink-budget", "3m", "--json");
    expect(found.code, found.err).toBe(1);
    const { file, shrunk } = documentOf(found)["replay"] as { file: string; shrunk: Record<string, number> };
    expect(shrunk["operations"]).toBeLessThanOrEqual(10);
    expect(shrunk["faults"]).toBeLessThanOrEqual(4);
    expect((await run("replay", file)).err).toContain("--allow-code");

    const replay = ["replay", file, "--allow-code"];
    const debugged = startMinos(replay, { cwd, environment: { NODE_OPTIONS: "--inspect-brk=127.0.0.1:0" } });
    const [url] = await debugged.errMatches(/ws:\S+/);
    const line = broken.split("\n").findIndex((text) => text.includes("const granted")) + 1;
    const args = ["--experimental-websocket", join(root, "test/testing/debugger.mjs"), url, "my.cjs", `${line}`];
    expect((await promisify(execFile)(process.execPath, [...args, "body.type"])).stdout).toBe('"vote"');
    expect(await debugged.ended).toMatchObject({ code: 1, out: expect.stringContaining("identical, byte for byte") });

    expect((await run("ci", "add", file, "--allow-code", "--name", "vote")).out).toContain("still fails");
    for (const [source, code, said] of [
      [`console.error("hello");${broken}`, 1, /identical|VIOLATION.* in vote/],
      // Another draw shifts all timeouts, and fixes nothing.
      [`Math.random();${broken}`, 1, /NOT FIXED|VIOLATION/],
      [raft, 0, /PASSED/],
      [onRequest("return;"), 2, /UNKNOWN/],
      [onRequest("for (;;);"), 2, /my.cjs never waits/],
    ] as const) {
      save(source);
      for (const ended of [await run(...replay), await run("ci", "--only", "vote")]) {
        expect(unwrapped(ended.out) + ended.err).toMatch(said);
        expect(ended.code).toBe(code);
      }
    }
  },
);

test.each([
  ["(async () => { for (;;) await null; })();", "never waits"],
  ["for (const all = []; ; ) all.push(1);", "too much memory"],
  ["setInterval(() => (globalThis.all ??= []).push(Buffer.alloc(1e6)), 1);", "too much memory"],
  ['require("node:net").createServer();', "net.createServer"],
])("a hunt in a program with %s is unknown, and says why", { timeout }, async (code, reason) => {
  const { code: exitCode, err } = await learnerWith(onRequest(code)).run(...hunt);
  expect(err).toContain(reason);
  expect(err).toContain("minos maelstrom -w lin-kv --program my.cjs");
  expect(exitCode).toBe(2);
});
