// Gives readers a file, a pipe or what gzip has packed as a Source. What can be read only once goes to a temporary file.
import { closeSync, mkdtempSync, openSync, rmSync, statfsSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { constants, createGunzip } from "node:zlib";
import { MalformedHistory } from "./malformed.js";
import { InputTooLarge, maxBytesOf, withStream, type Fill } from "./read-file.js";
import { bytesOf, fileSource, memorySource, type OnRead, type Source } from "./source.js";

/** A shorter input stays in memory. */
const blockBytes = 2 ** 20;

/**
 * The unpacked bytes of a file, pipe or device. The path `-` is the standard input.
 * Throws MalformedHistory for a damaged gzip file, InputTooLarge, InputTooSlow and the errors of the file system.
 */
export function openSource(path: string, onRead?: OnRead): Source {
  const found = path === "-" ? undefined : statSync(path, { throwIfNoEntry: false });
  if (found?.isFile() === true && found.size > blockBytes)
    return unpacked(fileSource(openSync(path, "r"), found.size, onRead), onRead);
  const source = withStream(path === "-" ? "/dev/stdin" : path, (fill) => stored(fill, onRead, onRead));
  return unpacked(source, onRead);
}

/** Reads a stream to its end. The temporary file has no name, so it disappears however the process ends. */
function stored(fill: Fill, onRead?: OnRead, onStored?: OnRead): Source {
  const block = Buffer.allocUnsafe(blockBytes);
  let count = fill(block);
  if (count < blockBytes) return memorySource(Buffer.from(block.subarray(0, count)));
  const folder = mkdtempSync(join(tmpdir(), "minos-"));
  const descriptor = openSync(join(folder, "history"), "w+");
  rmSync(folder, { recursive: true });
  const { bavail, bsize } = statfsSync(tmpdir());
  const maxBytes = (bavail * bsize) / 2;
  const zeros = Buffer.alloc(blockBytes);
  let size = 0;
  try {
    for (let zeroBytes = 0; count > 0; count = fill(block)) {
      zeroBytes = block.equals(zeros) ? zeroBytes + count : 0;
      if (zeroBytes > maxBytesOf.line) throw new InputTooLarge(maxBytesOf.line, "a line of zero bytes");
      if ((size += count) > maxBytes)
        throw new InputTooLarge(maxBytes, "its temporary copy", "set TMPDIR to a folder with more room");
      writeFileSync(descriptor, block.subarray(0, count));
      onStored?.(size, null);
    }
  } catch (error) {
    closeSync(descriptor);
    throw error;
  }
  return fileSource(descriptor, size, onRead);
}

/** Node.js documents no synchronous way to unpack piece by piece. Its own `gunzipSync` uses these members. */
interface Engine {
  readonly _handle: { writeSync(flush: number, ...inputAndOutput: readonly (Buffer | number)[]): void };
  /** The unused bytes of the output and of the input. */
  readonly _writeState: Uint32Array;
}

const damaged = (problem: string) =>
  new MalformedHistory(`the gzip file is damaged or cut short: ${problem}`, { line: 1, column: 1 });

/** The unpacked bytes, or the given ones if gzip has not packed them. Throws as `openSource` does. */
export function unpacked(source: Source, onRead?: OnRead): Source {
  if (bytesOf(source, 0, 3).toString("hex") !== "1f8b08") return source;
  const gunzip = createGunzip().on("error", () => undefined);
  const { _handle: handle, _writeState: unused } = gunzip as unknown as Engine;
  let offset = 0;
  let isAtEnd = false;
  const fill: Fill = (target) => {
    let room = target.length;
    while (room > 0 && !isAtEnd) {
      const input = bytesOf(source, offset, blockBytes / 8);
      const flush = input.length === 0 ? constants.Z_FINISH : constants.Z_NO_FLUSH;
      handle.writeSync(flush, input, 0, input.length, target, target.length - room, room);
      if (gunzip.errored !== null) throw damaged(gunzip.errored.message);
      const [outputLeft = 0, inputLeft = 0] = unused;
      room = outputLeft;
      offset += input.length - inputLeft;
      // The input that zlib leaves although it has room is padding.
      isAtEnd = room > 0 && (input.length === 0 || inputLeft > 0);
    }
    // A crash may leave zeros between two members, and the history would silently end there.
    for (const end = isAtEnd ? source.size : 0; offset < end; offset += blockBytes)
      if (bytesOf(source, offset, blockBytes).some((byte) => byte !== 0)) throw damaged("data follows its padding");
    return target.length - room;
  };
  return stored(fill, onRead);
}
