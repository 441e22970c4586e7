// The entry for reading a recorded history: it detects the format, and calls that format's reader.
import { assertUtf8 } from "../../history/decode.js";
import { detectFormat } from "./detect-format.js";
import { historyFormats, type HistoryDocument, type ReadOptions } from "../../history/document.js";
import { readJepsen } from "./jepsen/read-jepsen.js";
import { readJsonLines } from "../../history/jsonl.js";
import { MalformedHistory, orMalformed } from "../../history/malformed.js";
import { gunzipIfPacked } from "../../history/open-source.js";
import { readPorcupine } from "./porcupine/read-porcupine.js";
import { bytesOf, memorySource, type Source } from "../../history/source.js";
import { assertOptionsUsed } from "../../history/unused-options.js";

/**
 * Reads a recorded history in any known format. `from` is its text, its bytes, or a source that is already open. The
 * bytes may be compressed with gzip. If the content is wrong, the function returns a MalformedHistory.
 * Throws InputTooLarge if the history does not fit in memory.
 *
 * @example
 * ```ts
 * import { readFileSync } from "node:fs";
 * import { check, MalformedHistory, readHistory } from "minos-checker";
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
    const format = requested === "auto" ? detectFormat(source) : historyFormats.find((name) => name === requested);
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
