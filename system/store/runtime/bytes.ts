// The primitives of the store's binary formats, for the hot path of commands, requests and answers.
//
// - An integer takes 7 bits in each byte, lowest first, and the top bit says that more bytes follow (LEB128).
// - A double takes 8 bytes, little-endian.
// - A string is its length in bytes as a little-endian u32, followed by UTF-8.
import { isUtf8 } from "node:buffer";

import { crc32c } from "./crc32c.js";

/** A buffer that grows as it is written. */
export class ByteWriter {
  #bytes: Buffer;
  /** The offset of the next byte to write. */
  #at = 0;

  constructor(capacity = 1024) {
    this.#bytes = Buffer.allocUnsafe(capacity);
  }

  get length(): number {
    return this.#at;
  }

  /** The bytes written from offset `from` on, without a copy. Later appends do not change the view. */
  view(from = 0): Buffer {
    return this.#bytes.subarray(from, this.#at);
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#bytes[this.#at++] = value;
  }

  /** Writes a safe integer of at least 0. */
  integer(value: number): void {
    // A safe integer has 53 bits, which take at most 8 bytes of 7 bits.
    this.#reserve(8);
    let rest = value;
    // Bit operations work on 32 bits only, so large values need division.
    while (rest >= 0x8000_0000) {
      this.#bytes[this.#at++] = (rest % 128) | 128;
      rest = Math.floor(rest / 128);
    }
    while (rest >= 128) {
      this.#bytes[this.#at++] = (rest & 127) | 128;
      rest >>>= 7;
    }
    this.#bytes[this.#at++] = rest;
  }

  double(value: number): void {
    this.#reserve(8);
    this.#at = this.#bytes.writeDoubleLE(value, this.#at);
  }

  /** Writes a string: 4 bytes with its length, and then its UTF-8. */
  text(text: string): void {
    // A UTF-16 unit takes at most three bytes of UTF-8.
    this.#reserve(4 + text.length * 3);
    const start = this.#at + 4;
    const length = this.#write(text, start);
    this.#bytes.writeUInt32LE(length, this.#at);
    this.#at = start + length;
  }

  /** Leaves room for `count` bytes, which `set32` fills in later. Returns their offset. */
  skip(count: number): number {
    this.#reserve(count);
    const place = this.#at;
    this.#at += count;
    return place;
  }

  /** CRC-32C of the bytes from `from` on. */
  checksum(from: number): number {
    return crc32c(this.#bytes, from, this.#at);
  }

  /** Overwrites the 4 bytes at offset `place` with a little-endian u32. */
  set32(place: number, value: number): void {
    this.#bytes.writeUInt32LE(value, place);
  }

  /** Writes a string as UTF-8 at `start`, and returns the number of bytes. */
  #write(text: string, start: number): number {
    const bytes = this.#bytes;
    // Short strings are mostly ASCII; a loop is faster for them than a call into native code.
    if (text.length > 32) return bytes.write(text, start, "utf8");
    for (let index = 0; index < text.length; index++) {
      const unit = text.charCodeAt(index);
      if (unit >= 128) return bytes.write(text, start, "utf8");
      bytes[start + index] = unit;
    }
    return text.length;
  }

  /** Grows the buffer if necessary, so that `count` more bytes fit. */
  #reserve(count: number): void {
    if (this.#at + count <= this.#bytes.length) return;
    const larger = Buffer.allocUnsafe(Math.max(this.#bytes.length * 2, this.#at + count));
    this.#bytes.copy(larger, 0, 0, this.#at);
    this.#bytes = larger;
  }
}

/** Views the same memory as a Buffer, without a copy. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** Raised for truncated or invalid bytes. */
export class BytesError extends Error {
  override readonly name = "BytesError";
}

/**
 * A cache of short keys of the store, indexed by a hash of their bytes. Reusing a string saves an allocation. It also
 * speeds up lookups in a Map, because V8 remembers the hash of a string.
 */
const knownStrings: string[] = Array.from({ length: 4096 }, () => "");
/** Only keys of up to this many bytes are cached. */
const knownTextBytesMax = 32;

/**
 * Reads what a ByteWriter has written, from `bytes[at, end)`. Throws BytesError if the bytes are truncated or invalid.
 */
export class ByteReader {
  readonly #bytes: Buffer;
  readonly #end: number;
  #at: number;

  constructor(bytes: Buffer, at = 0, end = bytes.length) {
    this.#bytes = bytes;
    this.#at = at;
    this.#end = end;
  }

  get atEnd(): boolean {
    return this.#at === this.#end;
  }

  byte(): number {
    const value = this.#bytes[this.#at];
    if (value === undefined || this.#at >= this.#end) throw new BytesError("the encoded data ends too soon");
    this.#at++;
    return value;
  }

  integer(): number {
    let value = this.byte();
    if (value < 128) return value;

    value &= 127;
    let factor = 128;
    for (;;) {
      const byte = this.byte();
      value += (byte & 127) * factor;
      if (byte < 128) break;
      factor *= 128;
    }
    if (!Number.isSafeInteger(value)) throw new BytesError("an integer in the encoded data is too large");
    return value;
  }

  double(): number {
    if (this.#at + 8 > this.#end) throw new BytesError("the encoded data ends too soon");
    const value = this.#bytes.readDoubleLE(this.#at);
    this.#at += 8;
    return value;
  }

  text(): string {
    const length = this.#textLength();
    const start = this.#at;
    this.#at = start + length;
    return decodeText(this.#bytes, start, this.#at);
  }

  /** Reads a string like `text`, but through the cache, because a key is likely to repeat. */
  key(): string {
    const length = this.#textLength();
    if (length > knownTextBytesMax) {
      // Step back to the length, which `text` reads again.
      this.#at -= 4;
      return this.text();
    }

    const bytes = this.#bytes;
    const start = this.#at;
    this.#at = start + length;

    // Hash the key's bytes in the manner of FNV-1a. The lowest 12 bits choose one of the cache's 4,096 slots.
    let mixed = length;
    for (let at = start; at < this.#at; at++) mixed = Math.imul(mixed ^ (bytes[at] ?? 0), 0x0100_0193);
    const place = (mixed ^ (mixed >>> 15)) & 4095;
    const known = knownStrings[place] ?? "";
    if (known.length === length && isText(known, bytes, start)) return known;

    const text = decodeText(bytes, start, this.#at);
    // Cache only ASCII, which `isText` can compare. A string is ASCII if it has as many characters as bytes.
    if (text.length === length) knownStrings[place] = text;
    return text;
  }

  /** Reads a string's length, and checks that the whole string is there. */
  #textLength(): number {
    if (this.#at + 4 > this.#end) throw new BytesError("the encoded data ends too soon");
    const length = this.#bytes.readUInt32LE(this.#at);
    this.#at += 4;
    if (this.#at + length > this.#end) throw new BytesError("the encoded data ends in the middle of a string");
    return length;
  }
}

/** Decodes UTF-8, and throws BytesError if it is invalid. Node.js alone would silently put U+FFFD in such places. */
function decodeText(bytes: Buffer, start: number, end: number): string {
  const text = bytes.toString("utf8", start, end);
  if (text.includes("\uFFFD") && !isUtf8(bytes.subarray(start, end)))
    throw new BytesError("a string in the encoded data is not UTF-8");
  return text;
}

/** Whether the bytes at `start` spell this ASCII string. */
function isText(text: string, bytes: Buffer, start: number): boolean {
  for (let index = 0; index < text.length; index++) if (text.charCodeAt(index) !== bytes[start + index]) return false;
  return true;
}
