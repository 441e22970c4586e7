// The entry for all recorded histories: detects the format, reads it and pairs the operations.
import { decodeHistory } from "./decode.js";
import { historyFormats, type HistoryDocument, type HistoryFormat, type ReadOptions } from "./document.js";
import { isHistoryText, isJepsenLog } from "./jepsen/columns.js";
import { readJepsen } from "./jepsen/read-jepsen.js";
import { readJsonLines } from "./jsonl.js";
import { MalformedHistory, orMalformed, ownHistoryHint } from "./malformed.js";
import { unpacked } from "./packed.js";
import { isPorcupine, readPorcupine } from "./porcupine/read-porcupine.js";
import { maxBytesOf } from "./read-file.js";
import { assertOptionsUsed } from "./unused-options.js";

/**
 * Reads a recorded history in any known format, from text or from bytes, which gzip may have packed.
 * Returns MalformedHistory for bad content, and does not throw it.
 * Throws InputTooLarge if the history does not fit in memory.
 */
export function readHistory(
  source: string | Uint8Array,
  options: ReadOptions = {},
): HistoryDocument | MalformedHistory {
  return orMalformed(() => {
    const text = typeof source === "string" ? source : decodeHistory(unpacked(source, maxBytesOf.text));
    limitLines(text);
    const plain = text.replace(/^\uFEFF/, "");
    const { format = "auto" } = options;
    const known = format === "auto" ? detectFormat(plain) : historyFormats.find((name) => name === format);
    if (known === undefined) throw new MalformedHistory(`only readTransactions reads the format ${format}`);
    assertOptionsUsed(known, options);
    if (known === "jsonl") return readJsonLines(plain, options);
    return known === "porcupine" ? readPorcupine(plain, options) : readJepsen(plain, known, options);
  });
}

/** Readers keep an array entry for each line, and arrays cannot grow without end. */
function limitLines(text: string): void {
  const maxLines = 20_000_000;
  if (text.length <= maxLines) return;
  for (let at = text.indexOf("\n"), line = 1; at >= 0; at = text.indexOf("\n", at + 1), line++)
    if (line > maxLines) throw new MalformedHistory(`expected at most ${maxLines} lines`, { line });
}

/** Detects the format from the start of the text. Throws MalformedHistory if it is unknown. */
export function detectFormat(text: string): HistoryFormat {
  if (/^\s*\{\s*"type"\s*:\s*"header"/.test(text)) return "jsonl";
  if (isJepsenLog(text)) return "jepsen-log";
  const begin = text.slice(endOfBlank(text));
  if (isHistoryText(begin)) return "jepsen-txt";
  if (isPorcupine(begin)) return "porcupine";
  if (/^(?:\[\s*)?\{\s*"[^"]*"\s*:/.test(begin)) {
    const [first = ""] = begin.split("}", 1);
    return first.startsWith("{") && /"(?:function|header)"/.test(first) ? "jsonl" : "json";
  }
  if (/^[{[(#]/.test(begin)) return "edn";
  const found = begin === "" ? "nothing: the file is empty" : JSON.stringify(begin.slice(0, 40));
  throw new MalformedHistory(
    `expected a history: the JSON Lines of Minos, Jepsen's maps (EDN or JSON), history.txt or log lines, or Porcupine's operations as JSON; found ${found}${ownHistoryHint}`,
    { line: text.slice(0, text.length - begin.length).split("\n").length, column: 1 },
  );
}

/** Where white space, commas and comments at the beginning end. */
function endOfBlank(text: string): number {
  let at = 0;
  while (at < text.length) {
    const unit = text.charAt(at);
    if (unit === ";") {
      const newline = text.indexOf("\n", at);
      at = newline === -1 ? text.length : newline + 1;
    } else if (/[\s,]/.test(unit)) at += 1;
    else break;
  }
  return at;
}
