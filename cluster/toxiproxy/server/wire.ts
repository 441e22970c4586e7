// A wire is one socket of a proxied connection, with a fast path for its bytes. The streams of Node.js cost more than
// the system calls under them. So a wire reads into one shared buffer, and writes straight to the file descriptor
// whenever the kernel takes the bytes at once.
import { writeSync } from "node:fs";
import { connect, Socket, type SocketConstructorOpts } from "node:net";
import type { Address } from "../types.js";

/** All sockets read into this buffer, one after another. */
const readBuffer = Buffer.allocUnsafe(2 ** 16);

/** A socket with its undocumented handle, which has the file descriptor. Without one, a wire uses plain streams. */
type WithHandle = Socket & { _handle?: { readonly fd?: number } | null };

export class Wire {
  readonly socket: Socket;
  /** Called with the bytes that arrive. They lie in the shared buffer, and are valid only during the call. */
  onBytes: (bytes: Buffer) => void = () => undefined;

  /** Dials an address, or takes over an accepted socket that has read nothing. An accepted socket stays paused. */
  constructor(source: Address | Socket) {
    const callback = (length: number): boolean => {
      this.onBytes(readBuffer.subarray(0, length));
      return true;
    };
    const options = { allowHalfOpen: true, noDelay: true, onread: { buffer: readBuffer, callback } };

    const handle = (source as WithHandle)._handle ?? null;
    if (!(source instanceof Socket)) this.socket = connect({ ...source, ...options });
    else if (handle === null) this.socket = source.on("data", (bytes: Buffer) => this.onBytes(bytes)).pause();
    else {
      // Node.js has no option that gives an accepted socket a read buffer (`onread`). So the operating system's handle
      // is moved to a new `Socket`, which is created with that option.
      (source as WithHandle)._handle = null;
      source.destroy();
      this.socket = new Socket({ ...options, handle, pauseOnCreate: true } as unknown as SocketConstructorOpts);
    }
  }

  /** Writes as many bytes as the kernel takes now, and returns their number. Pass the rest to `socket.write`. */
  writeNow(bytes: Buffer): number {
    const { socket } = this;
    const descriptor = (socket as WithHandle)._handle?.fd ?? -1;
    if (descriptor < 0 || socket.writableLength > 0 || !socket.writable) return 0;
    try {
      return writeSync(descriptor, bytes);
    } catch {
      // The socket is full, or broken. The caller passes the bytes to `socket.write`, which deals with both.
      return 0;
    }
  }
}
