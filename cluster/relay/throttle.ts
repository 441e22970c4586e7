// Makes the client of one relayed connection look like a slow reader to its server.
//
// A server keeps code for clients that do not keep up: it queues their messages, moves them to a slower path, or drops
// them. That code runs only if the server notices the slowness, so the relay must push back in the way that the
// protocol does:
//
// - With HTTP/2, the relay opens the flow-control window a little at a time (http2-window.ts).
// - With any other protocol, and inside TLS, the relay stops reading from the socket, and passes a little at a time.
//   A protocol with acknowledgements of its own notices that at once, and any other when the kernel's buffers are full.
//
// No byte is lost or reordered, and everything arrives when the limit ends.
import { Http2Window, initialWindowBytes, isHttp2 } from "./http2-window.js";
import type { ReadLimit } from "./operation.js";

/** A slow reader gets one portion of bytes in this time. */
export const portionEveryMs = 50;

export interface ThrottleOptions {
  readonly server: { pause(): unknown; resume(): unknown };
  readonly writeToServer: (bytes: Buffer) => void;
  readonly passToClient: (bytes: Buffer) => void;
  /** The limit that applies now, or null if the client reads at full speed. */
  readonly limit: () => ReadLimit | null;
}

export class Throttle {
  /** Null if the protocol is not HTTP/2, and undefined until the client has sent its first bytes. */
  #window: Http2Window | null | undefined;
  /** The server's bytes that the client has yet to get. With HTTP/2, the server itself holds them. */
  #queued: Buffer = Buffer.alloc(0);
  #timer: NodeJS.Timeout | undefined;

  constructor(private readonly options: ThrottleOptions) {}

  onClientBytes(bytes: Buffer): void {
    const { writeToServer } = this.options;
    if (this.#window === undefined) this.#window = isHttp2(bytes) ? new Http2Window(writeToServer) : null;
    if (this.#window === null) return writeToServer(bytes);

    this.#window.onClientBytes(bytes);
    this.#keepWindowOpen(this.#window);
  }

  onServerBytes(bytes: Buffer): void {
    const { server, passToClient, limit } = this.options;
    if (this.#window instanceof Http2Window) {
      this.#window.onServerBytes(bytes);
      passToClient(bytes);
      return this.#keepWindowOpen(this.#window);
    }
    if (this.#queued.length === 0 && limit() === null) return passToClient(bytes);

    this.#queued = Buffer.concat([this.#queued, bytes]);
    server.pause();
    this.#planPortion();
  }

  /** Passes on all that is left. Call this when either side has closed the connection. */
  end(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#passQueued(Infinity);
  }

  /** Renews the window once half of it is used: at once, or under a limit in portions. */
  #keepWindowOpen(window: Http2Window): void {
    if (window.openBytes > initialWindowBytes / 2 || window.withheldBytes === 0) return;
    if (this.options.limit() === null) window.openTo(initialWindowBytes);
    else this.#planPortion();
  }

  #planPortion(): void {
    this.#timer ??= setTimeout(() => this.#passPortion(), portionEveryMs);
  }

  #passPortion(): void {
    this.#timer = undefined;
    const limit = this.options.limit();
    const portionBytes = limit === null ? Infinity : Math.ceil((limit.bytesPerS * portionEveryMs) / 1000);

    const window = this.#window;
    if (window instanceof Http2Window) {
      if (window.openBytes <= 0) limit?.onHeldBack();
      window.openTo(Math.min(portionBytes, initialWindowBytes));
      return this.#keepWindowOpen(window);
    }

    limit?.onHeldBack();
    this.#passQueued(portionBytes);
    if (this.#queued.length > 0) this.#planPortion();
  }

  #passQueued(maxBytes: number): void {
    const portion = this.#queued.subarray(0, maxBytes);
    this.#queued = this.#queued.subarray(portion.length);
    if (portion.length > 0) this.options.passToClient(portion);
    if (this.#queued.length === 0) this.options.server.resume();
  }
}
