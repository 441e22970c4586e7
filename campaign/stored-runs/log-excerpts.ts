// Log excerpts for the report: the lines around the violation, or else the last lines.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { logFile, logTimesFile, type LogMark } from "../../cluster/index.js";
import type { LogExcerpt } from "../../reports/index.js";
import { timeOfLine } from "./node-logs.js";
import { readJsonLines } from "./store.js";

const linesBefore = 40;
const linesAfter = 20;

export interface ExcerptInput {
  /** `nodes/<n>` of the run. */
  readonly folder: string;
  readonly node: string;
  /** Unix time in ms of the run clock's zero; null: logs and runner have no common clock. */
  readonly zeroMs: number | null;
  /** The time of the violation; null: take the end of the log. */
  readonly causeNs: number | null;
}

/** Null where the node left no log. */
export function logExcerpt({ folder, node, zeroMs, causeNs }: ExcerptInput): LogExcerpt | null {
  const file = join(folder, logFile);
  if (!existsSync(file)) return null;
  const text = readFileSync(file, "utf8").trimEnd();
  if (text === "") return null;
  const lines = text.split("\n");
  const times =
    zeroMs === null ? null : timesOf(lines, readJsonLines(join(folder, logTimesFile)) as readonly LogMark[], zeroMs);
  const firstAfter = causeNs === null || times === null ? -1 : times.findIndex((ns) => ns > causeNs);
  const end = Math.min(lines.length, firstAfter === -1 ? lines.length : firstAfter + linesAfter);
  const from = Math.max(0, end - linesBefore - linesAfter);
  const what = firstAfter === -1 ? `last ${end - from} lines of` : `${end - from} lines around the cause of`;
  return {
    node,
    title: `${what} ${node}'s log`,
    lines: lines.slice(from, end),
    ...(times === null ? {} : { timesNs: times.slice(from, end) }),
  };
}

function timesOf(lines: readonly string[], marks: readonly LogMark[], zeroMs: number): readonly number[] {
  let at = 0;
  let endByte = 0;
  let lastNs = Number.NEGATIVE_INFINITY;
  const last = marks.at(-1)?.[2] ?? zeroMs;
  return lines.map((line) => {
    endByte += Buffer.byteLength(line) + 1;
    while ((marks[at]?.[0] ?? Infinity) < endByte) at++;
    // Lines without a mark were written after the runner's last poll.
    const mark = marks[at] ?? ([Infinity, last, Infinity] as const);
    lastNs = Math.max(lastNs, Math.round((timeOfLine(line, mark).atMs - zeroMs) * 1e6));
    return lastNs;
  });
}
