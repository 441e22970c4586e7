// Unpacks histories that gzip has packed. A small file must not unpack without bound.
import { closeSync, openSync, readSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { MalformedHistory } from "./malformed.js";
import { messageOf } from "./message-of.js";
import { InputTooLarge } from "./read-file.js";

const isPacked = (bytes: Uint8Array): boolean => bytes[0] === 0x1f && bytes[1] === 0x8b && bytes[2] === 8;

/** Whether a regular file begins as those of gzip do. Throws the errors of the file system. */
export function isPackedFile(path: string): boolean {
  const descriptor = openSync(path, "r");
  try {
    const head = Buffer.alloc(3);
    readSync(descriptor, head);
    return isPacked(head);
  } finally {
    closeSync(descriptor);
  }
}

/**
 * The unpacked bytes, or the given ones if they are not packed.
 * Throws InputTooLarge beyond `maxBytes`, and MalformedHistory if they are damaged or cut short.
 */
export function unpacked(bytes: Uint8Array, maxBytes: number, advice?: string): Buffer {
  if (!isPacked(bytes)) return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  try {
    return gunzipSync(bytes, { maxOutputLength: Math.floor(maxBytes), chunkSize: 1 << 20 });
  } catch (error) {
    if (error instanceof RangeError) throw new InputTooLarge(maxBytes, "unpacked, it", advice);
    throw new MalformedHistory(`the gzip file is damaged or cut short: ${messageOf(error)}`, { line: 1, column: 1 });
  }
}
