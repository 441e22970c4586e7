// Breaks the connections from one service to another, such as those from a worker to its database.
//
// The relay of a client (relay.ts) learns from the run where each operation begins. Nobody knows that of a service: it
// keeps a pool of connections, and a worker has no client at all. So each connection gets a relay of its own, and its
// "exchanges" take the place of operations. An exchange is a series of requests that follow each other without a
// pause. Successive breaks hit each request of an exchange in turn:
//
//   exchange 1   BEGIN  INSERT  COMMIT     passes, and shows that an exchange has three requests
//   exchange 2   BEGIN ✕
//   exchange 3   BEGIN  INSERT ✕
//   exchange 4   BEGIN  INSERT  COMMIT ✕
//
// This needs no knowledge of the protocol, and so works with TLS too.
import { once, setMaxListeners } from "node:events";
import { createServer, type AddressInfo, type Server, type Socket } from "node:net";
import { setTimeout as elapse } from "node:timers/promises";
import type { Random } from "../../common/index.js";
import { itemAt } from "../../history/index.js";
import type { Address } from "../names.js";
import { RelayedOperation, type Breakage, type BreakPoint } from "./operation.js";
import { Relay } from "./relay.js";

/** A request that comes this long after the previous one begins a new exchange. */
const pauseMs = 30;
/** A busy connection never pauses, so an exchange also ends after this many requests. */
const maxRequests = 16;
/** The lengths of this many undisturbed exchanges are kept. */
const rememberedLengths = 8;
/** The share of the exchanges that are hit. The others let the service make progress, and show their lengths. */
const hitShare = 0.5;
/** The least time between two exchanges that are hit, so that a retry gets through, and few outcomes are unknown. */
const minHitGapMs = 60;
/**
 * Minos does not know the time-outs of a service, so its silences take these lengths in turn. A silence occupies a
 * connection of the pool, so one that is twice as long comes half as often.
 */
const silencesMs = [1, 2, 1, 4, 1, 2, 1, 8, 1, 2, 1, 4, 1, 2, 1, 16].map((factor) => factor * 750);
/** A held request arrives after these times in turn: during the retry that follows it, or after that retry. */
const latenessesMs = [60, 400, 1_000];
/** A late answer does its harm only when its connection is used again, so the connections outlast a silence by this. */
const afterSilenceMs = 1_000;
/** At the end, a connection that never pauses is closed after this time. */
const maxDrainMs = 500;

/** A request at which a connection was broken. */
export interface RelayedBreak extends BreakPoint {
  /** The first bytes of the request. */
  readonly bytes: Buffer;
}

interface Exchange {
  readonly operation: RelayedOperation;
  /** Whether it is the first of its connection. It is then longer than the others, because it includes the login. */
  readonly isFirst: boolean;
  /** Aborting this ends the exchange's silence, and calls off a break that is still to come. */
  readonly release: AbortController;
}

interface Connection {
  readonly relay: Relay;
  exchange: Exchange | null;
  lastRequestMs: number;
}

/** Carries out one fault on the connections of one link. */
export class ServiceRelay {
  /** The breaks so far. A held request counts only when it has reached the server. */
  readonly breaks: RelayedBreak[] = [];
  /** How many exchanges have begun. */
  exchanges = 0;
  readonly #listeners: Server[] = [];
  readonly #connections = new Set<Connection>();
  /** The lengths of the last undisturbed exchanges, apart for those that were the first of their connection. */
  readonly #lengths: Record<"first" | "later", readonly number[]> = { first: [], later: [] };
  /** The position of each cycle of `#nextOf`, by the cycle's name. */
  readonly #turns = new Map<string, number>();
  /** Aborts when the fault ends. */
  readonly #ended = new AbortController();
  #nextHitMs = 0;

