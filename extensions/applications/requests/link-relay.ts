// Stands between a service and one that it calls, and passes each of their connections on (relayed-connection.ts).
// A subclass decides which requests are broken.
import { once } from "node:events";
import { createServer, type AddressInfo, type Server, type Socket } from "node:net";
import { setTimeout as elapse } from "node:timers/promises";
import type { Address, DirectedLink } from "../../../cluster/index.js";
import { Conversation, type Passage } from "./conversation.js";
import { RelayedConnection, type Break } from "./relayed-connection.js";
import type { RequestTrace } from "./trace.js";

/** At the end, a connection is closed when it has been idle for `pauseMs`, and at the latest after `maxMs`. */
const draining = { pauseMs: 20, maxMs: 500 };

export abstract class LinkRelay {
  readonly #listeners: Server[] = [];
  readonly #connections = new Set<RelayedConnection>();
  #isFrozen = false;

  constructor(
    protected readonly trace: RequestTrace,
    readonly link: DirectedLink,
  ) {}

  /** Gets each request and each answer. Returns how to break it, or null if it passes. */
  protected abstract breakAt(passage: Passage): Break | null;

  /**
   * Listens on a free port of `host`, forwards the connections from the address `caller` to `target`, and returns that
   * port. It closes all other connections, because containers of other projects can reach a network's gateway too.
   */
  async listen(target: Address, host: string, caller: string): Promise<number> {
    const listener = createServer({ noDelay: true, allowHalfOpen: true }, (socket) => {
      if (socket.remoteAddress === caller) this.#accept(socket, target);
      else socket.destroy();
    });
    this.#listeners.push(listener);
    await once(listener.listen(0, host), "listening");
    return (listener.address() as AddressInfo).port;
  }

  /** Lets nothing pass any more. A kill takes a moment, in which the caller must not get any further. */
  freeze(): void {
    this.#isFrozen = true;
    for (const connection of this.#connections) connection.freeze();
  }

  /** Tells the server that its frozen caller has died, and lets that caller's next life connect. */
  thaw(): void {
    this.#isFrozen = false;
    for (const connection of this.#connections) connection.destroy();
  }

  /** Lets silent connections carry bytes again, and held requests arrive. */
  release(): void {
    for (const connection of this.#connections) connection.release();
  }

  /** Closes each connection in a pause, and then the listeners. Call this when no new connection can arrive. */
  async drain(): Promise<void> {
    const giveUpMs = performance.now() + draining.maxMs;
    while (!this.#isFrozen && this.#connections.size > 0 && performance.now() < giveUpMs) {
      for (const connection of this.#connections) if (isPaused(connection)) connection.close();
      await elapse(draining.pauseMs);
    }
    this.close();
  }

  close(): void {
    for (const listener of this.#listeners) listener.close();
    for (const connection of this.#connections) connection.destroy();
  }

  #accept(socket: Socket, target: Address): void {
    const conversation = new Conversation(this.trace, this.link);
    const connection = new RelayedConnection(socket, target, conversation, (passage) => this.breakAt(passage));
    if (this.#isFrozen) connection.freeze();

    this.#connections.add(connection);
    void connection.closed.then(() => this.#connections.delete(connection));
  }
}

const isPaused = ({ conversation, isBroken, lastBytesMs }: RelayedConnection): boolean =>
  !isBroken && conversation.isIdle && performance.now() - lastBytesMs >= draining.pauseMs;
