// Tests a campaign's progress line with a fake clock, and where its events and text go.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { Tally } from "../campaign/record/tally.js";
import { campaignWork, huntWork, newRecord, newResultsFolder, resultOf } from "../campaign/testing/records.js";
import { BatchProgress, terminalBesideEvents, showProgress, openEvents } from "./batch-live.js";
import { createTerminal, type Terminal } from "./terminal.js";

interface Asked {
  readonly parallel?: number;
  readonly leftMs?: number;
  readonly work?: Tally["header"]["work"];
}

function campaignOf(all: number, { parallel = 1, leftMs = Infinity, work = campaignWork(all) }: Asked = {}) {
  const tally = new Tally(newRecord(newResultsFolder(), work).header, null);
  const live = new BatchProgress(tally, () => parallel, performance.now() + leftMs);
  const end = (title: string, code: 0 | 1 | 2): void => {
    tally.ended(tally.runs, resultOf(code), true);
    live.ended(title);
  };
  return { tally, live, end };
}

test("the line shows the progress of a run if no other run is under way", () => {
  const { live } = campaignOf(2);
  live.started("run 1");
  live.printed("run 1", "5 of 60 s  225 operations (9 ok)");

  expect(live.line()).toBe("0/2  run 1: 5 of 60 s  225 operations (9 ok)");
  live.started("run 2");
  expect(live.line()).toBe("0/2  running: run 1 (1 s), run 2 (1 s)");
});

test("the line shows verdict counts, active runs and the remaining time", () => {
  const { live, end } = campaignOf(24);
  expect(live.line()).toBe("0/24");
  live.started("set none seed 1");
  vi.advanceTimersByTime(20_000);
  expect(live.line()).toBe("0/24  running: set none seed 1 (20 s)");
  end("set none seed 1", 0);
  live.started("set brutal seed 1");
  vi.advanceTimersByTime(10_400);
  expect(live.line()).toBe("1/24  1 valid  about 7 min 30 s left  running: set brutal seed 1 (10 s)");
  end("set brutal seed 1", 1);
  expect(live.line()).toMatch(/^2\/24 {2}1 valid 1 VIOLATION {2}about/);
});

test("earlier sessions are counted, but only this one estimates the remaining time", () => {
  const { tally, live, end } = campaignOf(4, { parallel: 2 });
  for (const run of [0, 1]) tally.ended(run, resultOf(0), true);
  expect(live.line()).toBe("2/4  2 valid");
  for (const title of ["a", "b"]) live.started(title);
  vi.advanceTimersByTime(10_000);
  end("a", 2);
  // `b` goes on for as long as `a` took.
  expect(live.line()).toBe("3/4  2 valid 1 unknown  about 1 s left  running: b (10 s)");
});

test("the remaining time is capped by the budget", () => {
  const { live, end } = campaignOf(100, { leftMs: 15_000 });
  live.started("a");
  vi.advanceTimersByTime(10_000);
  end("a", 0);
  expect(live.line()).toBe("1/100  1 valid  about 15 s left");
});

test("the line names three active runs, and does not count the canary", () => {
  const { live, end } = campaignOf(5, { work: campaignWork(5, { canary: true }) });
  for (const title of ["a", "b", "c", "d", "e"]) live.started(title);
  expect(live.line()).toBe("0/5  running: a (1 s), b (1 s), c (1 s) and 2 more");
  for (const title of ["a", "b", "c", "d", "e"]) end(title, 0);
  live.started("canary late-put");
  end("canary late-put", 1);
  expect(live.line()).toBe("5/5  5 valid");
});

test("the line of an endless hunt shows its time and its figures", () => {
  const { live, end } = campaignOf(1, { work: huntWork(null), leftMs: 60_000 });
  live.started("seed 10");
  end("seed 10", 0);
  expect(live.line()).toMatch(/^1 run {2}1 valid {2}about 60 s left {2}0.00 simulated hours .* 0 states/);
  expect(live.logLine()).toBe("1 run  1 valid  about 60 s left");
});

function spied(live: boolean): { terminal: Terminal; lines: string[] } {
  const lines: string[] = [];
  const note =
    (name: string) =>
    (text: unknown): void =>
      void lines.push(`${name} ${typeof text === "string" ? text : JSON.stringify(text)}`);
  const base = createTerminal(false, {});
  const out = note("out");
  const err = note("err");
  const status = note("status");
  return { lines, terminal: { ...base, live, out, err, status, document: note("document"), line: note("line") } };
}

test("a terminal's line is redrawn each second; a log gets a line after each silent minute", () => {
  const { live } = campaignOf(3);
  const seen = spied(true);
  const plain = spied(false);
  const drawings = [showProgress(live, seen.terminal), showProgress(live, plain.terminal)];
  vi.advanceTimersByTime(3_000);
  expect([seen.lines, plain.lines]).toEqual([["status 0/3", "status 0/3", "status 0/3"], []]);
  plain.lines.length = 0;
  vi.advanceTimersByTime(57_000);
  expect(plain.lines).toEqual(["err 0/3"]);
  vi.advanceTimersByTime(59_000);
  drawings[1]?.refresh();
  vi.advanceTimersByTime(59_000);
  expect(plain.lines.filter((line) => line.startsWith("err"))).toEqual(["err 0/3"]);
  for (const drawing of drawings) drawing.stop();
  expect(seen.lines.at(-1)).toBe("status ");
  const before = seen.lines.length;
  vi.advanceTimersByTime(5_000);
  expect(seen.lines).toHaveLength(before);
});

test("events are appended to a file, an object a line", () => {
  const folder = mkdtempSync(join(tmpdir(), "minos-events-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "new", "events.ndjson");
  openEvents(file)({ type: "one" });
  openEvents(file)({ type: "two", text: "a\nb" });
  const lines = readFileSync(file, "utf8").trimEnd().split("\n");
  expect(lines.map((line) => (JSON.parse(line) as { type: string }).type)).toEqual(["one", "two"]);
});

test("with events on standard output nothing else goes there", () => {
  const { terminal, lines } = spied(false);
  expect(terminalBesideEvents(terminal, "events.ndjson")).toBe(terminal);
  const beside = terminalBesideEvents(terminal, "-");
  beside.out("a result");
  beside.document({ whole: "summary" });
  beside.line(7);
  expect(lines).toEqual(["err a result"]);
  expect(() => terminalBesideEvents({ ...terminal, json: true }, "-")).toThrow("cannot both write to standard output");
});
