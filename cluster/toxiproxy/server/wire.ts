// One socket of a proxied connection. The streams of Node.js cost more than the system calls under
// them, so bytes pass beside the streams whenever the kernel takes them at once.
import { writeSync } from "node:fs";
import { connect, Socket, type SocketConstructorOpts } from "node:net";
import type { Address } from "../types.js";

/** All sockets read into it, one after another. */
const buffer = Buffer.allocUnsafe(2 ** 16);

/** Node.js does not document a socket's handle. Without it, the streams do the work. */
type WithHandle = Socket & { _handle?: { readonly fd?: number } | null };

export class Wire {
  readonly socket: Socket;
  /** The bytes are valid only during the call. */
  onBytes: (bytes: Buffer) => void = () => undefined;

  /** Dials an address, or takes over an accepted socket that has read nothing. That one stays paused. */
  constructor(end: Address | Socket) {
    const callback = (length: number): boolean => {
      this.onBytes(buffer.subarray(0, length));
      return true;
    };
    const options = { allowHalfOpen: true, noDelay: true, onread: { buffer, callback } };
    const handle = (end as WithHandle)._handle ?? null;
    if (!(end instanceof Socket)) this.socket = connect({ ...end, ...options });
    else if (handle === null) this.socket = end.on("data", (bytes: Buffer) => this.onBytes(bytes)).pause();
    else {
      // A server offers no way to give its sockets a buffer.
      (end as WithHandle)._handle = null;
      end.destroy();
      this.socket = new Socket({ ...options, handle, pauseOnCreate: true } as SocketConstructorOpts);
    }
  }

  /** Hands the kernel what it takes now, and returns how many bytes that were. `socket.write` must take the rest. */
  writeNow(bytes: Buffer): number {
    const { socket } = this;
    const descriptor = (socket as WithHandle)._handle?.fd ?? -1;
    if (descriptor < 0 || socket.writableLength > 0 || !socket.writable) return 0;
    try {
      return writeSync(descriptor, bytes);
    } catch {
      // The socket is full, or broken. The stream deals with both.
      return 0;
    }
  }
}
