// Streams the lines of a file with their offsets, holding one chunk and one line in memory.
import { createReadStream, statSync } from "node:fs";
import { open } from "node:fs/promises";
import { UsageError } from "../common/index.js";

export interface PlacedLine {
  /** The line without its newline, truncated if too long. */
  readonly text: string;
  /** Where the line ends in the file, its newline included. */
  readonly endByte: number;
}

/** Longer lines of a log are truncated. */
export const maxLineBytes = 64 * 1024;
const newline = 0x0a;

/** Reads lines from `fromByte` on, including an unterminated one. A missing file has none. */
export async function* readLines(path: string, fromByte: number): AsyncGenerator<PlacedLine> {
  // Only a regular file is read, because a device or a pipe may never end.
  if (statSync(path, { throwIfNoEntry: false })?.isFile() === false)
    throw new UsageError(`${path} is not a regular file`);

  const stream = createReadStream(path, { start: fromByte });
  let pieces: Buffer[] = [];
  let lineBytes = 0;
  let offset = fromByte;

  const appendToLine = (piece: Buffer): void => {
    const room = maxLineBytes - lineBytes;
    if (room <= 0) return;
    pieces.push(piece.subarray(0, room));
    lineBytes += Math.min(room, piece.length);
  };

  const finishLine = (): PlacedLine => {
    const line = { text: Buffer.concat(pieces).toString("utf8").replace(/\r$/, ""), endByte: offset };
    pieces = [];
    lineBytes = 0;
    return line;
  };

  try {
    for await (const chunk of stream as AsyncIterable<Buffer>) {
      let begin = 0;
      for (let end = chunk.indexOf(newline); end !== -1; end = chunk.indexOf(newline, begin)) {
        appendToLine(chunk.subarray(begin, end));
        offset += end + 1 - begin;
        begin = end + 1;
        yield finishLine();
      }
      appendToLine(chunk.subarray(begin));
      offset += chunk.length - begin;
    }
    if (lineBytes > 0) yield finishLine();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
  } finally {
    stream.destroy();
  }
}

/** The offset of the line that contains `byte`. Searches back at most `maxLineBytes`. */
export async function lineStart(path: string, byte: number): Promise<number> {
  const from = Math.max(0, byte - maxLineBytes);
  const file = await open(path, "r");
  try {
    const { bytesRead, buffer } = await file.read(Buffer.alloc(byte - from), 0, byte - from, from);
    return from + buffer.subarray(0, bytesRead).lastIndexOf(newline) + 1;
  } finally {
    await file.close();
  }
}
