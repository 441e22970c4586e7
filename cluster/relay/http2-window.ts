// Lets a relay decide how much an HTTP/2 server may send (RFC 9113, section 6.9). gRPC runs on HTTP/2.
//
// A slow reader cannot be imitated at the socket alone. The client grants the server a "window" of bytes, often many
// megabytes, and the server considers all of them delivered. So the relay takes the client's grants for the whole
// connection out of the stream, and hands them on in portions:
//
//   client ── WINDOW_UPDATE 1 GiB ──► relay ── WINDOW_UPDATE 200 ── WINDOW_UPDATE 200 ── … ──► server
//
// The server never gets more than the client has granted, so both sides see a legal peer.

/** The bytes with which a client begins a connection of HTTP/2 without TLS. */
const preface = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
/** A frame begins with its length (3 bytes), its type (1), its flags (1) and its stream (4). */
const frameHeaderBytes = 9;
const frameType = { data: 0, headers: 1, windowUpdate: 8, continuation: 9 } as const;
const endHeadersFlag = 4;
/** The numbers of streams and the increments of windows have 31 bits. */
const lowerBits = 2 ** 31 - 1;

/** The window with which each connection begins. */
export const initialWindowBytes = 65_535;

/** Whether the first bytes that a client sends begin a connection of HTTP/2. */
export const isHttp2 = (firstBytes: Buffer): boolean => preface.equals(firstBytes.subarray(0, preface.length));

/** Cuts one direction of a connection into whole frames. */
class FrameReader {
  #unread: Buffer = Buffer.alloc(0);

  read(bytes: Buffer): readonly Buffer[] {
    const frames: Buffer[] = [];
    let rest = this.#unread.length === 0 ? bytes : Buffer.concat([this.#unread, bytes]);
    while (rest.length >= frameHeaderBytes) {
      const frameBytes = frameHeaderBytes + rest.readUIntBE(0, 3);
      if (rest.length < frameBytes) break;
      frames.push(rest.subarray(0, frameBytes));
      rest = rest.subarray(frameBytes);
    }

    this.#unread = rest;
    return frames;
  }
}

const typeOf = (frame: Buffer): number => frame.readUInt8(3);

const isGrantForConnection = (frame: Buffer): boolean =>
  typeOf(frame) === frameType.windowUpdate &&
  frame.length === frameHeaderBytes + 4 &&
  (frame.readUInt32BE(5) & lowerBits) === 0;

/** The flow control of one connection, from the server to the client. */
export class Http2Window {
  /** How many more bytes of DATA the server may send. */
  openBytes = initialWindowBytes;
  /** The bytes that the client has granted, and the server has not been told of. */
  withheldBytes = 0;
  readonly #clientFrames = new FrameReader();
  readonly #serverFrames = new FrameReader();
  #hasPassedPreface = false;
  /** Whether the client has begun a block of headers that spans several frames. No other frame may come in between. */
  #isWithinHeaders = false;

  constructor(private readonly writeToServer: (bytes: Buffer) => void) {}

  /** Passes the client's bytes on in whole frames, without its grants. The first call must have the whole preface. */
  onClientBytes(bytes: Buffer): void {
    const prefaceBytes = this.#hasPassedPreface ? 0 : preface.length;
    this.#hasPassedPreface = true;

    const passing = [bytes.subarray(0, prefaceBytes)];
    for (const frame of this.#clientFrames.read(bytes.subarray(prefaceBytes))) {
      if (isGrantForConnection(frame)) this.withheldBytes += frame.readUInt32BE(frameHeaderBytes) & lowerBits;
      else passing.push(frame);

      const hasHeaders = typeOf(frame) === frameType.headers || typeOf(frame) === frameType.continuation;
      this.#isWithinHeaders = hasHeaders && (frame.readUInt8(4) & endHeadersFlag) === 0;
    }
    this.writeToServer(Buffer.concat(passing));
  }

  /** Counts how much of its window the server has used. */
  onServerBytes(bytes: Buffer): void {
    for (const frame of this.#serverFrames.read(bytes))
      if (typeOf(frame) === frameType.data) this.openBytes -= frame.length - frameHeaderBytes;
  }

  /** Opens the server's window to this size, as far as the client's grants allow. */
  openTo(windowBytes: number): void {
    const increment = Math.min(windowBytes - this.openBytes, this.withheldBytes);
    if (increment <= 0 || this.#isWithinHeaders) return;
    this.openBytes += increment;
    this.withheldBytes -= increment;

    const frame = Buffer.alloc(frameHeaderBytes + 4);
    frame.writeUIntBE(4, 0, 3);
    frame.writeUInt8(frameType.windowUpdate, 3);
    frame.writeUInt32BE(increment, frameHeaderBytes);
    this.writeToServer(frame);
  }
}
