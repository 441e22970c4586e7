// Shows which part of a node's log stands in the report, and with which times: files are written as
// a real run writes them.
import { appendFileSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { logFile, logTimesFile } from "../../cluster/index.js";
import { hide } from "../../history/index.js";
import { maskLogs } from "./mask-logs.js";
import { readNodeLog, type LogRequest } from "./report-logs.js";
import { runDirectoryAt } from "./results-folder.js";

const zeroMs = Date.parse("2025-01-14T03:12:07.000Z");
let folder = "";
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "minos-excerpt-"));
});
afterEach(() => rmSync(folder, { recursive: true }));

/** A line every 100 ms from −1 s on; every third has no time of its own. `others` replaces some lines. */
function write(count: number, others: Readonly<Record<number, string>> = {}): void {
  let endByte = 0;
  const lines: string[] = [];
  const marks: string[] = [];
  for (let at = 0; at < count; at++) {
    const ms = zeroMs - 1000 + at * 100;
    const usual = at % 3 === 0 ? `line ${at} é` : `${new Date(ms).toISOString()} line ${at}`;
    const line = others[at] ?? usual;
    endByte += Buffer.byteLength(line) + 1;
    lines.push(`${line}\n`);
    marks.push(`[${endByte},${ms - 10},${ms + 5}]\n`);
  }
  writeFileSync(join(folder, logFile), lines.join(""));
  writeFileSync(join(folder, logTimesFile), marks.join(""));
}

const roomy = { lines: 1e6, characters: 1e9, readBytes: 2 ** 20 };
const logOf = (request: Partial<LogRequest> = {}) =>
  readNodeLog({ folder, node: "n1", zeroMs, violationNs: 9.05e9, limits: roomy, ...request });

test("the report gets the complete log, and the time of each line", () => {
  write(200);

  const log = logOf();

  expect([log?.lines.length, log?.leftOut]).toEqual([200, undefined]);
  // Line 102 has no time of its own, and gets the moment in which it was seen.
  expect(log?.timesNs?.slice(101, 103)).toEqual([9.1e9, 9.205e9]);
});

test("without a common clock, the lines have no times", () => {
  write(200);

  expect(logOf({ zeroMs: null })).not.toHaveProperty("timesNs");
});

test("a log that is too large keeps every rare line and everything near the violation, and counts the rest", () => {
  write(200, { 7: "the disk is gone", 190: "the disk is back" });

  const log = logOf({ limits: { ...roomy, lines: 40 } });

  const near = Array.from({ length: 20 }, (_, index) => expect.stringContaining(`line ${86 + index}`) as string);
  expect(log?.lines).toEqual(expect.arrayContaining(["the disk is gone", "the disk is back", ...near]));
  expect(log?.leftOut).toEqual({ lines: 160, kinds: ["line # é", "line #"], unreadBytes: 0 });
});

test("of a log of 600 MB, only the part around the violation is read", () => {
  write(200);
  truncateSync(join(folder, logFile), 600e6);
  appendFileSync(join(folder, logFile), "\nlast\n");

  const log = logOf();

  expect(log?.lines[101]).toContain("line 101");
  expect(log?.leftOut?.unreadBytes).toBeGreaterThan(598e6);
  expect(logOf({ violationNs: null })?.lines.at(-1)).toBe("last");
});

test("a node without a log, or with an empty one, has none in the report", () => {
  expect(logOf()).toBeNull();
  writeFileSync(join(folder, logFile), "\n");
  expect(logOf()).toBeNull();
});

test("a long log is masked piece by piece, also where a secret lies across the end of a piece", () => {
  const file = join(folder, "compose.log");
  const logWith = (secret: string): string => `${"\n".repeat(2 ** 20 - 4)}${secret}\nü ${secret}`;
  hide("q7Zx93kLm2Vw", "");
  writeFileSync(file, logWith("q7Zx93kLm2Vw"));
  maskLogs(runDirectoryAt(folder));
  expect(readFileSync(file, "utf8") === logWith("*".repeat(12))).toBe(true);
});