  /** `breakages` are the ways in which connections are broken, which take turns. */
  constructor(
    private readonly breakages: readonly Breakage[],
    private readonly random: Random,
  ) {
    setMaxListeners(0, this.#ended.signal);
  }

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

  /** Ends the fault: nothing is broken any more, silent connections carry bytes again, and held requests vanish. */
  stopBreaking(): void {
    this.#ended.abort();
    for (const { exchange } of this.#connections) exchange?.release.abort();
  }

  /** Closes each connection in a pause, and then the listeners. Call this when no new connection can arrive. */
  async drain(): Promise<void> {
    this.stopBreaking();
    if (this.breaks.some(({ how }) => isSilence(how))) await elapse(afterSilenceMs);

    const giveUpMs = performance.now() + maxDrainMs;
    while (this.#connections.size > 0 && performance.now() < giveUpMs) {
      for (const connection of this.#connections) if (isPaused(connection)) connection.relay.close();
      await elapse(pauseMs);
    }
    this.close();
  }

  close(): void {
    this.stopBreaking();
    for (const listener of this.#listeners) listener.close();
    for (const { relay } of this.#connections) relay.close();
  }

  #accept(socket: Socket, target: Address): void {
    const connection: Connection = { relay: new Relay(), exchange: null, lastRequestMs: performance.now() };
    this.#connections.add(connection);

    // This listener comes before that of the relay, which so attributes the bytes to the exchange that they begin.
    socket.on("data", () => this.#beforeRequest(connection));
    socket.on("close", () => {
      this.#connections.delete(connection);
      this.#endExchange(connection);
    });
    connection.relay.forward(socket, target);
  }

  #beforeRequest(connection: Connection): void {
    const { exchange } = connection;
    const isOver = exchange === null || isPaused(connection) || exchange.operation.requests.length >= maxRequests;
    connection.lastRequestMs = performance.now();

    // A broken exchange lasts until its connection closes, or until its silence ends.
    const isDisturbed = exchange !== null && exchange.operation.broken !== null && !exchange.release.signal.aborted;
    if (!isOver || isDisturbed) return;

    this.#endExchange(connection);
    this.#beginExchange(connection);
  }

  #beginExchange(connection: Connection): void {
    const release = new AbortController();
    const operation = new RelayedOperation(null, release.signal);
    const exchange = { operation, release, isFirst: connection.exchange === null };
    connection.exchange = exchange;
    this.exchanges += 1;

    // `carry` spares an operation that may include a login. But a service may open a connection for each transaction,
    // so the break is planned afterwards.
    connection.relay.carry(operation);
    operation.planned = this.#drawPoint(exchange.isFirst);
    operation.onBroken = (point) => this.#onBroken(exchange, point);
  }

  /** Learns the length of the connection's exchange. A connection that ends in a silence delivers its bytes late. */
  #endExchange({ exchange }: Connection): void {
    if (exchange === null) return;
    exchange.release.abort();

    const { requests, broken } = exchange.operation;
    if (broken !== null) return;
    const kind = exchange.isFirst ? "first" : "later";
    this.#lengths[kind] = [requests.length, ...this.#lengths[kind]].slice(0, rememberedLengths);
  }

  /** Decides where the exchange that begins now is broken. Returns null if it passes. */
  #drawPoint(isFirst: boolean): BreakPoint | null {
    const lengths = this.#lengths[isFirst ? "first" : "later"];
    const nowMs = performance.now();
    if (this.#ended.signal.aborted || lengths.length === 0 || nowMs < this.#nextHitMs) return null;
    if (!this.random.chance(hitShare)) return null;
    this.#nextHitMs = nowMs + minHitGapMs;

    // The greater of two draws favours the long exchanges, which write, over the short ones, which poll.
    const length = Math.max(this.random.pick(lengths), this.random.pick(lengths));
    const how = this.#nextOf("breakage", this.breakages);
    const requests = Array.from({ length }, (_, index) => index + 1);
    return { how, request: this.#nextOf(`${how} in ${length} requests`, requests) };
  }

  #onBroken({ operation, release }: Exchange, point: BreakPoint): void {
    const broken = { ...point, bytes: operation.requests[point.request - 1] ?? Buffer.alloc(0) };
    if (point.how === "request-held") return void this.#deliverLate(operation, broken);

    this.breaks.push(broken);
    if (isSilence(point.how)) setTimeout(() => release.abort(), this.#nextOf("silence", silencesMs)).unref();
  }

  /** Lets a held request arrive. None may do so after the fault, because the final reads must find a system at rest. */
  async #deliverLate(operation: RelayedOperation, broken: RelayedBreak): Promise<void> {
    const { signal } = this.#ended;
    await elapse(this.#nextOf("lateness", latenessesMs), null, { signal }).catch(() => undefined);

    if (signal.aborted) operation.held?.discard();
    else operation.held?.deliver(() => this.breaks.push(broken));
  }

  /** Returns the next item of a cycle. Each cycle begins at a drawn item, so that short faults reach all of them. */
  #nextOf<T>(cycle: string, items: readonly T[]): T {
    const turn = this.#turns.get(cycle) ?? this.random.integer(0, items.length - 1);
    this.#turns.set(cycle, turn + 1);
    return itemAt(items, turn % items.length);
  }
}

const isSilence = (how: Breakage): boolean => how === "request-withheld" || how === "answer-withheld";

const isPaused = ({ lastRequestMs }: Connection): boolean => performance.now() - lastRequestMs >= pauseMs;
