// The frames of HTTP/2 (RFC 9113), and the compression of their headers (HPACK, RFC 7541).
// The reference gives the library's types to each program that imports this file, whichever files it lists itself.
// oxlint-disable-next-line typescript/triple-slash-reference
/// <reference path="../../../../common/hpack.d.ts" />
import hpack from "hpack.js";
import { LostPlace } from "./protocol.js";

export const frameTypes = {
  data: 0,
  headers: 1,
  reset: 3,
  settings: 4,
  pushPromise: 5,
  windowUpdate: 8,
  continuation: 9,
} as const;
const flags = { endStream: 0x1, endHeaders: 0x4, padded: 0x8, priority: 0x20 };
const headLength = 9;
/** Each peer accepts a frame with this much payload. */
const maxPayloadLength = 16_384;

export interface Http2Frame {
  readonly type: number;
  /** Zero stands for the connection as a whole. */
  readonly stream: number;
  readonly endsStream: boolean;
  /** The data or the whole block of headers, without padding. */
  readonly payload: Buffer;
  /** How much the frame takes of its sender's window. */
  readonly windowLength: number;
  readonly end: number;
}

function singleFrameAt(bytes: Buffer, start: number) {
  if (bytes.length < start + headLength) return null;

  const end = start + headLength + bytes.readUIntBE(start, 3);
  if (end > bytes.length) return null;
  return {
    type: bytes.readUInt8(start + 3),
    has: (flag: keyof typeof flags): boolean => (bytes.readUInt8(start + 4) & flags[flag]) !== 0,
    stream: bytes.readUInt32BE(start + 5) & 0x7fff_ffff,
    payload: bytes.subarray(start + headLength, end),
    end,
  };
}

export const hasHeaders = ({ type }: Pick<Http2Frame, "type">): boolean =>
  type === frameTypes.headers || type === frameTypes.pushPromise;

/** Reads the frame that begins at `start`, with its continuations. Returns null if it is not complete. */
export function frameAt(bytes: Buffer, start: number): Http2Frame | null {
  const first = singleFrameAt(bytes, start);
  if (first === null) return null;

  const { type, stream, has } = first;
  const isData = type === frameTypes.data;
  if (!isData && !hasHeaders(first)) return { ...first, endsStream: false, windowLength: 0 };

  const paddingLength = has("padded") ? first.payload.readUInt8(0) : 0;
  const priorityLength = type === frameTypes.headers && has("priority") ? 5 : 0;
  const skippedLength = Number(has("padded")) + priorityLength + (type === frameTypes.pushPromise ? 4 : 0);
  const parts = [first.payload.subarray(skippedLength, first.payload.length - paddingLength)];

  let last = first;
  while (last.type !== frameTypes.data && !last.has("endHeaders")) {
    const next = singleFrameAt(bytes, last.end);
    if (next === null) return null;
    if (next.type !== frameTypes.continuation) throw new LostPlace("a block of headers is not continued");
    parts.push(next.payload);
    last = next;
  }

  const windowLength = isData ? first.payload.length : 0;
  return { type, stream, endsStream: has("endStream"), payload: Buffer.concat(parts), windowLength, end: last.end };
}

function frameOf(type: number, stream: number, payload: Buffer, flagBits = 0): Buffer {
  const head = Buffer.from([0, 0, 0, type, flagBits, 0, 0, 0, 0]);
  head.writeUIntBE(payload.length, 0, 3);
  head.writeUInt32BE(stream, 5);
  return Buffer.concat([head, payload]);
}

/** Builds a frame whose payload is one number, as that of a reset or of an update of a window is. */
export function frameWithNumber(type: number, stream: number, number: number): Buffer {
  const payload = Buffer.alloc(4);
  payload.writeUInt32BE(number);
  return frameOf(type, stream, payload);
}

export type HeaderFields = readonly (readonly [name: string, value: string])[];

/**
 * Builds the frames for some headers, which neither use nor fill the receiver's table of earlier ones. With `tableSize`, they also
 * set the size of that table.
 */
export function framesOfHeaders(stream: number, fields: HeaderFields, endsStream: boolean, tableSize?: number): Buffer {
  const encoder = hpack.encoder.create();
  if (tableSize !== undefined) {
    encoder.encodeBits(0b001, 3);
    encoder.encodeInt(tableSize);
  }
  for (const field of fields) {
    // A zero byte begins a literal field without indexing (RFC 7541, section 6.2.2).
    encoder.encodeBits(0, 8);
    for (const text of field) encoder.encodeStr(Buffer.from(text, "latin1"), false);
  }

  const block = Buffer.concat(encoder.render());
  const frames: Buffer[] = [];
  for (let start = 0; start < block.length; start += maxPayloadLength) {
    const end = start + maxPayloadLength;
    const flagBits = (start === 0 && endsStream ? flags.endStream : 0) | (end >= block.length ? flags.endHeaders : 0);
    const type = start === 0 ? frameTypes.headers : frameTypes.continuation;
    frames.push(frameOf(type, stream, block.subarray(start, end), flagBits));
  }
  return Buffer.concat(frames);
}

/** Entries are counted from the newest, so a table that is larger than the sender's gives the same headers. */
const maxTableSize = 65_536;

/** Returns the function that decodes the blocks of one side. It must get all of them, in their order. */
export function headerReader(): (block: Buffer) => HeaderFields {
  const decompressor = hpack.decompressor.create({ table: { maxSize: maxTableSize } });

  return (block) => {
    try {
      decompressor.write(block);
      decompressor.execute();
    } catch {
      throw new LostPlace("a block of headers cannot be decoded");
    }

    const fields: [string, string][] = [];
    for (let field = decompressor.read(); field !== null; field = decompressor.read())
      fields.push([field.name, field.value]);
    return fields;
  };
}

const headerTableSizeSetting = 1;

/** The size that a frame of settings allows for its sender's table of headers, if it names one. */
export function tableSizeIn({ payload }: Http2Frame): number | undefined {
  for (let start = payload.length - 6; start >= 0; start -= 6)
    if (payload.readUInt16BE(start) === headerTableSizeSetting) return payload.readUInt32BE(start + 2);
  return undefined;
}
