// Reads and writes Minos' own format, `history.jsonl`: one JSON object per line, starting with a header (see event.ts).
//
// Unknown fields are kept, unless they contradict their event. A torn last line is reported and dropped. Any
// other problem is an error with a line and a column.
//
// A line is read in one of two ways. The slow way parses and validates it, and makes a `LinePattern`, which remembers
// the names and types of its fields. The fast way only matches a later line against these patterns.
import {
  historyDocument,
  leftOutOf,
  type HistoryDocument,
  type Reading,
  type ReadOptions,
  type TornLine,
} from "./document.js";
import type { HeaderEvent, HistoryEvent } from "./event.js";
import { checkEvent, checkHeader, type Timed } from "./event-shape.js";
import { inexactJson, offsetOfField } from "./json-exact.js";
import { findJsonMistake } from "./json-mistake.js";
import { LinePattern } from "./line-pattern.js";
import { MalformedHistory, orMalformed } from "./malformed.js";
import { contradictionIn, foundQueueEmpty, takeRecord, type Fields } from "./meaning/records.js";
import { Unjudged } from "./meaning/unjudged.js";
import { Pairing } from "./operations.js";
import { guardLimits } from "./read-file.js";
import { partsOf, type Source } from "./source.js";
import { History } from "./table/history.js";
import { isComposite } from "./meaning/json.js";

/** Formats an event as one line, with its newline. */
export function formatEvent(event: HistoryEvent): string {
  return `${JSON.stringify(event)}\n`;
}

/**
 * If `model` is a queue, turns a dequeue that "failed" because the queue was empty into a successful dequeue of null.
 * Returns any other event as it is.
 */
export function normaliseEmptyDequeue<Event extends HistoryEvent>(event: Event, model: string): Event {
  const isEmpty = event.type === "fail" && foundQueueEmpty(model, event.type, event);
  return isEmpty ? { ...event, type: "ok", output: null } : event;
}

/** Where the event with this index stands in the file. Each event has one line. */
const placeOf = (event: number) => ({ line: event + 1, column: 1 });

/** The most patterns that a reader keeps. More would be slow, because a line that fits none is tried against all. */
const maxPatterns = 24;

/** Parses and validates the events of a `history.jsonl`, which must be UTF-8. Throws MalformedHistory. */
export function readJsonLines(source: Source, options: ReadOptions = {}): HistoryDocument {
  const reader = new Reader(options);
  for (const { bytes } of partsOf(source, () => reader.line + 1)) reader.read(bytes);
  const { header, torn, packed, pairingError, line } = reader;
  if (header === null) {
    const tornHeader = "the header on the first line is incomplete, so nothing was recorded";
    throw new MalformedHistory(torn === null ? "empty; expected a header on the first line" : tornHeader, placeOf(0));
  }
  if (pairingError !== null) throw pairingError;

  const unjudged = reader.unjudged?.result() ?? { warnings: [], ambiguities: [] };
  const tornWarnings =
    torn === null ? [] : [`line ${line} was cut short (${torn.text.length} characters) and is left out`];
  const model = options.model ?? header.model;
  const document = historyDocument({
    kind: "history",
    format: "jsonl",
    header,
    model,
    initial: options.initial === undefined ? header.initial : options.initial,
    reading: {
      keyed: header.keyed ? "yes" : "no",
      clock: clockOfUnit[header.clock.unit],
      leftOut: leftOutOf(torn),
    },
    packed,
    torn,
    placeOf,
    ...unjudged,
    warnings: [...tornWarnings, ...unjudged.warnings],
  });

  // The compact `History` does not store fields that Minos does not know. So if a caller asks for `events`, the file is
  // parsed a second time.
  let events: readonly HistoryEvent[] | null = null;
  const get = (): readonly HistoryEvent[] => {
    events ??= parseEvents(source, packed.events.length, model).with(0, header);
    return events;
  };
  return Object.defineProperty(document, "events", { get });
}

const clockOfUnit: Readonly<Record<HeaderEvent["clock"]["unit"], Reading["clock"]>> = {
  ns: "times",
  line: "lines",
  event: "events",
};

/** Parses the first `count` lines of a file that has already been validated. */
function parseEvents(source: Source, count: number, model: string): readonly HistoryEvent[] {
  const events: HistoryEvent[] = [];
  for (const { bytes } of partsOf(source)) {
    for (const text of bytes.toString().split("\n"))
      if (text !== "" && events.length < count) events.push(normaliseEmptyDequeue(JSON.parse(text), model));
  }
  return events;
}

