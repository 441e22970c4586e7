// Reads columns like `0<TAB>:invoke<TAB>:read<TAB>nil` from history.txt, and from all forms of
// jepsen.log since 2014:
//   INFO  jepsen.util - 0 :invoke :read nil                           with tabs or blanks
//   INFO [2018-06-07 13:14:12,057] jepsen worker 0 - jepsen.util 0 :invoke :read nil
//   2024-03-02 10:00:00,101{GMT} INFO [jepsen worker 0] jepsen.util: 0 :invoke :read nil
//   … jepsen.print: 0 :invoke :read nil                               since 2026
//   … jepsen.util: [ 1345013587 ] 0 :invoke :read nil                 with the relative time
//   {"message":"0\t:invoke\t:read\tnil","logger_name":"jepsen.util",…}  logged as JSON
// A last column holds the error.
import {
  findJsonMistake,
  guardLimits,
  knownFunction,
  MalformedHistory,
  partsOf,
  Scanner,
  SyntaxMistake,
  type LeftOut,
  type Source,
  type TornLine,
} from "../../../history/index.js";
import { LeftOutCounter } from "./counted.js";
import { entryTypes, functionNamed, isEntryType, ScannedEvent, shapeOf, type Shape } from "./entry.js";

/** The process, the type, the function, and the rest of the line. */
const columns = /(?<=^|[\s[])(-?\d+|:nemesis)\s+(:[\w-]+)\s+(:\S+)([^]*)$/;
/** A process and a type with nothing after them: a line that was cut short. */
const cutColumns = /(?<=^|[\s[])(?:-?\d+|:nemesis)\s+:[\w-]*\s*$/;
/** The names of the loggers that write operations. A frame of a stack trace, such as `jepsen.util$timeout`, is none. */
const logger = /\bjepsen\.(?:util|print)(?![\w$.])/;
/** Captures the message of such a logger, without the relative time. */
const afterLogger = /\bjepsen\.(?:util|print)\b[\s:-]*(?:\[ *\d+ *\]\s*)?([^]*)/;
/** Matches the log lines that begin a run. Each of them appears only once per run. */
const runBegins = /\bjepsen\.\w+\b[\s:-]*(Running test|Relative time begins now|Worker \d+ starting)/;
/** In some versions of Jepsen from 2014, the log ends with this line and the whole history once more. */
const historyAgain = /\bjepsen\.core - Case complete: history was/;

/** Matches the end of a line whose last value is complete: a closing bracket or quote, white space, or a literal. */
const closedEnd = /(?:[\])}"\s]|\s(?:nil|true|false))$/;

/**
 * Receives each event. Its value and its error are parsed into the scanner's cells (see edn/cells.ts), which the next
 * event overwrites.
 */
type OnEvent = (event: ScannedEvent, line: number) => void;

/** What a reader knows of a file besides its events. */
interface ColumnsRead {
  readonly leftOut: readonly LeftOut[];
  /** The last line, if it was cut short and is left out. */
  readonly torn: TornLine | null;
  /** The last line, if it has an event but no line break, and more of that event may have followed. */
  readonly doubtful: TornLine | null;
}

/** Reads jepsen.log if `isLog` is true, and else history.txt. Throws MalformedHistory. */
export function readColumns(source: Source, isLog: boolean, scanner: Scanner, onEvent: OnEvent): ColumnsRead {
  const reader = new ColumnsReader(isLog, scanner, onEvent);
  let torn: TornLine | null = null;
  let doubtful: TornLine | null = null;
  let line = 1;
  for (const { bytes } of partsOf(source, () => line)) {
    const text = bytes.toString();
    for (let from = 0; from < text.length; line++) {
      guardLimits();
      const newline = text.indexOf("\n", from);
      const to = newline < 0 ? text.length : newline;
      const raw = text.slice(from, to);
      from = to + 1;

      try {
        reader.read(messageIn(raw.endsWith("\r") ? raw.slice(0, -1) : raw, line), line);
        if (newline < 0 && reader.mayGoOn(raw, line)) doubtful = { line, text: raw };
      } catch (error) {
        // A broken last line without a newline is taken for one that a crash has cut short.
        const isCut = newline < 0 && reader.lastEventLine > 0 && !(error instanceof MisspeltEvent);
        if (!(error instanceof MalformedHistory) || !isCut) throw error;
        torn = { line, text: raw };
      }
    }
  }
  return { leftOut: reader.leftOut(), torn, doubtful };
}

/** The error for a line that is wrong in a way that cutting it short cannot explain. */
class MisspeltEvent extends MalformedHistory {}

const errorAtLine = (problem: string, line: number) => new MalformedHistory(problem, { line, column: 1 });

/** The beginning of a text in quotes, for messages. */
const quotedStart = (text: string): string => JSON.stringify(text.slice(0, 60));

/**
 * Whether a line that could not be parsed was probably meant as an event, and so must not be skipped silently. That is
 * so if it has two of the first three columns (process, type and function), or a type and the steps of a transaction.
 */
function resemblesEvent(message: string): boolean {
  if ([/\[\[:(?:r|w|append) /, /:(?:invoke|ok|fail|info)\b/].every((part) => part.test(message))) return true;
  const words = message.split(/\s+/, 4).map((word) => word.replace(/^\[?"?:?|"$/g, ""));
  const hasProcess = /^-?\d+$/.test(words[0] ?? "");
  const type = words.slice(0, 3).find((word) => isEntryType(word.toLowerCase()));
  const hasFunction = words.slice(0, 3).some((word) => knownFunction(word) !== null || word === "txn");
  if (!hasProcess) return hasFunction && type !== undefined && words[0] !== "nemesis" && /(?:^|\s):\w/.test(message);
  return hasFunction || type !== undefined;
}

/** Reads the lines of one file in turn, and passes each event to `onEvent`. */
class ColumnsReader {
  /** The line of the latest event, or 0. */
  lastEventLine = 0;
  #hasClients = false;
  readonly #event = new ScannedEvent();
  /**
   * A cache of the shapes so far. A `Shape` holds what events of the same type, function and fields have in common. The
   * cache is indexed by the text of the function, and then by the number `variant` that `#addEvent` computes.
   */
  readonly #shapes = new Map<string, Shape[]>();
  readonly #otherLines = new LeftOutCounter("line that records no operation", "lines that record no operation");
  readonly #repeated = new LeftOutCounter(
    "event that the log shows once more at its end",
    "events that the log shows once more at its end",
  );
  readonly #printed = new LeftOutCounter(
    "event that was printed at the end, not logged",
    "events that were printed at the end, not logged",
  );
  /** The matches of `runBegins` so far. A repeated match shows that the log holds a second run. */
  readonly #seenRunMarkers = new Set<string>();
  /** Whether the log has begun to show the whole history once more. */
  #isRepeating = false;

  constructor(
    private readonly isLog: boolean,
    private readonly scanner: Scanner,
    private readonly onEvent: OnEvent,
  ) {}

  leftOut(): readonly LeftOut[] {
    return [this.#otherLines, this.#repeated, this.#printed].flatMap((counted) => counted.leftOut());
  }

  /** Whether the line that was read last holds an event, and would also be the beginning of a longer one. */
  mayGoOn(line: string, lineNumber: number): boolean {
    // A carriage return is the first half of a line break, and a line of JSON that parses is complete.
    if (lineNumber !== this.lastEventLine || line.endsWith("\r") || isLoggedAsJson(line)) return false;

    // The reason for a failure may follow its value, and an error is any text.
    const { type, hasValue, names } = this.#event.shape;
    return type === "fail" || !hasValue || names.includes("error") || !closedEnd.test(line);
  }

  read(line: string, lineNumber: number): void {
    if (line.startsWith(";")) return this.#otherLines.add(lineNumber);

    const match = columns.exec(line);
    if (match === null) {
      this.#refuseBrokenEvent(line, lineNumber);
      this.#readOtherLine(line, lineNumber);
      return;
    }

    // In a log, the text before the columns names the logger. An event without it was printed, and not logged.
    const prefix = line.slice(0, match.index).trim();
    if (this.isLog && this.#isRepeating) return this.#repeated.add(lineNumber);
    if (this.isLog && prefix === "") return this.#printed.add(lineNumber);

    const hasValidPrefix = this.isLog ? logger.test(prefix) : prefix === "" || prefix === "[";
    if (!hasValidPrefix) {
      const expected = this.isLog ? '"jepsen.util - "' : "nothing";
      throw errorAtLine(`expected ${expected} before a recorded operation, found ${quotedStart(prefix)}`, lineNumber);
    }
    // Printed events may only follow the logged ones. Here a logged event comes after a printed one.
    if (this.#printed.first !== null)
      throw errorAtLine("an event that no logger wrote stands among logged ones", this.#printed.first);
    this.#addEvent(match, line, lineNumber, prefix === "[");
  }

  /** Throws if a line that lacks the columns of an event was probably meant as one. */
  #refuseBrokenEvent(line: string, lineNumber: number): void {
    const expected = "expected process, :type, :function and value";
    if (cutColumns.test(line) && (!this.isLog || logger.test(line)))
      throw errorAtLine(`${expected}, found ${quotedStart(line)}`, lineNumber);

    const message = this.isLog ? afterLogger.exec(line)?.[1] : line.trim();
    if (message === undefined || this.#isRepeating || !resemblesEvent(message)) return;

    // A line with fewer than four words may have been cut short. A line with four or more is misspelt.
    const problem = `${expected}, found ${quotedStart(message)}`;
    if (message.split(/\s+/, 4).length < 4) throw errorAtLine(problem, lineNumber);
    throw new MisspeltEvent(problem, { line: lineNumber, column: 1 });
  }

  /** Passes on the event of a line. `match` is the match of `columns`. `isBracketed` says that the line is in `[…]`. */
  #addEvent(match: RegExpExecArray, line: string, lineNumber: number, isBracketed: boolean): void {
    const { 1: processText = "", 2: typeText = "", 3: functionText = "", 4: tail = "" } = match;
    const placeOf = (text: string) => ({ line: lineNumber, column: line.indexOf(text, match.index) + 1 });
    const type = typeText.slice(1);
    if (!isEntryType(type))
      throw new MisspeltEvent(`expected one of :${entryTypes.join(", :")}, found ${typeText}`, placeOf(typeText));

    const text = isBracketed ? tail.replace(/\]\s*$/, "") : tail;
    const count = this.#scanValueAndError(text);
    if (count === null)
      throw new MalformedHistory(`expected a value, found ${quotedStart(text.trim())}`, placeOf(tail));

    const isClient = processText !== ":nemesis";
    let shapes = this.#shapes.get(functionText);
    if (shapes === undefined) {
      shapes = [];
      this.#shapes.set(functionText, shapes);
    }
    // One number for the type, the count of the last columns (0 to 2), and whether the process is a client.
    const variant = 8 * entryTypes.indexOf(type) + 2 * count + Number(isClient);
    let shape = shapes[variant];
    if (shape === undefined) {
      const slots = new Map(["value", "error"].slice(0, count).map((name, slot) => [name, slot]));
      shape = shapeOf(type, functionNamed(functionText.slice(1)), isClient, slots);
      shapes[variant] = shape;
    }

    this.#event.shape = shape;
    this.#event.process = isClient ? Number(processText) : 0;

    this.lastEventLine = lineNumber;
    this.#hasClients ||= isClient;
    this.onEvent(this.#event, lineNumber);
  }

  /**
   * Scans the last two columns, the value and the error. Returns how many of the two there are, or null if the text
   * does not begin with a whole value.
   */
  #scanValueAndError(text: string): number | null {
    const { scanner } = this;
    scanner.loadText(text);
    try {
      if (!scanner.scanForm()) return 0;
    } catch (error) {
      if (error instanceof SyntaxMistake) return null;
      throw error;
    }

    const rest = scanner.offset === scanner.end ? "" : scanner.bytes.toString("utf8", scanner.offset, scanner.end);
    // `starts` gets the index of the first cell of the value, and then that of the error. The error is stored as a
    // string.
    this.#event.starts[0] = 0;
    if (rest.trim() === "") return 1;
    this.#event.starts[1] = scanner.size;
    scanner.cells[scanner.size++] = scanner.cellOfString(rest.trim());
    // Without white space after it, the scanned form was only the beginning of a malformed value.
    return /^\s/.test(rest) ? 2 : null;
  }

  /** Counts a line that is no event, and refuses a log that holds more than one run. */
  #readOtherLine(line: string, lineNumber: number): void {
    if (line.trim() !== "") this.#otherLines.add(lineNumber);
    this.#isRepeating ||= historyAgain.test(line);
    const [, runMarker] = runBegins.exec(line) ?? [];
    if (runMarker === undefined) return;
    if (this.#seenRunMarkers.has(runMarker) && this.#hasClients)
      throw errorAtLine(`another run begins here ("${runMarker}"): judge each run by itself`, lineNumber);
    this.#seenRunMarkers.add(runMarker);
  }
}

const isLoggedAsJson = (line: string): boolean => line.includes('"logger_name"') && line.trimStart().startsWith("{");

/** Converts a line that was logged as JSON into the plain form. Throws MalformedHistory if the JSON is broken. */
function messageIn(line: string, lineNumber: number): string {
  if (!isLoggedAsJson(line)) return line;
  try {
    const { logger_name: name, message } = JSON.parse(line) as Readonly<Record<string, unknown>>;
    return typeof name === "string" && typeof message === "string" ? `${name}: ${message}` : line;
  } catch {
    const { offset, problem } = findJsonMistake(line);
    throw new MalformedHistory(problem, { line: lineNumber, column: offset + 1 });
  }
}
