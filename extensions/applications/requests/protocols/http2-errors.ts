// The status UNAVAILABLE of gRPC and the answer 503 over HTTP/2. Each ends one stream, and leaves all others alone.
//
// Each side compresses its headers against a table of its earlier ones, so the server must not simply miss a block of them.
// A call of gRPC does nothing before its first message. So its headers pass, and a reset takes the place of that message:
//
//   caller   HEADERS DATA             HEADERS(grpc-status 14)
//   server   HEADERS RST_STREAM
//
// Any other request may take effect by its headers alone, so the server gets none of it. The server's table then differs from the
// caller's for good, and all later headers of the connection reach it written out in full.
import { frameAt, framesOfHeaders, frameTypes, frameWithNumber, type HeaderFields } from "./http2-frames.js";
import type { AskServer, Refusal } from "./refusal.js";

const resetCodes = { noError: 0, cancel: 8 };
const noBytes: Buffer = Buffer.alloc(0);

/** A block of the caller's headers, as the decoder has read it. */
export interface HeaderBlock {
  readonly fields: HeaderFields;
  next?: HeaderBlock;
}

/** What a refusal must know of its connection. The decoder keeps it up to date. */
export interface ConnectionState {
  /** Whether the server has sent its settings, which must be the first frame that the caller gets. */
  hasServerSettings: boolean;
  /** The size to which the caller has limited its table, until the server's first headers have confirmed it. */
  unconfirmedTableSize: number | undefined;
  /** The streams that the server has never heard of. */
  readonly droppedStreams: Set<number>;
}

/** What a refusal must know of its stream. The decoder keeps it up to date. */
export interface StreamState {
  readonly id: number;
  readonly hasEnded: { readonly caller: boolean; readonly server: boolean };
  /** The status of HTTP, once the server has sent it. */
  readonly status: string | undefined;
}

/** Sends bytes to the server. Resolves to its settings if the caller still lacks them, and otherwise to no bytes. */
const sendAndAwaitSettings = (bytes: Buffer, connection: ConnectionState, ask: AskServer): Promise<Buffer> =>
  ask(bytes, (received) => (connection.hasServerSettings ? 0 : (frameAt(received, 0)?.end ?? null)));

/** Gives the caller back the part of its window that these frames have taken, as the server would have done. */
function windowUpdateFor(frames: Buffer): Buffer {
  let length = 0;
  for (let frame = frameAt(frames, 0); frame !== null; frame = frameAt(frames, frame.end)) length += frame.windowLength;
  return length === 0 ? noBytes : frameWithNumber(frameTypes.windowUpdate, 0, length);
}

/** `length` is that of the frame which completes the first message of the call. */
export function unavailableCall(connection: ConnectionState, stream: StreamState, length: number): Refusal {
  const { id, hasEnded } = stream;

  async function carryOut(replaced: Buffer, ask: AskServer) {
    if (hasEnded.server) return null;

    const reset = frameWithNumber(frameTypes.reset, id, resetCodes.cancel);
    const settings = await sendAndAwaitSettings(reset, connection, ask);

    const head: HeaderFields = [
      [":status", "200"],
      ["content-type", "application/grpc"],
    ];
    const fields: HeaderFields = [
      ...(stream.status === undefined ? head : []),
      ["grpc-status", "14"],
      ["grpc-message", "Service Unavailable"],
    ];
    const answer = Buffer.concat([
      settings,
      windowUpdateFor(replaced),
      framesOfHeaders(id, fields, true, connection.unconfirmedTableSize),
      hasEnded.caller ? noBytes : frameWithNumber(frameTypes.reset, id, resetCodes.noError),
    ]);
    return { answer, isRefused: true };
  }
  return { error: "unavailable", length, carryOut };
}

/** `length` is that of all frames of the request, which follow each other. `lastBlock` has its last headers. */
export function unavailableRequest(
  connection: ConnectionState,
  { id }: StreamState,
  length: number,
  lastBlock: HeaderBlock,
): Refusal {
  async function carryOut(replaced: Buffer, ask: AskServer) {
    connection.droppedStreams.add(id);
    const settings = await sendAndAwaitSettings(noBytes, connection, ask);

    const fields: HeaderFields = [
      [":status", "503"],
      ["date", new Date().toUTCString()],
    ];
    const head = framesOfHeaders(id, fields, true, connection.unconfirmedTableSize);
    const answer = Buffer.concat([settings, windowUpdateFor(replaced), head]);
    return { answer, isRefused: true, rewrite: rewriterAfter(lastBlock, connection.droppedStreams) };
  }
  return { error: "unavailable", length, carryOut };
}

/** Returns the function that turns the caller's further bytes into those for the server. It throws if it cannot follow. */
function rewriterAfter(lastBlock: HeaderBlock, droppedStreams: ReadonlySet<number>): (bytes: Buffer) => Buffer {
  let block = lastBlock;
  let unread = noBytes;

  return (bytes) => {
    unread = Buffer.concat([unread, bytes]);
    const parts: Buffer[] = [];

    for (let frame = frameAt(unread, 0); frame !== null; frame = frameAt(unread, 0)) {
      if (frame.type === frameTypes.headers) {
        if (block.next === undefined) throw new Error("the decoder has not read these headers");
        block = block.next;
        parts.push(framesOfHeaders(frame.stream, block.fields, frame.endsStream, 0));
      } else if (!droppedStreams.has(frame.stream)) parts.push(unread.subarray(0, frame.end));
      unread = unread.subarray(frame.end);
    }
    return Buffer.concat(parts);
  };
}
