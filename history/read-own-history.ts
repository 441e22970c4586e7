// The entry for reading a history in Minos' own format. The extension `formats` reads the files of other tools.
import { assertUtf8 } from "./decode.js";
import type { HistoryDocument, ReadOptions } from "./document.js";
import { readJsonLines } from "./jsonl.js";
import { orMalformed, type MalformedHistory } from "./malformed.js";
import { gunzipIfPacked } from "./open-source.js";
import { bytesOf, memorySource, type Source } from "./source.js";
import { assertOptionsUsed } from "./unused-options.js";

/**
 * Reads a `history.jsonl`. `from` is its text, its bytes, or a source that is already open. The bytes may be compressed
 * with gzip. If the content is wrong, the function returns a MalformedHistory.
 * Throws InputTooLarge if the history does not fit in memory.
 */
export function readOwnHistory(
  from: string | Uint8Array | Source,
  options: Omit<ReadOptions, "format"> = {},
): HistoryDocument | MalformedHistory {
  return orMalformed(() => {
    const source = textSourceOf(from);
    assertOptionsUsed("jsonl", options);
    return readJsonLines(source, options);
  });
}

/** The text of a history as UTF-8, unpacked and without a byte order mark. Throws MalformedHistory for other bytes. */
export function textSourceOf(from: string | Uint8Array | Source): Source {
  const bytes = typeof from === "string" ? Buffer.from(escapeLoneSurrogates(from)) : from;
  const file = "read" in bytes ? bytes : gunzipIfPacked(memorySource(bytes));
  assertUtf8(file);
  return withoutByteOrderMark(file);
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
