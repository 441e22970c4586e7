// Frames, which divide a TCP stream into messages:
//
//   u32 length of the payload | u32 CRC-32C of the payload | payload        (both numbers little-endian)
//
// The reader takes chunks as TCP happens to cut them, and gives back whole payloads. Anything wrong with a frame ends
// the stream, because nothing after it can be trusted.
import type { ByteWriter } from "./bytes.js";
import { crc32c } from "./crc32c.js";

export const frameHeaderBytes = 8;
/** The longest payload that is sent or accepted. Long ones occur when a leader sends a follower much of its log. */
export const maximumFrameBytes = 512 * 1024 * 1024;

export function encodeFrame(payload: Uint8Array): Buffer {
  if (payload.length > maximumFrameBytes)
    throw new Error(`a frame of ${payload.length} bytes is larger than the protocol allows`);
  const frame = Buffer.allocUnsafe(frameHeaderBytes + payload.length);
  frame.writeUInt32LE(payload.length, 0);
  frame.writeUInt32LE(crc32c(payload), 4);
  frame.set(payload, frameHeaderBytes);
  return frame;
}

/** Starts a frame in a writer, and returns its offset for `endFrame`. What is written in between is the payload. */
export function beginFrame(writer: ByteWriter): number {
  return writer.skip(frameHeaderBytes);
}

/** Fills in the header of the frame that begins at `start`. */
export function endFrame(writer: ByteWriter, start: number): void {
  const payload = start + frameHeaderBytes;
  const length = writer.length - payload;
  if (length > maximumFrameBytes) throw new Error(`a frame of ${length} bytes is larger than the protocol allows`);
  writer.set32(start, length);
  writer.set32(start + 4, writer.checksum(payload));
}

/** Raised by the reader for a length above the limit or a checksum that does not match. */
export class FrameError extends Error {
  override readonly name = "FrameError";
}

/** Takes a payload, which is `bytes[start, end)`. */
export type PayloadTaker = (bytes: Buffer, start: number, end: number) => void;

/** Cuts a byte stream into payloads. */
export class FrameReader {
  /** The longest payload that the next frames may have. */
  maximumBytes: number;
  /** A header that was cut by the end of a chunk. */
  readonly #header = Buffer.allocUnsafe(frameHeaderBytes);
  /** How many bytes of `#header` have arrived. */
  #headerFilled = 0;
  /** A payload that was cut by the end of a chunk. */
  #payload: Buffer | null = null;
  /** How many bytes of `#payload` have arrived. */
  #payloadFilled = 0;
  /** The checksum that the header of that payload has announced. */
  #checksum = 0;

  constructor(maximumBytes = maximumFrameBytes) {
    this.maximumBytes = maximumBytes;
  }

  /** Returns the payloads that `chunk` completes. They may be views of `chunk`. */
  push(chunk: Buffer): Buffer[] {
    const payloads: Buffer[] = [];
    this.read(chunk, (bytes, start, end) => payloads.push(bytes.subarray(start, end)));
    return payloads;
  }

  /** Calls `take` for each payload that `chunk` completes. This is faster than `push`, because it creates no views. */
  read(chunk: Buffer, take: PayloadTaker): void {
    let at = 0;
    while (at < chunk.length) {
      if (this.#payload !== null) at += this.#continuePayload(this.#payload, chunk, at, take);
      else if (this.#headerFilled > 0 || at + frameHeaderBytes > chunk.length)
        at += this.#continueHeader(chunk, at, take);
      else {
        // The whole header is in this chunk. If the payload is too, it is handed over in place, without a copy.
        const length = this.#allowed(chunk.readUInt32LE(at));
        const checksum = chunk.readUInt32LE(at + 4);
        const start = at + frameHeaderBytes;
        if (start + length > chunk.length) {
          this.#beginPayload(length, checksum, take);
          at = start;
        } else {
          at = start + length;
          check(chunk, start, at, checksum);
          take(chunk, start, at);
        }
      }
    }
  }

  /** Copies bytes into the incomplete header, and returns how many it has taken. */
  #continueHeader(chunk: Buffer, at: number, take: PayloadTaker): number {
    const taken = chunk.copy(this.#header, this.#headerFilled, at, at + frameHeaderBytes - this.#headerFilled);
    this.#headerFilled += taken;
    if (this.#headerFilled === frameHeaderBytes) {
      this.#headerFilled = 0;
      this.#beginPayload(this.#allowed(this.#header.readUInt32LE(0)), this.#header.readUInt32LE(4), take);
    }
    return taken;
  }

  /** Allocates the buffer for a payload that must be collected from further chunks. */
  #beginPayload(length: number, checksum: number, take: PayloadTaker): void {
    const payload = Buffer.allocUnsafe(length);
    this.#checksum = checksum;
    this.#payloadFilled = 0;
    this.#payload = payload;
    // An empty payload is already complete, and no further byte would come to deliver it.
    if (length === 0) this.#continuePayload(payload, payload, 0, take);
  }

  /** Copies bytes into the incomplete payload, and returns how many it has taken. */
  #continuePayload(payload: Buffer, chunk: Buffer, at: number, take: PayloadTaker): number {
    const taken = chunk.copy(payload, this.#payloadFilled, at);
    this.#payloadFilled += taken;
    if (this.#payloadFilled === payload.length) {
      this.#payload = null;
      check(payload, 0, payload.length, this.#checksum);
      take(payload, 0, payload.length);
    }
    return taken;
  }

  /** Returns the length, or throws FrameError if it is above the limit. */
  #allowed(length: number): number {
    if (length > this.maximumBytes)
      throw new FrameError(`a frame has ${length} bytes, but the limit is ${this.maximumBytes}`);
    return length;
  }
}

/** Throws FrameError unless `bytes[start, end)` has this checksum. */
function check(bytes: Buffer, start: number, end: number, checksum: number): void {
  if (crc32c(bytes, start, end) !== checksum) throw new FrameError("a frame's checksum does not match");
}
