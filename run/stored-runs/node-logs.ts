// Merges the nodes' logs and the events of the history into one sequence by time, for `minos logs`. All files are
// streamed, so only the requested window of time is ever in memory.
//
// A log line gets its time from a mark (`LogMark`). While a node runs, the runner polls its log, and stores for each
// new piece `[endByte, previousPollMs, seenMs]`: where the piece ends, and the Unix times of the previous poll and of
// this one. A line was written between those two times. If the line contains a timestamp that lies between them, that
// timestamp is used.
import { existsSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import { logFile, logTimesFile, originalLogOf, type LogMark } from "../../cluster/index.js";
import type {
  CompleteEvent,
  FaultEvent,
  HistoryEvent,
  NodeEvent,
  DeclaredEvent,
  RunnerEvent,
} from "../../history/index.js";
import type { Environment } from "../environment.js";
import { UsageError } from "../../common/index.js";
import { lineStart, readLines } from "../read-lines.js";
import { storedLogSources, type RunDirectory } from "./results-folder.js";
import { readStored, parsedJson } from "./damage.js";

/** A line of a node's log. */
export interface LogLine {
  readonly kind: "line";
  readonly timeNs: number;
  readonly node: string;
  readonly text: string;
  /** `node` if the time is the line's own timestamp, and `runner` if it is when the runner saw the line. */
  readonly clock: "node" | "runner";
}

/** An event from the run's history. */
export interface LogEvent {
  readonly kind: "event";
  readonly timeNs: number;
  readonly event: FaultEvent | NodeEvent | RunnerEvent | DeclaredEvent | CompleteEvent;
}

export type LogEntry = LogLine | LogEvent;

export interface LogQuery {
  readonly nodes: readonly string[];
  /** The window, on the run's clock. Both ends belong to it. */
  readonly fromNs: number;
  readonly toNs: number;
  /** Lines of logs that do not match are left out. */
  readonly grep: RegExp | null;
  /** Whether to include the operations that failed or are indeterminate. */
  readonly errors: boolean;
}

/** The schema of a `LogMark`. */
export const markSchema = v.tuple([v.number(), v.number(), v.number()]);
const clockSchema = v.object({ clock_zero_unix_ms: v.nullish(v.number()) });
const eventSchema = v.object({ type: v.string() });

/** The Unix time in milliseconds at which the run's clock was 0. Throws UsageError if the run did not store it. */
function clockZeroOf(directory: RunDirectory): number {
  if (!existsSync(directory.environmentFile)) throw new UsageError(`${directory.path} has no environment.json`);
  const environment = readStored(directory.environmentFile, clockSchema) as Partial<Environment>;
  const zeroMs = environment.clock_zero_unix_ms ?? null;
  if (zeroMs === null)
    throw new UsageError(
      `${directory.environmentFile} does not say when the load began, so the logs cannot be put in order of time; either the run ended before its load began, or the file is damaged`,
      `the logs are ${join(directory.path, "nodes")}/*/${logFile}`,
    );
  return zeroMs;
}

/** Streams the matching log lines and events in order of time. */
export async function* mergedLogs(directory: RunDirectory, query: LogQuery): AsyncGenerator<LogEntry> {
  // Only the lines of logs need the time of day, which a simulated run lacks.
  const zeroMs = query.nodes.length === 0 ? 0 : clockZeroOf(directory);
  const streams: AsyncGenerator<LogEntry>[] = query.nodes.map((node) => linesOf(directory, node, zeroMs, query));
  yield* merge([...streams, eventsOf(directory, query)]);
}

/** Merges sorted streams. Ties go to the earlier stream. */
async function* merge(streams: readonly AsyncGenerator<LogEntry>[]): AsyncGenerator<LogEntry> {
  try {
    // The next entry of each stream.
    const heads = await Promise.all(streams.map((stream) => stream.next()));
    for (;;) {
      let earliestIndex = -1;
      let earliest: LogEntry | null = null;
      for (const [index, head] of heads.entries()) {
        if (head.done === true || (earliest !== null && earliest.timeNs <= head.value.timeNs)) continue;
        earliest = head.value;
        earliestIndex = index;
      }
      const stream = streams[earliestIndex];
      if (earliest === null || stream === undefined) return;
      yield earliest;
      heads[earliestIndex] = await stream.next();
    }
  } finally {
    await Promise.all(streams.map((stream) => stream.return(undefined)));
  }
}

/** Streams a JSON Lines file, up to its first damaged line. */
async function* streamJsonLines<T>(path: string, schema: v.GenericSchema = eventSchema): AsyncGenerator<T> {
  for await (const { text } of readLines(path, 0)) {
    const value = parsedJson(text);
    if (!v.is(schema, value)) return;
    yield value as T;
  }
}

/** Streams the lines of a node or a service that fit the query. `zeroMs` is the Unix time at which the run's clock was 0. */
export async function* linesOf(
  directory: RunDirectory,
  node: string,
  zeroMs: number,
  query: Pick<LogQuery, "fromNs" | "toNs" | "grep">,
): AsyncGenerator<LogLine> {
  const folder = storedLogSources(directory).find(({ name }) => name === node)?.folder;
  if (folder === undefined) return;

  const log = originalLogOf(join(folder, logFile));
  if (!existsSync(log)) return;
  const marks = streamJsonLines<LogMark>(join(folder, logTimesFile), markSchema);
  try {
    // Skip the pieces of the log that the runner had seen before the window begins.
    const fromMs = zeroMs + query.fromNs / 1e6;
    let mark: LogMark = [0, -Infinity, -Infinity];
    let skippedBytes = 0;
    for (let next = await marks.next(); next.done !== true; next = await marks.next()) {
      const [endByte] = mark;
      skippedBytes = endByte;
      mark = next.value;
      const [, , seenMs] = mark;
      if (seenMs >= fromMs) break;
    }

    // The time of the previous line. No line gets an earlier time, because the merge needs sorted streams.
    let lastNs = -Infinity;
    for await (const line of readLines(log, await lineStart(log, skippedBytes))) {
      while (line.endByte > mark[0]) {
        const next = await marks.next();
        // A line without a mark was written after the runner's last poll. It gets a mark from then on, without an end.
        mark = next.done === true ? [Infinity, mark[2], Infinity] : next.value;
      }

      const { atMs, clock } = timeOfLine(line.text, mark);
      const timeNs = Math.max(lastNs, Math.round((atMs - zeroMs) * 1e6));
      lastNs = timeNs;
      if (timeNs > query.toNs) return;
      if (timeNs < query.fromNs || (query.grep !== null && !query.grep.test(line.text))) continue;
      yield { kind: "line", timeNs, node, text: line.text, clock };
    }
  } finally {
    await marks.return(undefined);
  }
}

/**
 * The Unix time of a line: its own timestamp if that lies within the times of its mark, and otherwise the time at which
 * the runner saw it. A line that the runner never saw gets the time of the last poll.
 */
export function timeOfLine(text: string, [, sinceMs, seenMs]: LogMark): Pick<LogLine, "clock"> & { atMs: number } {
  const stampMs = timestampMsOf(text);
  if (stampMs !== null && stampMs >= sinceMs - slackMs && stampMs <= seenMs + slackMs)
    return { atMs: stampMs, clock: "node" };
  return { atMs: seenMs === Infinity ? sinceMs : seenMs, clock: "runner" };
}

/** Timestamps have whole milliseconds, so a true one may miss the times of its mark by this much. */
const slackMs = 1;
const isoTime = /(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d:\d\d)(?:[.,:](\d{1,9}))? ?(Z|[+-]\d\d:?\d\d)?/;
/** A timestamp counts only within this many leading characters. */
const stampWithinCharacters = 120;

/**
 * Parses a line's timestamp to Unix milliseconds. One without a time zone is read as UTC, which containers use. If that
 * guess is wrong, the result is hours off, and `timeOfLine` rejects it.
 */
export function timestampMsOf(text: string): number | null {
  const match = isoTime.exec(text.slice(0, stampWithinCharacters));
  if (match === null) return null;

  const [, date, time, fraction = "0", zone = "Z"] = match;
  const ms = Date.parse(`${date}T${time}.${fraction}${zone}`);
  return Number.isNaN(ms) ? null : ms;
}

/** Streams the history's events that fit the query: faults, events of nodes and of the runner, and perhaps errors. */
async function* eventsOf(directory: RunDirectory, query: LogQuery): AsyncGenerator<LogEvent> {
  for await (const event of streamJsonLines<HistoryEvent>(directory.historyFile)) {
    if (event.type === "header") continue;
    if (event.time > query.toNs) return;
    if (event.time < query.fromNs) continue;
    if (event.type === "invoke" || event.type === "ok" || event.type === "phase") continue;
    if (event.type === "node" && !query.nodes.includes(event.node)) continue;
    const isError = event.type === "fail" || event.type === "info";
    if (query.errors || !isError) yield { kind: "event", timeNs: event.time, event };
  }
}

/**
 * When the operation with this index was called and when it returned, or null if the history has no such operation.
 * For an operation that never returned, both times are that of its call.
 */
export async function operationTime(
  directory: RunDirectory,
  index: number,
): Promise<{ readonly callNs: number; readonly returnNs: number } | null> {
  let count = -1;
  let called: { readonly process: number; readonly callNs: number } | null = null;
  for await (const event of streamJsonLines<HistoryEvent>(directory.historyFile)) {
    if (event.type === "invoke") {
      count += 1;
      if (count === index) called = { process: event.process, callNs: event.time };
    }
    const isCompletion = event.type === "ok" || event.type === "fail" || event.type === "info";
    if (called !== null && isCompletion && event.process === called.process)
      return { callNs: called.callNs, returnNs: event.time };
  }
  return called === null ? null : { callNs: called.callNs, returnNs: called.callNs };
}
