// Cuts the excerpt of a node's log that the report shows: the lines around the violation, or else the last lines.
// This file also masks the secrets in stored logs.
//
// Log lines need not have timestamps. The runner therefore polls each log while it grows, and stores a mark for each
// new piece: `[endByte, previousPollMs, seenMs]` (`LogMark`). The marks show which part of the file was written at the
// time of the violation.
import { closeSync, openSync, readSync, statSync, writeSync } from "node:fs";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import * as v from "valibot";
import { logFile, logRestartsFile, logTimesFile, type LogMark } from "../../cluster/index.js";
import { hiddenValues, redacted, withheldVariables } from "../../history/index.js";
import type { LogExcerpt } from "../../reports/index.js";
import { maxLineBytes } from "../read-lines.js";
import { markSchema, timeOfLine } from "./node-logs.js";
import { readJsonLines, storedNodes, type RunDirectory } from "./results-folder.js";

/** How many lines an excerpt shows before and after the violation. */
const linesBefore = 40;
const linesAfter = 20;
/** At most this much of a log is read, around the time of the violation. */
const windowBytes = 16 * 2 ** 20;
/** A log is masked in pieces of this size. */
const maskedPieceBytes = 2 ** 20;

/** A restart of a node: the size of its log in bytes at that moment, and the Unix time in milliseconds. */
const restartSchema = v.tuple([v.pipe(v.number(), v.safeInteger(), v.minValue(0)), v.number()]);
type Restart = v.InferOutput<typeof restartSchema>;

export interface ExcerptInput {
  /** The node's folder, `nodes/<n>` in the run's folder. */
  readonly folder: string;
  readonly node: string;
  /**
   * The Unix time in milliseconds at which the run's clock was 0. Null if the logs and the run have no common clock.
   */
  readonly zeroMs: number | null;
  /** The time of the violation on the run's clock, or null to take the end of the log. */
  readonly causeNs: number | null;
  /**
   * Shows only what one process of the node logged: the part between the restarts around the violation. Default: false.
   */
  readonly isOneLife?: boolean;
}

/** The excerpt of one node's log, or null if the node left no log. */
export function logExcerpt({ folder, node, zeroMs, causeNs, isOneLife = false }: ExcerptInput): LogExcerpt | null {
  const file = join(folder, logFile);
  const size = statSync(file, { throwIfNoEntry: false })?.size ?? 0;
  if (size === 0) return null;

  const marks = readJsonLines(join(folder, logTimesFile), markSchema) as readonly LogMark[];
  const causeMs = zeroMs === null || causeNs === null ? Infinity : zeroMs + causeNs / 1e6;
  // The end of the first piece of the log that the runner saw at or after the violation.
  const causeByte = marks.find(([, , seenMs]) => seenMs >= causeMs)?.[0] ?? size;

  const restarts = isOneLife ? (readJsonLines(join(folder, logRestartsFile), restartSchema) as readonly Restart[]) : [];
  const firstByte = restarts.findLast(([, atMs]) => atMs <= causeMs)?.[0] ?? 0;
  const endByte = Math.min(size, restarts.find(([, atMs]) => atMs > causeMs)?.[0] ?? size);

  // Read a window around that byte. If less than half a window follows it, the window begins earlier.
  const fromByte = Math.max(firstByte, Math.min(endByte, causeByte + windowBytes / 2) - windowBytes);
  const text = readRange(file, fromByte, Math.max(0, Math.min(endByte - fromByte, windowBytes))).trimEnd();
  if (text === "") return null;

  const lines = text.split("\n");
  const times = zeroMs === null ? null : timesOf(lines, fromByte, marks, zeroMs);
  const firstAfter = causeNs === null || times === null ? -1 : times.findIndex((ns) => ns > causeNs);
  const end = Math.min(lines.length, firstAfter === -1 ? lines.length : firstAfter + linesAfter);
  const from = Math.max(0, end - linesBefore - linesAfter);
  const range = firstAfter === -1 ? `last ${end - from} lines of` : `${end - from} lines around the cause of`;
  return {
    node,
    title: `${range} ${node}'s log`,
    lines: lines.slice(from, end).map((line) => stripVTControlCharacters(line).slice(0, maxLineBytes)),
    ...(times === null ? {} : { timesNs: times.slice(from, end) }),
  };
}

/**
 * Masks the secrets and the withheld values in a run's logs. This must happen at the end of the run, because a process
 * that builds a report later may not know them. A mask is as long as its text, so the offsets in the marks stay true.
 */
export function maskLogs(directory: RunDirectory): void {
  if (hiddenValues().length === 0 && withheldVariables().length === 0) return;
  const nodeLogs = storedNodes(directory).map((node) => join("nodes", node, logFile));
  for (const name of ["compose.log", join("client", logFile), ...nodeLogs]) {
    const file = join(directory.path, name);
    if (statSync(file, { throwIfNoEntry: false })?.isFile() === true) maskLog(file);
  }
}

/** A log may be longer than a string can be, so it is masked in pieces of whole lines. */
function maskLog(file: string): void {
  const descriptor = openSync(file, "r+");
  const buffer = Buffer.allocUnsafe(maskedPieceBytes);
  try {
    let offset = 0;
    for (;;) {
      const length = readSync(descriptor, buffer, 0, buffer.length, offset);
      if (length === 0) break;

      // A secret must not be split between two pieces, so a full buffer is cut at its last line break, if it has one.
      const endOfLastLine = buffer.lastIndexOf("\n") + 1;
      const end = length < buffer.length || endOfLastLine === 0 ? length : endOfLastLine;
      // Latin-1 maps each byte to one character and back, so all other bytes are written back unchanged.
      const text = buffer.toString("latin1", 0, end);
      const maskedText = redacted(text, { keepsLength: true });
      if (maskedText !== text) writeSync(descriptor, maskedText, offset, "latin1");
      offset += end;
    }
  } finally {
    closeSync(descriptor);
  }
}

function readRange(file: string, fromByte: number, length: number): string {
  const descriptor = openSync(file, "r");
  try {
    const bytes = Buffer.alloc(length);
    return bytes.toString("utf8", 0, readSync(descriptor, bytes, 0, length, fromByte));
  } finally {
    closeSync(descriptor);
  }
}

/** The time of each line on the run's clock, in nanoseconds. The lines begin at `fromByte`. Times never go back. */
function timesOf(lines: readonly string[], fromByte: number, marks: readonly LogMark[], zeroMs: number): number[] {
  let markIndex = 0;
  let endByte = fromByte;
  let lastNs = Number.NEGATIVE_INFINITY;
  const lastSeenMs = marks.at(-1)?.[2] ?? zeroMs;

  return lines.map((line) => {
    endByte += Buffer.byteLength(line) + 1;
    while ((marks[markIndex]?.[0] ?? Infinity) < endByte) markIndex++;
    // A line without a mark was written after the runner's last poll. It gets a mark that begins there and has no end.
    const mark = marks[markIndex] ?? ([Infinity, lastSeenMs, Infinity] as const);
    lastNs = Math.max(lastNs, Math.round((timeOfLine(line, mark).atMs - zeroMs) * 1e6));
    return lastNs;
  });
}
