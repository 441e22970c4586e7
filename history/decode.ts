// Invalid UTF-8 is an error with a position, because replacement characters could
// make two different values equal.
import { isUtf8 } from "node:buffer";
import { countWhile } from "../common/index.js";
import { MalformedHistory } from "./malformed.js";
import { bytesOf, partsOf, placeIn, type Source } from "./source.js";

/** Throws MalformedHistory. A crash may cut the last character. It becomes U+FFFD, as part of a torn last line. */
export function assertUtf8(source: Source): void {
  for (const { bytes, offset } of partsOf(source)) {
    if (isUtf8(bytes)) continue;
    const valid = countWhile(bytes.length, (place) => isBeginOfUtf8(bytes.subarray(0, place + 1)));
    if (offset + valid === source.size) return;
    // The end of a line is not to blame for the character that it cuts.
    const bad = offset + valid - (bytes[valid] === 0x0a ? 1 : 0);
    const problem = `expected UTF-8, found byte 0x${bytesOf(source, bad, 1).toString("hex")}`;
    const { line, column } = placeIn(source, bad);
    const isInCharacter = !isUtf8(bytes.subarray(0, bad - offset));
    throw new MalformedHistory(problem, { line, column: column + (isInCharacter ? 1 : 0) });
  }
}

function isBeginOfUtf8(bytes: Uint8Array): boolean {
  try {
    new TextDecoder("utf-8", { fatal: true }).decode(bytes, { stream: true });
    return true;
  } catch {
    return false;
  }
}
