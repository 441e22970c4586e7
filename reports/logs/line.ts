// Reads one line of a node's log without knowing the system: its text, its level, and its kind.
//
// Lines that the same statement of a program has written differ only in their numbers, ids and quoted values. The kind
// of a line is its text with those parts masked, so these two lines are of one kind:
//
//   2026-01-01T00:00:08.700Z INFO request 0 took 3500 ms      INFO request # took # ms
//   2026-01-01T00:00:08.704Z INFO request 1 took 3493 ms      INFO request # took # ms
//
// This is the first step of Drain (He and others, ICWS 2017). Its second step would also join lines that differ in a
// word. That is left out, because such a word, as in "became leader" and "became follower", often is the news.

/** The levels of log lines, from the least to the most severe. */
export const logLevels = ["debug", "info", "warning", "error"] as const;
export type LogLevel = (typeof logLevels)[number];

export interface ParsedLine {
  /** The line as it is shown. A line of JSON becomes its message and its fields, as in `listening node=n1 pid=8`. */
  readonly text: string;
  /** Null if the line names none. */
  readonly level: LogLevel | null;
  readonly kind: string;
}

/** A longer line is cut off. It is usually a dump of data. */
const maxLineLength = 4_000;
/** Only this many characters at the start of a line decide its kind and its level. */
const significantLength = 300;

/** `mask` hides the secrets in a line of JSON once more after it is decoded, because escapes may have disguised them. */
export function parseLine(line: string, mask = (text: string): string => text): ParsedLine {
  const structured = line.startsWith("{") ? parseJsonLine(line, mask) : null;
  if (structured !== null) return structured;

  const start = withoutTimestamp(line.slice(0, significantLength));
  return { text: shortened(line), level: levelOfText(start), kind: masked(start) };
}

const shortened = (text: string): string => (text.length > maxLineLength ? `${text.slice(0, maxLineLength)}…` : text);

/** Matches the date and the time at the start of a line, also in brackets or after a process id. */
const leadingTimestamp =
  /^(?:\[\d+\] )?\[?\d{4}[-/]\d\d[-/]\d\d[T ]\d\d:\d\d:\d\d(?:[.,:]\d+)?(?:Z| ?[+-]\d\d[\d:]*| UTC)?\]?:? */;

export const withoutTimestamp = (text: string): string => text.replace(leadingTimestamp, "");

/** Matches a quoted value, a UUID, or a word with a digit in it. A part of a UUID may consist of letters alone. */
const variablePart = /"[^"]*"|\b[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|\b[A-Za-z_]*\d\w*/g;
/** Matches a list of such parts, whose length must not make a new kind. */
const listOfMasks = /#(?:[ ,.:/-]+#)+/g;

const masked = (text: string): string => text.replaceAll(variablePart, "#").replaceAll(listOfMasks, "#");

/** The names that programs have for each level, in lower case. A single letter is the level of glog or of MongoDB. */
const namesOfLevels: Readonly<Record<LogLevel, readonly string[]>> = {
  debug: ["debug", "dbg", "trace", "trc", "d"],
  info: ["info", "inf", "notice", "note", "log", "i"],
  warning: ["warning", "warn", "wrn", "w"],
  error: ["error", "err", "fatal", "ftl", "panic", "critical", "crit", "severe", "e", "f"],
};
const levelByName = new Map(logLevels.flatMap((level) => namesOfLevels[level].map((name) => [name, level] as const)));

/** The forms in which a line may name its level: `WARN`, `[Warning]`, `level=warn`, `W0102`, `W | `, and a first word `Warning`. */
const levelCandidates = /\b([A-Z]{3,8})\b|\[(\w+)\]|\blevel=(\w+)|^([DIWEF])(?:\d{4} | \| )|^(Warning)\b/g;
/** Matches the first line of a panic or of a stack trace. */
const uncaughtError = /^(?:panic|fatal error|Traceback|Caused by|[\w.$]*(?:Exception|Error))\b/;

function levelOfText(text: string): LogLevel | null {
  for (const [, ...names] of text.matchAll(levelCandidates)) {
    const level = levelByName.get(names.join("").toLowerCase());
    if (level !== undefined) return level;
  }
  return uncaughtError.test(text) ? "error" : null;
}

/** The time fields of a line of JSON are left out, because the time is already shown beside the line. */
const timeFields = new Set(["time", "ts", "t", "timestamp", "@timestamp"]);
/** The fields that may hold the message, and those that may hold the level. The first with a string counts. */
const messageFields = ["event", "msg", "message", "@message"];
const levelFields = ["level", "severity", "lvl", "s", "@level"];

const valueText = (value: unknown): string => (typeof value === "string" ? value : JSON.stringify(value));

/**
 * A supervisor may wrap each line of its program in one of its own, as in `{"msg":"output","entry":{"message":"ready"}}`.
 * Without the inner message, all such lines would be of one kind.
 */
function wrappedMessageOf(value: unknown): string | [] {
  if (typeof value !== "object" || value === null) return [];
  const fields = value as Readonly<Record<string, unknown>>;
  return messageFields.map((name) => fields[name]).find((field) => typeof field === "string") ?? [];
}

/** Null unless the line is a JSON object with a message. */
function parseJsonLine(line: string, mask: (text: string) => string): ParsedLine | null {
  let fields: Readonly<Record<string, unknown>>;
  try {
    fields = JSON.parse(line) as Record<string, unknown>;
  } catch {
    return null;
  }

  const isText = (name: string): boolean => typeof fields[name] === "string";
  const messageField = messageFields.find(isText);
  if (messageField === undefined) return null;

  const message = [valueText(fields[messageField]), ...Object.values(fields).flatMap(wrappedMessageOf)].join(": ");
  const levelName = valueText(fields[levelFields.find(isText) ?? ""] ?? "").toLowerCase();
  const others = Object.entries(fields).filter(([name]) => name !== messageField && !timeFields.has(name));
  return {
    text: shortened(mask([message, ...others.map(([name, value]) => `${name}=${valueText(value)}`)].join(" "))),
    level: levelByName.get(levelName) ?? null,
    kind: masked(`${levelName} ${message.slice(0, significantLength)}`),
  };
}
