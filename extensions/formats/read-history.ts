// The entry for reading a recorded history: it detects the format, and calls that format's reader.
import { detectFormat } from "./detect-format.js";
import { historyFormats, type HistoryDocument, type ReadOptions } from "../../history/document.js";
import { readJepsen } from "./jepsen/read-jepsen.js";
import { readJsonLines } from "../../history/jsonl.js";
import { MalformedHistory, orMalformed } from "../../history/malformed.js";
import { readPorcupine } from "./porcupine/read-porcupine.js";
import { type Source } from "../../history/source.js";
import { assertOptionsUsed } from "../../history/unused-options.js";
import { textSourceOf } from "../../history/read-own-history.js";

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
    const source = textSourceOf(from);

    const { format: requested = "auto" } = options;
    const format = requested === "auto" ? detectFormat(source) : historyFormats.find((name) => name === requested);
    if (format === undefined) throw new MalformedHistory(`only readTransactions reads the format ${requested}`);
    assertOptionsUsed(format, options);

    if (format === "jsonl") return readJsonLines(source, options);
    return format === "porcupine" ? readPorcupine(source, options) : readJepsen(source, format, options);
  });
}
