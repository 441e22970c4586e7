// Opens a file, a pipe or a gzip file as a `Source`, which readers can read at any offset and more than once.
// A pipe and the output of gzip can be read only once, so a long one is first copied to a temporary file.
import { closeSync, mkdtempSync, openSync, rmSync, statfsSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { constants, createGunzip } from "node:zlib";
import { MalformedHistory } from "./malformed.js";
import { InputTooLarge, maxBytesOf, withStream, type Fill } from "./read-file.js";
import { bytesOf, fileSource, memorySource, type OnRead, type Source } from "./source.js";

/** Streams are copied in blocks of this size. An input that is shorter than one block stays in memory. */
const blockBytes = 2 ** 20;

/**
 * The unpacked bytes of a file, pipe or device. The path `-` is the standard input.
 * Throws MalformedHistory for a damaged gzip file, InputTooLarge, InputTooSlow and the errors of the file system.
 */
export function openSource(path: string, onRead?: OnRead): Source {
  const status = path === "-" ? undefined : statSync(path, { throwIfNoEntry: false });
  if (status?.isFile() === true && status.size > blockBytes)
    return gunzipIfPacked(fileSource(openSync(path, "r"), status.size, onRead), onRead);
  const source = withStream(path === "-" ? "/dev/stdin" : path, (fill) => storeStream(fill, onRead, onRead));
  return gunzipIfPacked(source, onRead);
}

/**
 * Reads a stream to its end. The temporary file is unlinked at once, so it disappears however the process ends.
 * `onStored` is told the progress of the copying, and `onRead` that of the later reads of the copy.
 */
function storeStream(fill: Fill, onRead?: OnRead, onStored?: OnRead): Source {
  const block = Buffer.allocUnsafe(blockBytes);
  let count = fill(block);
  if (count < blockBytes) return memorySource(Buffer.from(block.subarray(0, count)));

  const folder = mkdtempSync(join(tmpdir(), "minos-"));
  const descriptor = openSync(join(folder, "history"), "w+");
  rmSync(folder, { recursive: true });
  // The copy may take half of the free space.
  const { bavail: freeBlocks, bsize: bytesPerBlock } = statfsSync(tmpdir());
  const maxBytes = (freeBlocks * bytesPerBlock) / 2;

  const zeroBlock = Buffer.alloc(blockBytes);
  let consecutiveZeros = 0;
  let size = 0;
  try {
    while (count > 0) {
      // An endless input such as /dev/zero is refused long before it fills the disk.
      consecutiveZeros = block.equals(zeroBlock) ? consecutiveZeros + count : 0;
      if (consecutiveZeros > maxBytesOf.line) throw new InputTooLarge(maxBytesOf.line, "a line of zero bytes");
      size += count;
      if (size > maxBytes)
        throw new InputTooLarge(maxBytes, "its temporary copy", "set TMPDIR to a folder with more room");

      writeFileSync(descriptor, block.subarray(0, count));
      onStored?.(size, null);
      count = fill(block);
    }
  } catch (error) {
    closeSync(descriptor);
    throw error;
  }
  return fileSource(descriptor, size, onRead);
}

/**
 * Node.js documents no synchronous way to unpack gzip piece by piece. So this file uses two undocumented members of a
 * zlib stream, the same that Node's own `gunzipSync` uses.
 */
interface ZlibInternals {
  readonly _handle: { writeSync(flush: number, ...inputAndOutput: readonly (Buffer | number)[]): void };
  /** After a write: how many bytes of the output buffer, and how many of the input, are unused. */
  readonly _writeState: Uint32Array;
}

const damagedGzip = (problem: string) =>
  new MalformedHistory(`the gzip file is damaged or cut short: ${problem}`, { line: 1, column: 1 });

/** The first three bytes of a gzip file, in hexadecimal. */
const gzipMagic = "1f8b08";

/** Unpacks a source that is a gzip file, and returns any other as it is. Throws as `openSource` does. */
export function gunzipIfPacked(source: Source, onRead?: OnRead): Source {
  if (bytesOf(source, 0, 3).toString("hex") !== gzipMagic) return source;

  // Errors are read from `gunzip.errored` below. The empty listener only keeps an error event from ending the process.
  const gunzip = createGunzip().on("error", () => undefined);
  const { _handle: handle, _writeState: unused } = gunzip as unknown as ZlibInternals;
  let offset = 0;
  let isAtEnd = false;

  const fill: Fill = (target) => {
    // The bytes of `target` that are still free.
    let room = target.length;
    while (room > 0 && !isAtEnd) {
      const input = bytesOf(source, offset, blockBytes / 8);
      const flush = input.length === 0 ? constants.Z_FINISH : constants.Z_NO_FLUSH;
      handle.writeSync(flush, input, 0, input.length, target, target.length - room, room);
      if (gunzip.errored !== null) throw damagedGzip(gunzip.errored.message);

      const [outputLeft = 0, inputLeft = 0] = unused;
      room = outputLeft;
      offset += input.length - inputLeft;
      // zlib has finished if it leaves room in the output, and either there is no more input, or it has left some input
      // unread. zlib leaves input unread if it takes that input for padding after the compressed data.
      isAtEnd = room > 0 && (input.length === 0 || inputLeft > 0);
    }

    if (isAtEnd) requireOnlyZerosFrom(offset, source);
    return target.length - room;
  };
  return storeStream(fill, onRead);
}

/**
 * Throws unless the rest of a gzip file, from `start` on, is padding of zeros. A gzip file may consist of several
 * compressed members, and a crash may leave zeros between two of them. zlib stops at the zeros, so without this check
 * the later members would be lost silently.
 */
function requireOnlyZerosFrom(start: number, source: Source): void {
  for (let offset = start; offset < source.size; offset += blockBytes)
    if (bytesOf(source, offset, blockBytes).some((byte) => byte !== 0)) throw damagedGzip("data follows its padding");
}
