// One proxy of the built-in server. It listens at an address, dials its "upstream" address for each connection that it
// accepts, and joins the two sockets by a pipe in each direction (pipe.ts). Its "toxics", Toxiproxy's word for faults
// such as a delay, act on all of its connections.
import { once } from "node:events";
import { createServer, type Server, type Socket } from "node:net";
import type { Stream } from "../types.js";
import { formatAddress, parseAddress } from "./address.js";
import type { ProxyCounters } from "./counters.js";
import { LateCollector } from "./late-bytes.js";
import type { HeldBytes } from "./limits.js";
import { Pipe, type Toxic } from "./pipe.js";
import { Wire } from "./wire.js";

/** What the proxies of one server share. */
export interface SharedResources {
  /** The bytes that all toxics of the server hold back. */
  readonly budget: HeldBytes;
  readonly maxConnections: number;
  /** The number of open connections. */
  connections: number;
}

const redialEveryMs = 25;

interface Connection {
  readonly client: Wire;
  upstream: Wire;
  /** Null until the upstream has accepted the connection. */
  pipes: Readonly<Record<Stream, Pipe>> | null;
}

export class Proxy {
  enabled = false;
  /** How long an accepted connection waits for an upstream that refuses. Toxiproxy never waits. */
  redialMs = 0;
  readonly toxics: Toxic[] = [];
  private server: Server | null = null;
  private readonly connections = new Set<Connection>();
  private readonly lateCollectors = new Map<Toxic, LateCollector>();

  constructor(
    readonly name: string,
    public listen: string,
    readonly upstream: string,
    private readonly counters: ProxyCounters,
    private readonly shared: SharedResources,
  ) {}

  /** Starts to listen, and sets `listen` to the address that was bound. Rejects with the operating system's error. */
  async start(): Promise<void> {
    if (this.enabled) return;
    const { host, port } = parseAddress(this.listen);
    const server = createServer({ allowHalfOpen: true, pauseOnConnect: true, noDelay: true }, (client) =>
      this.accept(client),
    );
    await once(server.listen({ host: host === "" ? "127.0.0.1" : host, port }), "listening");
    // A failed accept, as with too many open files, concerns only one connection, so the error is ignored.
    server.on("error", () => undefined);

    const bound = server.address();
    if (bound === null || typeof bound === "string") throw new Error("a proxy is listening, but has no TCP address");
    this.server = server;
    this.listen = formatAddress(bound.address, bound.port);
    this.enabled = true;
  }

  /** Closes the listener and every socket, except those for which late bytes are held. */
  async stop(): Promise<void> {
    const { server } = this;
    if (server === null) return;
    this.server = null;
    this.enabled = false;

    const closed = new Promise((resolve) => server.close(resolve));
    for (const { client, upstream } of this.connections) {
      for (const { socket } of [client, upstream]) if (!this.holdsLateBytesFor(socket)) socket.destroy();
    }
    await closed;
  }

  /** Stops the proxy for good, and so also ends the connections with late bytes. */
  async close(): Promise<void> {
    await this.stop();
    for (const toxic of this.lateCollectors.keys()) this.removeToxic(toxic);
  }

  private holdsLateBytesFor(socket: Socket): boolean {
    return [...this.lateCollectors.values()].some((collector) => collector.holdsFor(socket));
  }

  /** A sender is reset and a receiver stays open, so only one direction of a connection can have late bytes. */
  private collectorOf(stream: Stream, sender: Wire): LateCollector | undefined {
    for (const [toxic, collector] of this.lateCollectors) {
      if (toxic.stream === stream && collector.isCollecting && !this.holdsLateBytesFor(sender.socket)) return collector;
    }
    return undefined;
  }

  /** Takes over an accepted socket, which must be paused and must have read nothing, and dials the upstream for it. */
  accept(accepted: Socket): void {
    const { shared, counters } = this;
    if (shared.connections >= shared.maxConnections) return void accepted.destroy();

    const connection: Connection = { client: new Wire(accepted), upstream: this.dial(), pipes: null };
    const client = connection.client.socket;
    this.connections.add(connection);
    shared.connections++;
    counters.acceptedConnections++;
    counters.openConnections++;

    // The connection counts as open until its last socket has closed. A socket that only waits for late bytes does not
    // count, because a cut is confirmed by the end of all connections.
    const openSockets = new Set<Socket>();
    let isCounted = true;
    const trackSocket = (socket: Socket): void => {
      openSockets.add(socket);
      // An error is always followed by "close", and only that event matters here.
      socket.on("error", () => undefined);
      socket.on("close", () => {
        openSockets.delete(socket);
        if (isCounted && [...openSockets].every((open) => this.holdsLateBytesFor(open))) {
          isCounted = false;
          counters.openConnections--;
        }

        if (openSockets.size > 0) return;
        this.connections.delete(connection);
        shared.connections--;
      });
    };

    // An upstream that refuses is dialled again and again, until `redialMs` is over.
    const giveUpAtMs = performance.now() + this.redialMs;
    const onRefused = (): void => {
      if (performance.now() >= giveUpAtMs) return void client.destroy();
      setTimeout(() => {
        if (client.destroyed) return;
        connection.upstream = this.dial();
        joinOnConnect(connection.upstream.socket);
      }, redialEveryMs);
    };
    const joinOnConnect = (upstream: Socket): void => {
      trackSocket(upstream);
      upstream.once("close", onRefused);
      upstream.once("connect", () => {
        upstream.off("close", onRefused);
        this.join(connection);
      });
    };

    trackSocket(client);
    joinOnConnect(connection.upstream.socket);
  }

  private dial(): Wire {
    return new Wire(parseAddress(this.upstream));
  }

  private join(connection: Connection): void {
    const { client, upstream } = connection;
    const { counters, shared } = this;
    // As with Toxiproxy, only connections that were opened under a reset_peer toxic end with an RST.
    const endsWithReset = this.toxics.some(({ type }) => type === "reset_peer");
    const close = ({ socket }: Wire): void => {
      if (socket.destroyed) return;
      if (endsWithReset) socket.resetAndDestroy();
      else socket.end(() => socket.destroy());
    };
    const pipeOf = (stream: Stream, from: Wire, to: Wire): Pipe =>
      new Pipe(
        from,
        to,
        counters[stream],
        shared.budget,
        () => close(to),
        () => this.collectorOf(stream, from),
      );
    const pipes = {
      upstream: pipeOf("upstream", client, upstream),
      downstream: pipeOf("downstream", upstream, client),
    };
    connection.pipes = pipes;

    for (const toxic of this.toxics) pipes[toxic.stream].addToxic(toxic);
    pipes.upstream.start();
    pipes.downstream.start();

    // The client may have died while the upstream was dialled.
    if (client.socket.destroyed) upstream.socket.destroy();
    else client.socket.resume();
  }

  addToxic(toxic: Toxic): void {
    this.toxics.push(toxic);
    if (toxic.type === "late") this.lateCollectors.set(toxic, new LateCollector(toxic.attributes["collect"] ?? 0));
    for (const { pipes } of this.connections) pipes?.[toxic.stream].addToxic(toxic);
  }

  removeToxic(toxic: Toxic): void {
    this.toxics.splice(this.toxics.indexOf(toxic), 1);
    this.lateCollectors.get(toxic)?.deliver();
    this.lateCollectors.delete(toxic);
    for (const { pipes } of this.connections) pipes?.[toxic.stream].removeToxic(toxic);
  }
}
