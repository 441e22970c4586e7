// Requires that a history is valid UTF-8. A decoder would silently turn each invalid byte into U+FFFD, which could make
// two different values equal and so hide a violation.
import { isUtf8 } from "node:buffer";
import { countWhile } from "../common/index.js";
import * as ascii from "./ascii.js";
import { MalformedHistory } from "./malformed.js";
import { bytesOf, partsOf, placeIn, type Source } from "./source.js";

/**
 * Throws MalformedHistory with the line and column of the first invalid byte. An incomplete character at the very end
 * is allowed, because a crash can cut a file there. The readers then drop that last line.
 */
export function assertUtf8(source: Source): void {
  for (const { bytes, offset } of partsOf(source)) {
    if (isUtf8(bytes)) continue;
    const validLength = countWhile(bytes.length, (index) => isPrefixOfUtf8(bytes.subarray(0, index + 1)));
    if (offset + validLength === source.size) return;

    // If a newline cuts a character short, the newline is not the mistake, so the message names the byte before it.
    const badOffset = offset + validLength - (bytes[validLength] === ascii.newline ? 1 : 0);
    const problem = `expected UTF-8, found byte 0x${bytesOf(source, badOffset, 1).toString("hex")}`;
    const { line, column } = placeIn(source, badOffset);
    // `placeIn` counts only complete characters, so an incomplete one before the bad byte adds one to the column.
    const isInsideCharacter = !isUtf8(bytes.subarray(0, badOffset - offset));
    throw new MalformedHistory(problem, { line, column: column + (isInsideCharacter ? 1 : 0) });
  }
}

/** Whether the bytes are valid UTF-8, except that their last character may be incomplete. */
function isPrefixOfUtf8(bytes: Uint8Array): boolean {
  try {
    new TextDecoder("utf-8", { fatal: true }).decode(bytes, { stream: true });
    return true;
  } catch {
    return false;
  }
}
