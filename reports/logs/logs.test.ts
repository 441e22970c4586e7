// How lines of different programs are read, merged and folded.
import { expect, test } from "vitest";
import { folded, type LogEntry } from "./entries.js";
import { withShortTraces } from "./excerpt.js";
import { parseLine } from "./line.js";
import { logTableOf } from "./table.js";

test("a line of JSON is shown as its message and its fields, and other lines stay as they are", () => {
  const line = '{"time":"2026-12-18T02:14:24Z","event":"listening","node":"n1","took":{"ms":3}}';
  expect(parseLine(line).text).toBe('listening node=n1 took={"ms":3}');

  for (const other of ['{"a":1}', "{torn", "plain text", '{"event":7}']) expect(parseLine(other).text).toBe(other);
});

test.each([
  ["warning", '{"level":"warn","msg":"slow"}'],
  ["error", '{"s":"E","msg":"lost the election"}'],
  ["warning", "2026-01-01 00:00:08.600000 W | etcdserver: slow"],
  ["error", "[12] 2026/01/01 00:00:08.600 [ERR] the stream is gone"],
  ["warning", "[SyncThread:1] WARN org.example.Log - fsync took 2000ms"],
  ["info", "2026-01-01 00:00:08.600 UTC [77] LOG:  an ERROR is quoted here"],
  ["warning", "2026-01-01  0:00:08 0 [Warning] WSREP: gap"],
  ["error", "E0101 00:00:08.600 1 leaderelection.go:3] failed"],
  ["error", "java.io.IOException: Input/output error"],
  [null, "listening on port 80"],
])("the level is %s in the line %s", (level, line) => {
  expect(parseLine(line).level).toBe(level);
});

test("lines that differ only in numbers, ids and quoted values are of one kind", () => {
  const lines = [
    '2026-01-01T00:00:08Z 1fd679bd got "a" from [1 2 3]',
    '2026-01-02T00:00:09Z a8312bde got "b c" from [4]',
  ];

  expect(lines.map((line) => parseLine(line).kind)).toEqual(["# got # from [#]", "# got # from [#]"]);
});

test("a UUID is masked as a whole, also if a part of it has no digit", () => {
  const line = "2026-01-01 00:00:08:344 +0000 lock held by 01a2cc3e-fbea-0000-0642-126f00000001";

  expect(parseLine(line).kind).toBe("lock held by #");
});

test("lines that differ in a word are of different kinds", () => {
  expect(parseLine("n1 became leader").kind).not.toBe(parseLine("n1 became follower").kind);
});

test("the frames of a stack trace have the level of its first line", () => {
  const table = logTableOf([{ node: "n1", lines: ["ERROR broken", "\tat Log.sync", "next"], timesNs: [0, 0, 0] }]);

  expect(table.level).toEqual([3, 3, 1]);
});

test("an excerpt keeps three frames of each stack trace, also if another node logs in between", () => {
  const lineOf = (node: string, text: string): LogEntry => ({
    timeNs: 0,
    type: "line",
    node,
    level: "info",
    kind: 0,
    text,
  });
  const frames = ["a", "b", "c", "d"].map((name) => lineOf("n1", `\tat Log.${name}`));
  const entries = [...frames, lineOf("n2", "elected"), ...frames, lineOf("n1", "Caused by: x"), ...frames];

  const kept = withShortTraces(entries).map(({ text }) => text.replace("\tat Log.", ""));

  expect(kept).toEqual(["a", "b", "c", "elected", "Caused by: x", "a", "b", "c"]);
});

test("a password that the escapes of JSON disguise is masked too", () => {
  const lines = [String.raw`{"msg":"dial postgres:\/\/bob:hunter2Xq9z@db"}`];

  expect(logTableOf([{ node: "n1", lines, timesNs: [0] }]).texts).toEqual(["dial postgres://bob:***@db"]);
});

test("the table says what a log that was too large has lost", () => {
  const leftOut = { lines: 1_500, kinds: ["busy #"], unreadBytes: 0 };

  const { notes } = logTableOf([{ node: "n1", lines: ["busy 1"], timesNs: [0], leftOut }]);

  expect(notes).toEqual([
    "The log of n1 is too large for a report, which leaves out 1\u2009500 lines of its 1 most frequent kind.",
  ]);
});

test("lines are folded by their node and their kind, but never across an event", () => {
  const line = (node: string, kind: number): LogEntry => ({
    timeNs: 0,
    type: "line",
    node,
    level: "info",
    kind,
    text: "",
  });
  const event: LogEntry = { ...line("n1", 0), type: "event", kind: null };

  const rows = folded([line("n1", 1), line("n2", 1), line("n1", 2), line("n1", 1), event, line("n1", 1)]);

  expect(rows.map(({ repeats }) => repeats.length)).toEqual([1, 0, 0, 0, 0]);
});