/** Reads a file part by part, and holds what it has found so far. */
class Reader {
  readonly packed = new History();
  header: HeaderEvent | null = null;
  torn: TornLine | null = null;
  /**
   * Collects the fields that no checker judges, to warn of them. This is set to null at the first phase event. Only
   * Minos writes phase events, and its own files need no such warning.
   */
  unjudged: Unjudged | null;
  /**
   * The error for the first call or completion that cannot be paired. It is thrown only at the end, because a malformed
   * line anywhere in the file is the more basic mistake, and is reported instead.
   */
  pairingError: MalformedHistory | null = null;
  /** The number of the last line that was read. */
  line = 0;
  /** The time of the last event. */
  #lastNs = Number.MIN_SAFE_INTEGER;
  /** A view of the part that is being read, through which patterns compare four bytes at once. */
  #view: DataView = new DataView(new ArrayBuffer(0));
  readonly #pairing = new Pairing(placeOf);
  readonly #patterns: LinePattern[] = [];

  constructor(private readonly options: ReadOptions) {
    this.unjudged = new Unjudged(options.fields);
  }

  /** Reads a part of the file that consists of whole lines. */
  read(bytes: Buffer): void {
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    for (let start = 0; start < bytes.length;) {
      this.line += 1;
      guardLimits();
      start = this.#readByPattern(bytes, start) ?? this.#readByParsing(bytes, start);
    }
  }

  /**
   * The fast way. Reads the line at `start`, and returns where the next one begins. Returns null if the line fits no
   * pattern, or has a problem that the slow way must report.
   */
  #readByPattern(bytes: Buffer, start: number): number | null {
    for (const pattern of this.#patterns) {
      const fields = pattern.read(bytes, this.#view, start);
      if (fields === null) continue;

      const event = fields as unknown as Timed;
      const hasExtras = pattern.extras.length > 0;
      if (event.time < this.#lastNs) return null;
      if ((hasExtras || fields["error"] !== undefined) && contradictionIn(fields) !== null) return null;

      this.#append(event, hasExtras);
      return pattern.end;
    }
    return null;
  }

  /** The slow way. Reads the line at `start`, and returns where the next one begins. Throws MalformedHistory. */
  #readByParsing(bytes: Buffer, start: number): number {
    const newline = bytes.indexOf("\n", start);
    const place = { line: this.line, text: bytes.toString("utf8", start, newline === -1 ? undefined : newline) };
    const { line, text } = place;

    // A last line without a newline is torn only if it does not parse. An object that is cut short never parses, so a
    // line that does parse is complete.
    if (newline === -1 && !isJsonText(text)) {
      this.torn = place;
    } else if (text.trim() === "") {
      throw new MalformedHistory("an empty line; expected one JSON object a line", { line, column: 1 });
    } else if (this.header === null) {
      this.header = checkHeader(parseLine(text, line), place);
      this.packed.append(this.header);
    } else {
      const event = checkEvent(parseLine(text, line), place, this.header);
      if (event.time < this.#lastNs) {
        const position = { line, column: offsetOfField(text, "time") + 1, event: line - 1 };
        throw new MalformedHistory(`time runs backwards, from ${this.#lastNs} to ${event.time}`, position);
      }
      this.#learnPattern(event, bytes, start);
      this.#append(event, true);
    }
    return newline === -1 ? bytes.length : newline + 1;
  }

  /**
   * Makes a pattern from a valid event, for later lines. The pattern is dropped if it does not even match the event's
   * own line, for example because that has unusual spaces.
   */
  #learnPattern(event: Timed, bytes: Buffer, start: number): void {
    if (this.#patterns.length >= maxPatterns) return;
    const pattern = LinePattern.of({ ...event });
    if (pattern !== null && pattern.read(bytes, this.#view, start) !== null) this.#patterns.push(pattern);
  }

  /**
   * Pairs the event and adds it to the history. `mayHaveExtras` is false if the event certainly has no fields that
   * Minos does not know.
   */
  #append(recorded: Timed, mayHaveExtras: boolean): void {
    const event = normaliseEmptyDequeue(recorded, this.options.model ?? this.header?.model ?? "");
    const fields = event as unknown as Fields;
    this.#lastNs = event.time;

    if (event.type === "phase") this.unjudged = null;
    // An input or an output that is an object or a list (`isComposite`) may hold unjudged fields of its own.
    if (this.unjudged !== null && (mayHaveExtras || isComposite(fields["input"]) || isComposite(fields["output"])))
      takeRecord(this.unjudged, fields, `line ${this.line}`, mayHaveExtras ? undefined : []);

    if (this.pairingError !== null) return;
    const call = orMalformed(() => this.#pairing.take(event, this.line - 1));
    if (call instanceof MalformedHistory) this.pairingError = call;
    else this.packed.append(event);
  }
}

function isJsonText(line: string): boolean {
  try {
    JSON.parse(line);
    return true;
  } catch {
    return false;
  }
}

function parseLine(line: string, lineNumber: number): unknown {
  let value: unknown;
  try {
    value = JSON.parse(line);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    const { offset, problem } = findJsonMistake(line);
    throw new MalformedHistory(problem, { line: lineNumber, column: offset + 1 });
  }

  const inexact = inexactJson(line, value);
  if (inexact !== null) throw new MalformedHistory(inexact.problem, { line: lineNumber, column: inexact.offset + 1 });
  return value;
}
