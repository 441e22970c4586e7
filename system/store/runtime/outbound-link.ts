// The connection on which this node sends to one peer. Whenever it ends, the node dials again, with growing pauses.
// Each new connection begins with a Hello that carries a greater number, so that the peer can tell it from older ones
// (`core/link.ts`). The peer answers with Welcome or Refused.
//
// Messages that are sent while there is no connection are dropped. The protocol recovers from lost messages by itself,
// and a second layer of retries here would only deliver stale ones.
import * as net from "node:net";

import { connectionNumbers, type Hello } from "../core/link.js";
import type { PeerMessage } from "../core/messages.js";
import { FrameReader } from "./frame.js";
import type { SocketAddress } from "./options.js";
import { decodeGreeting, encodeGreeting, maximumGreetingBytes, MessageEncoder } from "./wire.js";

/** The pause before dialling again doubles after each failure, from the first value to the longest. */
const firstPauseMs = 20;
const longestPauseMs = 500;
const connectTimeoutMs = 2_000;
/**
 * If more bytes than this wait in a connection, the peer is too slow, and the connection is ended. The size of the
 * connection's longest frame is added to the limit, so that one huge frame cannot exceed it alone.
 */
const maximumQueuedBytes = 32 * 1024 * 1024;

export interface OutboundListener {
  /** Called with true when the peer has welcomed a connection, and with false when a welcomed connection has ended. */
  link(up: boolean): void;
  log(event: string, detail: Readonly<Record<string, unknown>>): void;
}

export class OutboundLink {
  /**
   * Totals for the node's metrics. `dropped` counts the messages that were never sent, and `overflows` the connections
   * that were ended because the peer was too slow.
   */
  readonly counters = { connections: 0, frames: 0, messages: 0, bytes: 0, dropped: 0, overflows: 0 };
  readonly #nextNumber = connectionNumbers();
  #socket: net.Socket | null = null;
  /** The encoder of the current connection. Null until that is established. */
  #encoder: MessageEncoder | null = null;
  /** The size in bytes of the longest frame on the current connection. */
  #longestFrame = 0;
  #welcomed = false;
  #refused = false;
  #stopped = false;
  /** The pause before the next attempt to connect. */
  #pauseMs = firstPauseMs;
  #timer: NodeJS.Timeout | null = null;

  constructor(
    private readonly address: SocketAddress,
    private readonly hello: Omit<Hello, "connection">,
    private readonly listener: OutboundListener,
  ) {}

  /** Whether the peer has welcomed the current connection. */
  get up(): boolean {
    return this.#welcomed;
  }

  /** Whether the peer has refused this node for good, so that it is not dialled again. */
  get refused(): boolean {
    return this.#refused;
  }

  start(): void {
    this.#dial();
  }

  stop(): void {
    this.#stopped = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#socket?.destroy();
  }

  send(messages: readonly PeerMessage[]): void {
    const socket = this.#socket;
    if (socket === null || this.#encoder === null) {
      this.counters.dropped += messages.length;
      return;
    }

    const frame = this.#encoder.encode(messages);
    this.#longestFrame = Math.max(this.#longestFrame, frame.length);
    if (socket.writableLength > maximumQueuedBytes + this.#longestFrame) {
      // The peer is too slow to catch up. Disconnect, and let the protocol resynchronise.
      this.counters.overflows++;
      this.counters.dropped += messages.length;
      this.listener.log("send-queue-overflow", { queued_bytes: socket.writableLength });
      this.#lost(socket);
      return;
    }

    this.counters.frames++;
    this.counters.messages += messages.length;
    this.counters.bytes += frame.length;
    socket.write(frame);
  }

  #dial(): void {
    this.#timer = null;
    if (this.#stopped || this.#refused) return;

    const socket = net.connect({ host: this.address.host, port: this.address.port, noDelay: true });
    this.#socket = socket;
    const reader = new FrameReader(maximumGreetingBytes);

    socket.setTimeout(connectTimeoutMs, () => this.#lost(socket));
    socket.once("connect", () => this.#connected(socket));
    socket.on("data", (chunk: Buffer) => this.#receive(socket, reader, chunk));
    socket.once("error", () => this.#lost(socket));
    socket.once("close", () => this.#lost(socket));
  }

  #connected(socket: net.Socket): void {
    if (this.#socket !== socket) return;
    socket.setTimeout(0);
    socket.setKeepAlive(true, 1_000);

    this.counters.connections++;
    this.#longestFrame = 0;
    this.#encoder = new MessageEncoder();
    socket.write(encodeGreeting({ type: "Hello", hello: { ...this.hello, connection: this.#nextNumber() } }));
  }

  /** Reads the peer's answer to the Hello, which is all that a peer sends on this connection. */
  #receive(socket: net.Socket, reader: FrameReader, chunk: Buffer): void {
    if (this.#socket !== socket) return;
    try {
      for (const payload of reader.push(chunk)) {
        const greeting = decodeGreeting(payload);
        if (greeting?.type === "Welcome" && !this.#welcomed) {
          this.#welcomed = true;
          this.#pauseMs = firstPauseMs;
          this.listener.link(true);
        } else if (greeting?.type === "Refused") {
          this.#refused = greeting.final;
          this.listener.log(greeting.final ? "refused-for-good" : "refused", { reason: greeting.reason });
          this.#lost(socket);
          return;
        }
      }
    } catch {
      this.#lost(socket);
    }
  }

  /** Gives up a connection, and dials again after a pause. */
  #lost(socket: net.Socket): void {
    if (this.#socket !== socket) return;
    this.#socket = null;
    this.#encoder = null;
    socket.destroy();

    if (this.#welcomed) {
      this.#welcomed = false;
      this.listener.link(false);
    }

    if (this.#stopped || this.#refused) return;
    this.#timer = setTimeout(() => this.#dial(), this.#pauseMs);
    this.#pauseMs = Math.min(longestPauseMs, this.#pauseMs * 2);
  }
}
