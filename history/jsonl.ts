// Our own format: one JSON object per line, starting with a header. Unknown fields are kept,
// unless they contradict the event. A torn last line is reported and dropped. Any other problem is an error with line and column.
import { historyDocument, type HistoryDocument, type Reading, type ReadOptions, type TornLine } from "./document.js";
import type { HeaderEvent, HistoryEvent } from "./event.js";
import { checkEvent, checkHeader, type Timed } from "./event-shape.js";
import { inexactJson, offsetOfField } from "./json-exact.js";
import { jsonErrorOffset } from "./json-offset.js";
import { LinePattern } from "./line-pattern.js";
import { MalformedHistory, orMalformed } from "./malformed.js";
import { contradictionIn, foundQueueEmpty, takeRecord, type Fields } from "./meaning/records.js";
import { Unjudged } from "./meaning/unjudged.js";
import { isComposite } from "./meaning/writes.js";
import { Pairing } from "./operations.js";
import { guardLimits } from "./read-file.js";
import { partsOf, type Source } from "./source.js";
import { History } from "./table/history.js";

/** Formats an event as one line, with its newline. */
export function formatEvent(event: HistoryEvent): string {
  return `${JSON.stringify(event)}\n`;
}

/** The event that a line means to this model. */
export function asMeant<Event extends HistoryEvent>(event: Event, model: string): Event {
  const isEmpty = event.type === "fail" && foundQueueEmpty(model, event.type, event);
  return isEmpty ? { ...event, type: "ok", output: null } : event;
}

const placeOf = (event: number) => ({ line: event + 1, column: 1 });

/** Each line that fits no pattern has to be tried against all. */
const maxPatterns = 24;

/** Parses and validates the events of a `history.jsonl`, which must be UTF-8. Throws MalformedHistory. */
export function readJsonLines(source: Source, options: ReadOptions = {}): HistoryDocument {
  const reader = new Reader(options);
  for (const { bytes } of partsOf(source, () => reader.line + 1)) reader.read(bytes);
  const { header, torn, packed, unpaired, line } = reader;
  if (header === null) {
    const cut = "the header on the first line is torn: nothing was recorded";
    throw new MalformedHistory(torn === null ? "empty; expected a header on the first line" : cut, placeOf(0));
  }
  if (unpaired !== null) throw unpaired;
  const unjudged = reader.unjudged?.result() ?? { warnings: [] };
  const model = options.model ?? header.model;
  const document = historyDocument({
    kind: "history",
    format: "jsonl",
    header,
    model,
    initial: options.initial === undefined ? header.initial : options.initial,
    reading: {
      keyed: header.keyed ? "yes" : "no",
      clock: { ns: "times", line: "lines", event: "events" }[header.clock.unit] as Reading["clock"],
      leftOut: torn === null ? [] : [{ count: 1, why: "line that was cut short", line }],
    },
    packed,
    torn,
    placeOf,
    ...unjudged,
    warnings: [
      ...(torn === null ? [] : [`line ${line} was cut short (${torn.text.length} characters) and is left out`]),
      ...unjudged.warnings,
    ],
  });
  // The packed history lacks unknown fields.
  const events: HistoryEvent[] = [];
  const get = (): readonly HistoryEvent[] => {
    for (const { bytes } of events.length === 0 ? partsOf(source) : [])
      for (const text of bytes.toString().split("\n"))
        if (text !== "" && events.length < packed.events.length) events.push(asMeant(JSON.parse(text), model));
    return events;
  };
  return Object.defineProperty(document, "events", { get });
}

class Reader {
  readonly packed = new History();
  header: HeaderEvent | null = null;
  torn: TornLine | null = null;
  /** Null for the events of a run, which come from Minos itself. */
  unjudged: Unjudged | null;
  /** The first event that does not fit the earlier ones. A malformed line is named before it. */
  unpaired: MalformedHistory | null = null;
  /** The number of the last line that was read. */
  line = 0;
  #lastNs = Number.MIN_SAFE_INTEGER;
  #view: DataView = new DataView(new ArrayBuffer(0));
  readonly #pairing = new Pairing(placeOf);
  readonly #patterns: LinePattern[] = [];

  constructor(private readonly options: ReadOptions) {
    this.unjudged = new Unjudged(options.fields);
  }

  read(bytes: Buffer): void {
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    for (let start = 0; start < bytes.length;) {
      this.line += 1;
      guardLimits();
      start = this.#byPattern(bytes, start) ?? this.#parsed(bytes, start);
    }
  }

  /** Returns where the next line begins. Null if the line is unlike the earlier ones, or needs a message. */
  #byPattern(bytes: Buffer, start: number): number | null {
    for (const pattern of this.#patterns) {
      const fields = pattern.read(bytes, this.#view, start);
      if (fields === null) continue;
      const event = fields as unknown as Timed;
      const hasExtras = pattern.extras.length > 0;
      if (event.time < this.#lastNs) return null;
      if ((hasExtras || fields["error"] !== undefined) && contradictionIn(fields) !== null) return null;
      this.#take(event, hasExtras);
      return pattern.end;
    }
    return null;
  }

  #parsed(bytes: Buffer, start: number): number {
    const newline = bytes.indexOf("\n", start);
    const place = { line: this.line, text: bytes.toString("utf8", start, newline === -1 ? undefined : newline) };
    const { line, text } = place;
    // No beginning of an object is JSON, so a line that parses lacks only its newline.
    if (newline === -1 && !isJsonText(text)) this.torn = place;
    else if (text.trim() === "")
      throw new MalformedHistory("an empty line; expected one JSON object a line", { line, column: 1 });
    else if (this.header === null) this.packed.append((this.header = checkHeader(parseLine(text, line), place)));
    else {
      const event = checkEvent(parseLine(text, line), place, this.header);
      if (event.time < this.#lastNs) {
        const at = { line, column: offsetOfField(text, "time") + 1, event: line - 1 };
        throw new MalformedHistory(`time runs backwards, from ${this.#lastNs} to ${event.time}`, at);
      }
      const pattern = this.#patterns.length < maxPatterns ? LinePattern.of({ ...event }) : null;
      if (pattern !== null && pattern.read(bytes, this.#view, start) !== null) this.#patterns.push(pattern);
      this.#take(event, true);
    }
    return newline === -1 ? bytes.length : newline + 1;
  }

  #take(given: Timed, mayHaveExtras: boolean): void {
    const event = asMeant(given, this.options.model ?? this.header?.model ?? "");
    const fields = event as unknown as Fields;
    this.#lastNs = event.time;
    if (event.type === "phase") this.unjudged = null;
    if (this.unjudged !== null && (mayHaveExtras || isComposite(fields["input"]) || isComposite(fields["output"])))
      takeRecord(this.unjudged, fields, `line ${this.line}`, mayHaveExtras ? undefined : []);
    const call = this.unpaired ?? orMalformed(() => this.#pairing.take(event, this.line - 1));
    if (call instanceof MalformedHistory) this.unpaired = call;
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
    const place = { line: lineNumber, column: jsonErrorOffset(line) + 1 };
    throw new MalformedHistory(`expected one JSON object, found ${JSON.stringify(line.slice(0, 60))}`, place);
  }
  const inexact = inexactJson(line, value);
  if (inexact !== null) throw new MalformedHistory(inexact.problem, { line: lineNumber, column: inexact.offset + 1 });
  return value;
}
