// Reads a node's log for the report, with the time of each line. The report gets the complete log, unless that is too
// large. It then gets the lines closest to the violation, every line of a rare kind, and a sample of each frequent kind.
//
// Log lines need not have timestamps. The runner therefore polls each log while it grows, and stores a mark for each
// new piece: `[endByte, previousPollMs, seenMs]` (`LogMark`). The marks show when each part of the file was written.
import { closeSync, openSync, readSync, statSync } from "node:fs";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { logFile, logTimesFile, type LogMark } from "../../cluster/index.js";
import { parseLine, type NodeLog } from "../../reports/index.js";
import { maxLineBytes } from "../read-lines.js";
import { markSchema, timeOfLine } from "./node-logs.js";
import { readJsonLines } from "./results-folder.js";

export interface LogLimits {
  /** A report holds at most about this many lines, and this many characters. */
  readonly lines: number;
  readonly characters: number;
  /** At most this much of the files is read, around the time of the violation. */
  readonly readBytes: number;
}

/** The limits for all nodes together. A browser still searches such a log at once. */
const limitsOfReport: LogLimits = { lines: 400_000, characters: 64e6, readBytes: 384 * 2 ** 20 };

/** The limits for one log of `size` bytes. Each log gets a share by its size, but at least half of an equal share. */
export function limitsOfLog(size: number, allSizes: readonly number[]): LogLimits {
  const total = allSizes.reduce((sum, bytes) => sum + bytes, 0);
  const share = Math.max(size / Math.max(1, total), 0.5 / allSizes.length);

  const { lines, characters, readBytes } = limitsOfReport;
  return { lines: share * lines, characters: share * characters, readBytes: Math.floor(share * readBytes) };
}

export const logSizeIn = (folder: string): number =>
  statSync(join(folder, logFile), { throwIfNoEntry: false })?.size ?? 0;

export interface LogRequest {
  /** The folder of the log, `nodes/<n>` or `services/<name>` in the run's folder. */
  readonly folder: string;
  readonly node: string;
  /** The Unix time in milliseconds at which the run's clock was 0. Null if the logs and the run have no common clock. */
  readonly zeroMs: number | null;
  /** The time of the violation on the run's clock, or null if the end of the log matters most. */
  readonly violationNs: number | null;
  readonly limits: LogLimits;
}

/** The log of one node, or null if the node left none. */
export function readNodeLog({ folder, node, zeroMs, violationNs, limits }: LogRequest): NodeLog | null {
  const size = logSizeIn(folder);
  if (size === 0) return null;

  const marks = readJsonLines(join(folder, logTimesFile), markSchema) as readonly LogMark[];
  const violationMs = zeroMs === null || violationNs === null ? Infinity : zeroMs + violationNs / 1e6;
  const violationByte = marks.find(([, , seenMs]) => seenMs >= violationMs)?.[0] ?? size;

  // Most of the window lies before the violation. If little follows that, the window begins earlier still.
  const endByte = Math.min(size, Math.max(limits.readBytes, Math.floor(violationByte + limits.readBytes / 4)));
  const fromByte = Math.max(0, endByte - limits.readBytes);
  const text = readRange(join(folder, logFile), fromByte, endByte - fromByte).trimEnd();
  if (text === "") return null;

  const rawLines = text.split("\n");
  const timesNs = zeroMs === null ? null : timesOf(rawLines, fromByte, marks, zeroMs);
  const lines = rawLines.map((line) => stripVTControlCharacters(line.slice(0, maxLineBytes)).trimEnd());

  const firstAfter = timesNs?.findIndex((timeNs) => timeNs > (violationNs ?? Infinity)) ?? -1;
  const { kept, kinds } = chooseLines(lines, firstAfter === -1 ? lines.length : firstAfter, limits);
  const leftOut = { lines: lines.length - kept.size, kinds, unreadBytes: size - (endByte - fromByte) };
  return {
    node,
    lines: lines.filter((_, index) => kept.has(index)),
    ...(timesNs === null ? {} : { timesNs: timesNs.filter((_, index) => kept.has(index)) }),
    ...(leftOut.lines + leftOut.unreadBytes > 0 ? { leftOut } : {}),
  };
}

/**
 * The indices of the lines to keep, and the kinds that lose lines. Half of the room goes to the lines around the index
 * `focus`. The other half is divided equally among the kinds, and what a rare kind does not need goes to the others.
 */
function chooseLines(lines: readonly string[], focus: number, limits: LogLimits) {
  const characters = lines.reduce((sum, line) => sum + line.length, 0);
  const room = Math.floor(Math.min(limits.lines, (limits.characters / characters) * lines.length));
  if (lines.length <= room) return { kept: new Set(lines.keys()), kinds: [] };

  const nearCount = Math.floor(room / 2);
  const nearEnd = Math.min(lines.length, Math.max(nearCount, focus + Math.floor(nearCount / 4)));
  const isNear = (index: number): boolean => index >= nearEnd - nearCount && index < nearEnd;
  const indices = [...lines.keys()];
  const kept = new Set(indices.filter(isNear));

  const farIndices = indices.filter((index) => !isNear(index));
  const byKind = [...Map.groupBy(farIndices, (index) => parseLine(lines[index] ?? "").kind)];
  const rarestFirst = byKind.toSorted(([, first], [, second]) => first.length - second.length);

  const kinds: string[] = [];
  for (const [position, [kind, ofKind]] of rarestFirst.entries()) {
    const share = Math.min(ofKind.length, Math.ceil((room - kept.size) / (rarestFirst.length - position)));
    for (let count = 0; count < share; count += 1) kept.add(ofKind[Math.floor((count * ofKind.length) / share)] ?? 0);
    if (share < ofKind.length) kinds.push(kind);
  }
  return { kept, kinds };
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
