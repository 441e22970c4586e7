// The entry for reading a recorded history: it detects the format, and calls that format's reader.
import { assertUtf8 } from "./decode.js";
import { historyFormats, type HistoryDocument, type HistoryFormat, type ReadOptions } from "./document.js";
import { isHistoryText, isJepsenLog } from "./jepsen/columns.js";
import { readJepsen } from "./jepsen/read-jepsen.js";
import { readJsonLines } from "./jsonl.js";
import { MalformedHistory, orMalformed, ownHistoryHint } from "./malformed.js";
import { gunzipIfPacked } from "./open-source.js";
import { isPorcupine, readPorcupine } from "./porcupine/read-porcupine.js";
import { bytesOf, memorySource, partsOf, type Source } from "./source.js";
import { assertOptionsUsed } from "./unused-options.js";

/**
 * Reads a recorded history in any known format, from text, from bytes, which gzip may have packed, or from the
 * result of `openSource`. Returns MalformedHistory for bad content, and does not throw it.
 * Throws InputTooLarge if the history does not fit in memory.
 *
 * @example
 * ```ts
 * import { readFileSync } from "node:fs";
 * import { check, MalformedHistory, readHistory } from "minos-suite/checker";
 *
 * const history = readHistory(readFileSync("history.edn"));
 * if (history instanceof MalformedHistory) throw history;
 * const result = await check(history, "cas-register");
 * ```
 */
export function readHistory(
  from: string | Uint8Array | Source,
  options: ReadOptions = {},
): HistoryDocument | MalformedHistory {
  return orMalformed(() => {
    const bytes = typeof from === "string" ? Buffer.from(escapeLoneSurrogates(from)) : from;
    const file = "read" in bytes ? bytes : gunzipIfPacked(memorySource(bytes));
    assertUtf8(file);
    const source = withoutByteOrderMark(file);

    const { format: requested = "auto" } = options;
    const format = requested === "auto" ? formatOf(source) : historyFormats.find((name) => name === requested);
    if (format === undefined) throw new MalformedHistory(`only readTransactions reads the format ${requested}`);
    assertOptionsUsed(format, options);

    if (format === "jsonl") return readJsonLines(source, options);
    return format === "porcupine" ? readPorcupine(source, options) : readJepsen(source, format, options);
  });
}

/**
 * Writes each half of a surrogate pair that stands alone as an escape, such as `\ud800`. UTF-8 cannot encode one, and
 * replacing them all by U+FFFD could make two different values equal.
 */
function escapeLoneSurrogates(text: string): string {
  return text.replaceAll(/\p{Surrogate}/gu, (surrogate) => JSON.stringify(surrogate).slice(1, -1));
}

function withoutByteOrderMark(source: Source): Source {
  if (bytesOf(source, 0, 3).toString() !== "\uFEFF") return source;
  return { size: source.size - 3, read: (target, offset) => source.read(target, offset + 3) };
}

/** The format is detected from at least this many characters after the leading comments. */
const minHeadLength = 4096;

function formatOf(source: Source): HistoryFormat {
  let head = "";
  for (const { bytes } of partsOf(source)) {
    if (head.length - endOfBlank(head) < minHeadLength) head += bytes.toString();
    if (minosHeader.test(head)) break;
    // The first operation in a Jepsen log may come after any number of other lines, so every part is searched for one.
    // `isJepsenLog` has one test that is only valid at the start of a file. The dot in front keeps that test from
    // matching.
    if (bytes.includes("jepsen.") && isJepsenLog(`.${bytes.toString()}`)) return "jepsen-log";
  }
  return detectFormat(head);
}

const minosHeader = /^\s*\{\s*"type"\s*:\s*"header"/;
/** The start of a JSON object up to its first colon, alone or as the first item of a list. */
const jsonObjectStart = /^(?:\[\s*)?\{\s*"[^"]*"\s*:/;
/** The start of an EDN map, vector, list or tagged value. */
const ednStart = /^[{[(#]/;

/** Detects the format from the start of the text. Throws MalformedHistory if it is unknown. */
export function detectFormat(text: string): HistoryFormat {
  if (minosHeader.test(text)) return "jsonl";
  if (isJepsenLog(text)) return "jepsen-log";

  const contentOffset = endOfBlank(text);
  const content = text.slice(contentOffset);
  if (isHistoryText(content)) return "jepsen-txt";
  if (isPorcupine(content)) return "porcupine";
  if (jsonObjectStart.test(content)) {
    // JSON with the field `function`, which Jepsen calls `f`, or with a header, is in Minos' own format.
    const [firstObject = ""] = content.split("}", 1);
    return firstObject.startsWith("{") && /"(?:function|header)"/.test(firstObject) ? "jsonl" : "json";
  }
  if (ednStart.test(content)) return "edn";

  const found = content === "" ? "nothing: the file is empty" : JSON.stringify(content.slice(0, 40));
  throw new MalformedHistory(
    `expected a history: the JSON Lines of Minos, Jepsen's maps (EDN or JSON), history.txt or log lines, or Porcupine's operations as JSON; found ${found}${ownHistoryHint}`,
    { line: text.slice(0, contentOffset).split("\n").length, column: 1 },
  );
}

/** The offset behind the white space, commas and EDN comments with which a text begins. */
function endOfBlank(text: string): number {
  const blank = /[\s,]+|;[^\n]*/y;
  let offset = 0;
  while (blank.test(text)) offset = blank.lastIndex;
  return offset;
}
