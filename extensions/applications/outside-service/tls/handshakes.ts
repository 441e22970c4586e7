// Speaks TLS at an entrance (../entrance.ts), and notices a caller that does not trust the run's authority.
//
// Most callers refuse a certificate with an alert, but Node.js finishes the handshake and then hangs up without a word.
// So the sign of distrust is the same for all: a handshake has begun, the connection has ended, and the caller has never
// sent anything over TLS to this entrance.
import type { Socket } from "node:net";
import { createServer, type TLSSocket } from "node:tls";
import { keepAliveMs, type Protocol } from "../entrance.js";
import type { Certificates } from "./authority.js";

/** A caller gets HTTP/2 only if it speaks nothing else. With HTTP/1.1, a lost answer can close a connection of its own. */
const ALPNProtocols = ["http/1.1", "h2"];

export class Handshakes {
  /** The connections that may yet show trust. Null once it is known whether the caller trusts the authority. */
  #undecided: Set<TLSSocket> | null = new Set();

  constructor(
    readonly server: Certificates["server"],
    private readonly onDistrust: () => void,
  ) {}

  /** Returns the function that answers the handshake with which a connection begins, and then hands it to `serve`. */
  before(serve: (secure: TLSSocket) => void, protocol: Protocol): (socket: Socket) => void {
    // A caller may be paused in the middle of its handshake, for as long as a fault lasts.
    const options = { ...this.server, handshakeTimeout: keepAliveMs, ...(protocol === "http" && { ALPNProtocols }) };
    const server = createServer(options, (secure) => {
      this.noteSecured(secure.on("error", () => undefined));
      serve(secure);
    });

    return (socket) => {
      this.watch(socket);
      server.emit("connection", socket);
    };
  }

  /** Watches a connection whose next bytes are a handshake. One that sends none only probes the port. */
  watch(socket: Socket): void {
    const plainBytes = socket.bytesRead;
    socket.once("close", () => {
      if (this.#undecided === null || socket.bytesRead === plainBytes) return;

      const isTrusted = this.#undecided.values().some(({ bytesRead }) => bytesRead > 0);
      this.#undecided = null;
      if (!isTrusted) this.onDistrust();
    });
  }

  noteSecured(secure: TLSSocket): void {
    this.#undecided?.add(secure);
  }
}
