// Shows that crash patterns are found in a growing log however its lines arrive, and that the tail
// is the end of the log.
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { endOf } from "./exits/testing/ends.js";
import { LogFollower, readTail, tailLines } from "./log-follower.js";
import type { LogFinding } from "./panic-reader.js";

const untroubled = (detail: unknown) => expect.fail(JSON.stringify(detail));
const crashesInto = (lines: string[]) => (finding: LogFinding) => {
  if (finding.type === "panic") lines.push(finding.line);
};
const killed = { code: null, signal: "SIGKILL" };
let directory = "";
let log = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "minos-log-"));
  log = join(directory, "log.txt");
});
afterEach(() => rmSync(directory, { recursive: true }));

test("a line cut in two by two writes is seen once and whole, with a pattern that keeps state", async () => {
  const seen: string[] = [];
  const follower = new LogFollower(log, [/panic/g], crashesInto(seen), untroubled);
  await follower.catchUp();
  appendFileSync(log, "all well\npan");
  await follower.catchUp();
  expect(seen).toEqual([]);
  appendFileSync(log, "ic: one\npanic: two\npanic: three, not ended yet");
  await follower.catchUp();
  expect(seen).toEqual(["panic: one", "panic: two"]);
  await follower.stop();
  expect(seen).toEqual(["panic: one", "panic: two", "panic: three, not ended yet"]);
});

test("all calls during a read share one further read", async () => {
  // A directory cannot be read, so each read reports an error.
  let reads = 0;
  const follower = new LogFollower(directory, [], untroubled, () => {
    reads += 1;
  });
  await Promise.all(Array.from({ length: 50 }, () => follower.catchUp()));
  expect(reads).toBe(2);
  await follower.stop();
});

test("a flood of matches is reported at most twenty times", async () => {
  writeFileSync(log, "panic\n".repeat(100_000));
  let count = 0;
  await new LogFollower(
    log,
    [/panic/],
    () => {
      count += 1;
    },
    untroubled,
  ).stop();
  expect(count).toBe(20);
});

test("the tail is the last lines, whole, and empty without a log", async () => {
  expect(await readTail(log)).toEqual([]);
  writeFileSync(log, "first\n\nlast\n");
  expect(await readTail(log)).toEqual(["first", "", "last"]);
  const lines = Array.from({ length: 5_000 }, (_, index) => `line ${index} ${"x".repeat(20)}`);
  writeFileSync(log, `${lines.join("\n")}\n`);
  expect(await readTail(log)).toEqual(lines.slice(-tailLines));
});

const panic = "panic: bad\n\ngoroutine 1 [running]:\nmain.f()\n";

test("only a certain panic counts while a node is stopped, and none while Minos takes its memory", async () => {
  const seen: string[] = [];
  const follower = new LogFollower(log, [], crashesInto(seen), untroubled);
  for (const [how, text] of [
    ["signal", "Traceback (most recent call last):\n  f()\nKeyboardInterrupt\n"],
    ["out-of-memory", panic.replace("bad", "no thread")],
    ["signal", panic],
  ] as const) {
    follower.expectEnd(how);
    appendFileSync(log, text);
    await follower.endLife(killed, () => undefined);
    await follower.beginLife();
  }
  expect(seen).toEqual(["panic: bad"]);
  await follower.stop();
});

test("a line is recent for three seconds", async () => {
  const follower = new LogFollower(log, [], untroubled, untroubled);
  appendFileSync(log, "old\n");
  await follower.catchUp();
  await vi.advanceTimersByTimeAsync(3_000);
  appendFileSync(log, "new\n");
  await follower.catchUp();
  expect(follower.recent).toBe("new\n");
  await follower.stop();
});

test("a panic behind a supervisor is reported after a moment", async () => {
  const seen: string[] = [];
  const follower = new LogFollower(log, [], crashesInto(seen), untroubled);
  appendFileSync(log, panic);
  await follower.catchUp();
  await vi.advanceTimersByTimeAsync(500);
  expect(seen).toEqual(["panic: bad"]);
  await follower.stop();
});

test("an exit has the lines and the panic of its own life only", async () => {
  const follower = new LogFollower(log, [], untroubled, untroubled);
  appendFileSync(log, "input/output error\n");
  await follower.beginLife();
  appendFileSync(log, panic);
  const said: unknown[] = [];
  await follower.endLife({ code: 2, signal: null }, (findings) => said.push(findings));
  expect(said).toMatchObject([{ logTail: panic.trim().split("\n"), panic: { line: "panic: bad" } }]);
  await follower.stop();
});

test.for([
  ["python", 5_000, ["KeyError: 3"]],
  ["python", 10_000, ["the process python ended with code 1"]],
  ["postgres", 1_500, ["the process postgres ended with code 1"]],
] as const)("if %s ends %d ms after a traceback, the crashes are %j", async ([program, ms, lines]) => {
  const seen: string[] = [];
  const follower = new LogFollower(log, [], crashesInto(seen), untroubled);
  appendFileSync(log, 'Traceback (most recent call last):\n  File "a.py"\nKeyError: 3\n');
  await follower.stop();
  await vi.advanceTimersByTimeAsync(ms);
  follower.takeEnd(endOf(1, { program, isServer: true }));
  await vi.advanceTimersByTimeAsync(500);
  expect(seen).toEqual(lines);
});

test("a flood of one crash does not hide a crash of another kind", async () => {
  writeFileSync(log, `${"panic: known\n".repeat(1_000)}panic: something new\n`);
  const seen: string[] = [];
  await new LogFollower(log, [/panic/], crashesInto(seen), untroubled).stop();
  expect(seen.at(-1)).toBe("panic: something new");
});

test.for([
  [{ code: 101, signal: null }, 1],
  [killed, 0],
] as const)(
  "if a node that Minos stops logs a panic of Rust and ends with %j, it has %d crashes",
  async ([status, count]) => {
    const seen: string[] = [];
    const follower = new LogFollower(log, [], crashesInto(seen), untroubled);
    follower.expectEnd();
    appendFileSync(log, "thread 'main' panicked at a.rs:1:1:\nbad\n");
    await follower.endLife(status, () => undefined);
    await follower.stop();
    expect(seen).toHaveLength(count);
  },
);

test("colours hide neither the last words nor the level of a later line", async () => {
  const follower = new LogFollower(log, [], untroubled, untroubled);
  appendFileSync(log, "\u001B[31mERROR\u001B[0m no segment\n\u001B[34mDEBUG\u001B[0m flushed the table\n");
  const said: unknown[] = [];
  await follower.endLife({ code: 1, signal: null }, (findings) => said.push(findings));
  expect(said).toMatchObject([{ lastWords: { line: "ERROR no segment" } }]);
  await follower.stop();
});
