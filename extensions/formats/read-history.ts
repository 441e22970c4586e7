// The entry for reading a recorded history: it detects the format, and calls that format's reader.
import { detectFormat } from "./detect-format.js";
import {
  assertOptionsUsed,
  historyFormats,
  MalformedHistory,
  orMalformed,
  readJsonLines,
  textSourceOf,
  type HistoryDocument,
  type ReadOptions,
  type Source,
} from "../../history/index.js";
import { readJepsen } from "./jepsen/read-jepsen.js";
import { readPorcupine } from "./porcupine/read-porcupine.js";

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
