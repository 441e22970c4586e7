// Carries out one fault on the connections from one service to another, such as those from a worker to its database.
//
// The relay of a client (cluster/relay/relay.ts) learns from the run where each operation begins. Nobody knows that of a
// service: it keeps a pool of connections, and a worker has no client at all. So this relay reads the requests
// (conversation.ts), lets chooser.ts pick among them by their kinds, and has relayed-connection.ts break them.
import { once } from "node:events";
import { createServer, type AddressInfo, type Server, type Socket } from "node:net";
import { setTimeout as elapse } from "node:timers/promises";
import { itemAt } from "../../../history/index.js";
import type { Address } from "../../../cluster/index.js";
import { RequestChooser, type Choice, type ChooserOptions } from "./chooser.js";
import { Conversation, type Passage } from "./conversation.js";
import { isSilence, RelayedConnection, type Break } from "./relayed-connection.js";
import type { BrokenRequest } from "./events.js";

/**
 * Minos does not know the time-outs of a service, so its silences take these lengths in turn. A silence occupies a
 * connection of the pool, so one that is twice as long comes half as often.
 */
const silencesMs = [1, 2, 1, 4, 1, 2, 1, 8, 1, 2, 1, 4, 1, 2, 1, 16].map((factor) => factor * 750);
/** A held request arrives after these times in turn: during the retry that follows it, or after that retry. */
const latenessesMs = [60, 400, 1_000];
/** A late answer does its harm only when its connection is used again, so the connections outlast a silence by this. */
const afterSilenceMs = 1_000;
/** At the end, a connection is closed when it has been idle for `pauseMs`, and at the latest after `maxMs`. */
const draining = { pauseMs: 20, maxMs: 500 };

export interface RelayOptions extends ChooserOptions {
  /** Whether a caller that is to be killed still gets its answer. `isFirst` is that of `Choice`. */
  readonly mayAct?: (isFirst: boolean) => boolean;
}

export class ServiceRelay {
  readonly breaks: BrokenRequest[] = [];
  /** How many requests and answers the relay has seen. */
  sightings = 0;
  /** The relay calls this just after each break. */
  onBreak: (broken: BrokenRequest) => void = () => undefined;
  readonly #chooser: RequestChooser;
  readonly #listeners: Server[] = [];
  readonly #connections = new Set<RelayedConnection>();
  /** The lengths of time begin at a drawn one, so that short faults reach all of them. */
  readonly #firstTurn: number;
  #state: "breaking" | "passing" | "frozen" = "breaking";

  constructor(private readonly options: RelayOptions) {
    this.#chooser = new RequestChooser(options);
    this.#firstTurn = options.random.integer(0, silencesMs.length - 1);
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

  /** Lets nothing pass any more. A kill takes a moment, in which the caller must not get any further. */
  freeze(): void {
    this.#state = "frozen";
    for (const connection of this.#connections) connection.freeze();
  }

  /** Ends the fault: nothing is broken any more, silent connections carry bytes again, and held requests arrive. */
  stopBreaking(): void {
    if (this.#state === "breaking") this.#state = "passing";
    for (const connection of this.#connections) connection.release();
  }

  /** Closes each connection in a pause, and then the listeners. Call this when no new connection can arrive. */
  async drain(): Promise<void> {
    this.stopBreaking();
    if (this.breaks.some(({ how }) => isSilence(how))) await elapse(afterSilenceMs);

    const giveUpMs = performance.now() + draining.maxMs;
    while (this.#state !== "frozen" && this.#connections.size > 0 && performance.now() < giveUpMs) {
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
    const conversation = new Conversation(this.options.trace, this.options.link);
    const connection = new RelayedConnection(socket, target, conversation, (passage) => this.#breakAt(passage));
    if (this.#state === "frozen") connection.freeze();

    this.#connections.add(connection);
    void connection.closed.then(() => this.#connections.delete(connection));
  }

  #breakAt(passage: Passage): Break | null {
    this.sightings += 1;
    const mayBreak = this.#state === "breaking" && passage.request.broken === undefined;
    const choice = mayBreak ? this.#chooser.choose(passage) : null;
    if (choice === null) return null;

    const { trace, link } = this.options;
    const { kind, ids } = passage;
    const broken: BrokenRequest = {
      link: trace.kinds.of(link).name,
      caller: link.from,
      server: link.to,
      kind,
      how: choice.how,
      ids,
      ...(choice.isRetry && { retry: true }),
    };
    if (choice.how !== "error-answer") {
      this.#record(broken);
      return this.#breakOf(choice);
    }

    const error = this.options.error ?? this.options.random.pick(passage.errors ?? []);
    return { how: choice.how, passes: false, error, onRefused: () => this.#record(broken) };
  }

  #record(broken: BrokenRequest): void {
    this.breaks.push(broken);
    this.options.trace.listener?.onBreak(broken);
    queueMicrotask(() => this.onBreak(broken));
  }

  #breakOf({ how, isFirst }: Choice): Break {
    const inTurn = (lengthsMs: readonly number[]): number =>
      itemAt(lengthsMs, (this.#firstTurn + this.breaks.length) % lengthsMs.length);
    // The first round keeps to the shorter silences, so that it soon gets through all kinds.
    if (isSilence(how)) return { how, passes: false, forMs: inTurn(isFirst ? silencesMs.slice(0, 3) : silencesMs) };
    if (how === "request-held") return { how, passes: false, forMs: inTurn(latenessesMs) };

    if (how === "caller-killed") return { how, passes: this.options.mayAct?.(isFirst) === true };
    return { how, passes: how === "closed-after-answer" };
  }
}

const isPaused = ({ conversation, isBroken, lastBytesMs }: RelayedConnection): boolean =>
  !isBroken && conversation.isIdle && performance.now() - lastBytesMs >= draining.pauseMs;
