// Reads columns like `0<TAB>:invoke<TAB>:read<TAB>nil` from history.txt, and from all forms of
// jepsen.log since 2014:
//   INFO  jepsen.util - 0 :invoke :read nil                           with tabs or blanks
//   INFO [2018-06-07 13:14:12,057] jepsen worker 0 - jepsen.util 0 :invoke :read nil
//   2024-03-02 10:00:00,101{GMT} INFO [jepsen worker 0] jepsen.util: 0 :invoke :read nil
//   … jepsen.print: 0 :invoke :read nil                               since 2026
//   … jepsen.util: [ 1345013587 ] 0 :invoke :read nil                 with the relative time
//   {"message":"0\t:invoke\t:read\tnil","logger_name":"jepsen.util",…}  logged as JSON
// A last column holds the error.
import type { LeftOut, TornLine } from "../document.js";
import { parseFirst } from "../edn/parse.js";
import { MalformedHistory } from "../malformed.js";
import { knownFunction } from "../meaning/functions.js";
import { Counted } from "./counted.js";
import { entryTypes, functionNamed, isEntryType, type Entry } from "./entry.js";
import { guardLimits, InputTooLarge, maxBytesOf } from "../read-file.js";

const columns = /(?<=^|[\s[])(-?\d+|:nemesis)\s+(:[\w-]+)\s+(:\S+)([^]*)$/;
/** A process and a type with nothing after them were cut. */
const cutColumns = /(?<=^|[\s[])(?:-?\d+|:nemesis)\s+:[\w-]*\s*$/;
const logger = /\bjepsen\.(?:util|print)\b/;
const afterLogger = /\bjepsen\.(?:util|print)\b[\s:-]*(?:\[ *\d+ *\]\s*)?([^]*)/;
/** Each of these lines appears once per run. */
const runBegins = /\bjepsen\.\w+\b[\s:-]*(Running test|Relative time begins now|Worker \d+ starting)/;
/** For some days of 2014 the log ended with the whole history once more. */
const historyAgain = /\bjepsen\.core - Case complete: history was/;

const noFields: Entry["fields"] = new Map();

export function isJepsenLog(text: string): boolean {
  return (
    /\bjepsen\.(?:util|print)\b[^\n]*\s:(?:invoke|ok|fail|info)\s/.test(text) || /^\s*\{[^\n]*"logger_name"/.test(text)
  );
}

export function isHistoryText(text: string): boolean {
  return /^\s*\[?(?:-?\d+|:nemesis)\s+:(?:invoke|ok|fail|info)\s/.test(text);
}

export interface Columns {
  readonly entries: readonly Entry[];
  readonly leftOut: readonly LeftOut[];
  readonly torn: TornLine | null;
}

/** Throws MalformedHistory. */
export function readColumns(text: string, isLog: boolean): Columns {
  const reader = new ColumnsReader(isLog);
  const lines = text.split("\n");
  let torn: TornLine | null = null;
  for (const [at, raw] of lines.entries()) {
    guardLimits();
    if (raw.length > maxBytesOf.line) throw new InputTooLarge(maxBytesOf.line, `line ${at + 1}`);
    const line = messageIn(raw.replace(/\r$/, ""));
    try {
      reader.read(line, at + 1);
    } catch (error) {
      const isCut = at === lines.length - 1 && reader.entries.length > 0 && !(error instanceof MisspeltEvent);
      if (!(error instanceof MalformedHistory) || !isCut) throw error;
      torn = { line: at + 1, text: raw };
    }
  }
  return { entries: reader.entries, leftOut: reader.leftOut(), torn };
}

/** A line that is wrong in a way that no cut explains. */
class MisspeltEvent extends MalformedHistory {}

/** Whether a line that is no event has two of an event's first three columns: process, type and function. Steps and a type count too. */
function resemblesEvent(message: string): boolean {
  if ([/\[\[:(?:r|w|append) /, /:(?:invoke|ok|fail|info)\b/].every((part) => part.test(message))) return true;
  const words = message.split(/\s+/, 4).map((word) => word.replace(/^\[?"?:?|"$/g, ""));
  const hasProcess = /^-?\d+$/.test(words[0] ?? "");
  const type = words.slice(0, 3).find((word) => isEntryType(word.toLowerCase()));
  const hasFunction = words.slice(0, 3).some((word) => knownFunction(word) !== null || word === "txn");
  if (!hasProcess) return hasFunction && type !== undefined && words[0] !== "nemesis" && /(?:^|\s):\w/.test(message);
  return hasFunction || type !== undefined;
}

class ColumnsReader {
  readonly entries: Entry[] = [];
  readonly #others = new Counted("line that records no operation", "lines that record no operation");
  readonly #repeated = new Counted(
    "event that the log shows once more at its end",
    "events that the log shows once more at its end",
  );
  readonly #printed = new Counted(
    "event that was printed at the end, not logged",
    "events that were printed at the end, not logged",
  );
  readonly #runs = new Set<string>();
  #isRepeating = false;
  constructor(readonly isLog: boolean) {}

  leftOut(): readonly LeftOut[] {
    return [this.#others, this.#repeated, this.#printed].flatMap((counted) => counted.leftOut());
  }

  read(line: string, number: number): void {
    const bad = (problem: string, at = number) => new MalformedHistory(problem, { line: at, column: 1 });
    const match = columns.exec(line);
    const before = match === null ? "" : line.slice(0, match.index).trim();
    if (match === null) {
      if (cutColumns.test(line) && (!this.isLog || logger.test(line)))
        throw bad(`expected process, :type, :function and value, found ${JSON.stringify(line.slice(0, 60))}`);
      const message = this.isLog ? afterLogger.exec(line)?.[1] : line.trim();
      if (message !== undefined && !this.#isRepeating && resemblesEvent(message)) {
        const problem = `expected process, :type, :function and value, found ${JSON.stringify(message.slice(0, 60))}`;
        // A cut leaves no fourth column.
        const Refusal = message.split(/\s+/, 4).length < 4 ? MalformedHistory : MisspeltEvent;
        throw new Refusal(problem, { line: number, column: 1 });
      }
      this.#other(line, number, bad);
    } else if (this.isLog && this.#isRepeating) this.#repeated.add(number);
    else if (this.isLog && before === "") this.#printed.add(number);
    else if (this.isLog ? !logger.test(before) : before !== "" && before !== "[")
      throw bad(
        `expected ${this.isLog ? '"jepsen.util - "' : "nothing"} before a recorded operation, found ${JSON.stringify(before.slice(0, 60))}`,
      );
    else if (this.#printed.first !== null)
      throw bad("an event that no logger wrote stands among logged ones", this.#printed.first);
    else this.entries.push(entryOf(match, line, number, before === "["));
  }

  #other(line: string, number: number, bad: (problem: string) => MalformedHistory): void {
    if (line.trim() !== "") this.#others.add(number);
    this.#isRepeating ||= historyAgain.test(line);
    const [, begins] = runBegins.exec(line) ?? [];
    if (begins === undefined) return;
    if (this.#runs.has(begins) && this.entries.some(({ process }) => process !== null))
      throw bad(`another run begins here ("${begins}"): judge each run by itself`);
    this.#runs.add(begins);
  }
}

/** Converts a line that was logged as JSON into the plain form. */
function messageIn(line: string): string {
  if (!line.includes('"logger_name"')) return line;
  try {
    const { logger_name: name, message } = JSON.parse(line) as Readonly<Record<string, unknown>>;
    return typeof name === "string" && typeof message === "string" ? `${name}: ${message}` : line;
  } catch {
    return line;
  }
}

function entryOf(match: RegExpExecArray, line: string, number: number, isBracketed: boolean): Entry {
  const [, who = "", typeText = "", f = "", tail = ""] = match;
  const bad = (problem: string, text: string) =>
    new MalformedHistory(problem, { line: number, column: line.indexOf(text, match.index) + 1 });
  const type = typeText.slice(1);
  if (!isEntryType(type)) {
    const wrong = bad(`expected one of :${entryTypes.join(", :")}, found ${typeText}`, typeText);
    throw new MisspeltEvent(wrong.problem, wrong);
  }
  const text = isBracketed ? tail.replace(/\]\s*$/, "") : tail;
  const rest = valueAndError(text);
  if (rest === null) throw bad(`expected a value, found ${JSON.stringify(text.trim().slice(0, 60))}`, tail);
  return {
    type,
    process: who === ":nemesis" ? null : Number(who),
    function: functionNamed(f.slice(1)),
    value: rest.value,
    error: rest.error,
    key: null,
    time: null,
    fields: noFields,
    place: { line: number, column: 1 },
  };
}

/** Null if the text does not begin with a whole value. */
function valueAndError(text: string): Pick<Entry, "value" | "error"> | null {
  try {
    const first = parseFirst(text);
    if (first === null) return { value: null, error: null };
    const error = first.rest.trim();
    // If no blank follows, the form is only a piece of a value.
    if (error !== "" && !/^\s/.test(first.rest)) return null;
    return { value: first.form, error: error === "" ? null : error };
  } catch (error) {
    if (error instanceof MalformedHistory) return null;
    throw error;
  }
}
