// Tests that only a violation exits with 1. A crash exits with 255, even if Minos cannot load or
// write its output. A failing module exits with 2 and is named. A closed pipe changes nothing.
import { execFileSync, spawnSync } from "node:child_process";
import { closeSync, constants, openSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { isNightly } from "./testing/cases.js";
import { documentOf, minos, lenientRequirements, startMinos, temporaryFolder } from "./testing/minos.js";

const program = `${process.execPath} ${resolve("dist/cli/main.js")}`;

/** A violation: one read sees a write, and a later read sees the older value. */
function contradiction(cwd: string): void {
  const lines = [
    [0, "invoke", "write", 1],
    [0, "ok", "write", 1],
    [1, "invoke", "read", "nil"],
    [1, "ok", "read", "nil"],
  ].map(([process, type, f, value]) => `{:process ${process}, :type :${type}, :f :${f}, :value ${value}}`);
  writeFileSync(join(cwd, "history.edn"), lines.join("\n"));
}

function shell(
  command: string,
  cwd: string,
): { readonly code: number | null; readonly out: string; readonly err: string } {
  const { status, stdout, stderr } = spawnSync("bash", ["-c", command], { cwd, encoding: "utf8" });
  return { code: status, out: stdout, err: stderr };
}

test("a full device as standard output: never 0, a violation stays 1, and the reason on standard error", () => {
  const cwd = temporaryFolder();
  contradiction(cwd);
  for (const args of ["check history.edn", "check history.edn --json", "--help"]) {
    const { code, err } = shell(`${program} ${args} > /dev/full`, cwd);
    expect([args, code, err]).toEqual([
      args,
      args === "--help" ? 2 : 1,
      expect.stringContaining("standard output cannot be written"),
    ]);
  }
});

test("too few file descriptors to load Minos: 255 and the document of --json", () => {
  // Under a real limit, chance decides whether Node.js fails to start, fails to load Minos, or succeeds.
  const cwd = temporaryFolder();
  writeFileSync(
    join(cwd, "no-descriptors.cjs"),
    `require("node:module").registerHooks({
      load(url, context, next) {
        if (url.includes("/chunks/")) throw new Error("EMFILE: too many open files");
        return next(url, context);
      },
    });`,
  );

  const { code, out, err } = shell(`NODE_OPTIONS="--require ./no-descriptors.cjs" ${program} systems --json`, cwd);

  expect([code, JSON.parse(out)]).toEqual([255, { error: expect.objectContaining({ code: "crash" }) }]);
  expect(err).toContain("ulimit -n");
});

test("a reader that stops early does not change the exit code", () => {
  const cwd = temporaryFolder();
  contradiction(cwd);
  for (const args of ["check history.edn --explain", "check history.edn --json"])
    expect(shell(`${program} ${args} | true; exit \${PIPESTATUS[0]}`, cwd)).toMatchObject({ code: 1, err: "" });
});

test("Ctrl-C during a command without its own handler is reported in the --json document", async () => {
  const cwd = temporaryFolder();
  writeFileSync(
    join(cwd, "slow.mjs"),
    'console.error("loading"); await new Promise(() => setInterval(() => {}, 1000));',
  );
  const started = startMinos(["campaign", "slow.mjs", "--dry-run", "--json"], { cwd });
  await started.errMatches(/loading/);
  started.child.kill("SIGINT");
  const ended = await started.ended;
  expect(documentOf(ended)).toMatchObject({ error: { code: "interrupted" } });
  expect(ended.code).toBe(2);
});

test("Ctrl-C during many histories: the document keeps the finished results, including a violation", async () => {
  const cwd = temporaryFolder();
  contradiction(cwd);
  const slow = join(cwd, "slow.edn");
  execFileSync("mkfifo", [slow]);
  const started = startMinos(["check", "history.edn", slow, "--json"], { cwd });
  let writer = -1;
  const openWriter = (): number => {
    writer = openSync(slow, constants.O_WRONLY | constants.O_NONBLOCK);
    return writer;
  };
  await expect.poll(openWriter, { timeout: 30_000 }).toBeGreaterThan(0);
  started.child.kill("SIGINT");
  const ended = await started.ended;
  closeSync(writer);
  expect(documentOf(ended)).toMatchObject({ results: [{ valid: false }, { error: "not judged: interrupted" }] });
  expect(ended.code).toBe(1);
});

/** The example of docs/system-module.md, whose client does something odd at its tenth operation. */
function oddSystem(cwd: string, name: string, odd: string): string {
  const good = resolve("examples/own-system/shelf.js");
  const file = join(cwd, name);
  writeFileSync(
    file,
    `import { shelf } from ${JSON.stringify(good)};
const good = shelf("primary");
let count = 0;
export default { ...good, connect: async (...given) => {
  const client = await good.connect(...given);
  return { close: () => client.close(), invoke: (...asked) => {
    count += 1;
    if (count === 10) { ${odd} }
    return client.invoke(...asked);
  } };
} };`,
  );
  return file;
}

if (isNightly)
  test("a module that throws in or outside a call, or exits, is named and makes the run unknown; the campaign continues", async () => {
    const cwd = temporaryFolder();
    const failing = oddSystem(cwd, "failing.mjs", 'setTimeout(() => { throw new Error("boom"); }, 1);');
    const leaving = oddSystem(cwd, "leaving.mjs", "process.exit(0);");
    const chatty = oddSystem(cwd, "chatty.mjs", 'console.log("connected");');
    const broken = join(cwd, "broken.mjs");
    writeFileSync(broken, 'throw new Error("boom at once");');
    const plan = {
      nodes: 3,
      replication: 3,
      time_limit_ms: "2s",
      rate_per_s: 50,
      keys: 1,
      operation_timeout_ms: "5s",
      nemesis: "none",
      concurrency: 9,
      requirements: lenientRequirements,
    };
    const matrix = [broken, failing, leaving, chatty].map((system) => ({ plan: { ...plan, system }, seed: 1 }));
    writeFileSync(join(cwd, "four.json"), JSON.stringify({ matrix }));
    const ended = await minos(["campaign", "four.json", "--parallel", "1", "--json"], { cwd });
    expect(documentOf(ended), ended.err).toMatchObject({
      counts: { unknown: 3, valid: 1 },
      results: [
        { error: { message: "broken.mjs failed: boom at once (broken.mjs:1)" } },
        { summary: expect.stringContaining("failing.mjs failed: boom (failing.mjs:8)") },
        { summary: expect.stringContaining("leaving.mjs failed: process.exit(0) was called") },
        { valid: true },
      ],
    });
    expect(ended.code).toBe(2);
  });
