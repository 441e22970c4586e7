// Merges the nodes' logs and the runner's events by time, streaming only the requested window.
import { existsSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import { logFile, logTimesFile, type LogMark } from "../../cluster/index.js";
import type { CompleteEvent, FaultEvent, HistoryEvent, NodeEvent, RunnerEvent } from "../../history/index.js";
import type { Environment } from "../environment.js";
import { UsageError } from "../../common/index.js";
import { lineStart, readLines } from "../read-lines.js";
import type { RunDirectory } from "./results-folder.js";
import { readStored, parsedJson } from "./damage.js";

/** A log line. It uses the node's clock only if that agrees with when the runner saw it. */
export interface LogLine {
  readonly kind: "line";
  readonly timeNs: number;
  readonly node: string;
  readonly text: string;
  readonly clock: "node" | "runner";
}

/** An event from the run's history. */
export interface LogEvent {
  readonly kind: "event";
  readonly timeNs: number;
  readonly event: FaultEvent | NodeEvent | RunnerEvent | CompleteEvent;
}

export type LogEntry = LogLine | LogEvent;

export interface LogQuery {
  readonly nodes: readonly string[];
  readonly fromNs: number;
  readonly toNs: number;
  /** Lines of logs that do not match are left out. */
  readonly grep: RegExp | null;
  /** Operations that failed or are indeterminate. */
  readonly errors: boolean;
}

export const markSchema = v.tuple([v.number(), v.number(), v.number()]);
const clockSchema = v.object({ clock_zero_unix_ms: v.nullish(v.number()) });
const eventSchema = v.object({ type: v.string() });

/** Unix time in ms of the run clock's zero. Throws UsageError if the run did not store it. */
function clockZeroOf(directory: RunDirectory): number {
  if (!existsSync(directory.environmentFile)) throw new UsageError(`${directory.path} has no environment.json`);
  const environment = readStored(directory.environmentFile, clockSchema) as Partial<Environment>;
  const zeroMs = environment.clock_zero_unix_ms ?? null;
  if (zeroMs === null)
    throw new UsageError(
      `${directory.environmentFile} does not say when the clock began: the load never did, or the file is damaged`,
      `the logs are ${join(directory.path, "nodes")}/*/${logFile}`,
    );
  return zeroMs;
}

/** Streams the matching log lines and events in order of time. */
export async function* mergedLogs(directory: RunDirectory, query: LogQuery): AsyncGenerator<LogEntry> {
  const zeroMs = clockZeroOf(directory);
  const streams: AsyncGenerator<LogEntry>[] = query.nodes.map((node) => linesOf(directory, node, zeroMs, query));
  yield* merge([...streams, eventsOf(directory, query)]);
}

/** Merges sorted streams. Ties go to the earlier stream. */
async function* merge(streams: readonly AsyncGenerator<LogEntry>[]): AsyncGenerator<LogEntry> {
  try {
    const heads = await Promise.all(streams.map((stream) => stream.next()));
    for (;;) {
      let first = -1;
      let earliest: LogEntry | null = null;
      for (const [at, head] of heads.entries()) {
        if (head.done === true || (earliest !== null && earliest.timeNs <= head.value.timeNs)) continue;
        earliest = head.value;
        first = at;
      }
      const stream = streams[first];
      if (earliest === null || stream === undefined) return;
      yield earliest;
      heads[first] = await stream.next();
    }
  } finally {
    await Promise.all(streams.map((stream) => stream.return(undefined)));
  }
}

/** Streams a JSON Lines file, up to its first damaged line. */
async function* valuesIn<T>(path: string, schema: v.GenericSchema = eventSchema): AsyncGenerator<T> {
  for await (const { text } of readLines(path, 0)) {
    const value = parsedJson(text);
    if (!v.is(schema, value)) return;
    yield value as T;
  }
}

export async function* linesOf(
  directory: RunDirectory,
  node: string,
  zeroMs: number,
  query: Pick<LogQuery, "fromNs" | "toNs" | "grep">,
): AsyncGenerator<LogLine> {
  const log = join(directory.path, "nodes", node, logFile);
  if (!existsSync(log)) return;
  const marks = valuesIn<LogMark>(join(directory.path, "nodes", node, logTimesFile), markSchema);
  try {
    const fromMs = zeroMs + query.fromNs / 1e6;
    let known: LogMark = [0, -Infinity, -Infinity];
    let skipped = 0;
    for (let next = await marks.next(); next.done !== true; next = await marks.next()) {
      [skipped] = known;
      known = next.value;
      if (known[2] >= fromMs) break;
    }
    let lastNs = -Infinity;
    for await (const line of readLines(log, await lineStart(log, skipped))) {
      while (line.endByte > known[0]) {
        const next = await marks.next();
        // Lines without a mark were written after the runner's last poll.
        known = next.done === true ? [Infinity, known[2], Infinity] : next.value;
      }
      const { atMs, clock } = timeOfLine(line.text, known);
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

/** A line's own timestamp if it is plausible, else the time when the runner saw the line. */
export function timeOfLine(text: string, [, sinceMs, seenMs]: LogMark): Pick<LogLine, "clock"> & { atMs: number } {
  const own = ownTimeMs(text);
  if (own !== null && own >= sinceMs - slackMs && own <= seenMs + slackMs) return { atMs: own, clock: "node" };
  return { atMs: seenMs === Infinity ? sinceMs : seenMs, clock: "runner" };
}

/** Times are written in whole milliseconds. */
const slackMs = 1;
const isoTime = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d{1,9})?(?:Z|[+-]\d\d:?\d\d)/;
/** A timestamp counts only within this many leading characters. */
const stampWithin = 120;

/** Parses a line's timestamp to Unix milliseconds. It must have a time zone. */
export function ownTimeMs(text: string): number | null {
  const match = isoTime.exec(text.slice(0, stampWithin));
  if (match === null) return null;
  const ms = Date.parse(match[0].replace(" ", "T").replace(",", "."));
  return Number.isNaN(ms) ? null : ms;
}

async function* eventsOf(directory: RunDirectory, query: LogQuery): AsyncGenerator<LogEvent> {
  for await (const event of valuesIn<HistoryEvent>(directory.historyFile)) {
    if (event.type === "header") continue;
    if (event.time > query.toNs) return;
    if (event.time < query.fromNs) continue;
    if (event.type === "invoke" || event.type === "ok" || event.type === "phase") continue;
    if (event.type === "node" && !query.nodes.includes(event.node)) continue;
    const isError = event.type === "fail" || event.type === "info";
    if (query.errors || !isError) yield { kind: "event", timeNs: event.time, event };
  }
}

/** An operation's call and return times, or null. An unanswered one ends at its call. */
export async function operationTime(directory: RunDirectory, index: number) {
  let count = -1;
  let called: { readonly process: number; readonly callNs: number } | null = null;
  for await (const event of valuesIn<HistoryEvent>(directory.historyFile)) {
    if (event.type === "invoke" && ++count === index) called = { process: event.process, callNs: event.time };
    const ends = event.type === "ok" || event.type === "fail" || event.type === "info";
    if (called !== null && ends && event.process === called.process)
      return { callNs: called.callNs, returnNs: event.time };
  }
  return called === null ? null : { callNs: called.callNs, returnNs: called.callNs };
}
