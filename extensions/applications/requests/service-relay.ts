// Carries out one fault on the connections from one service to another, such as those from a worker to its database.
//
// The relay of a client (cluster/relay/relay.ts) learns from the run where each operation begins. Nobody knows that of a
// service: it keeps a pool of connections, and a worker has no client at all. So this relay reads the requests
// (conversation.ts), lets chooser.ts pick among them by their kinds, and has relayed-connection.ts break them.
import { setTimeout as elapse } from "node:timers/promises";
import { itemAt } from "../../../history/index.js";
import { RequestChooser, type Choice, type ChooserOptions } from "./chooser.js";
import type { Passage } from "./conversation.js";
import { LinkRelay } from "./link-relay.js";
import { isSilence, type Break } from "./relayed-connection.js";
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

export interface RelayOptions extends ChooserOptions {
  /** Whether a caller that is to be killed still gets its answer. `isFirst` is that of `Choice`. */
  readonly mayAct?: (isFirst: boolean) => boolean;
}

export class ServiceRelay extends LinkRelay {
  readonly breaks: BrokenRequest[] = [];
  /** How many requests and answers the relay has seen. */
  sightings = 0;
  /** The relay calls this just after each break. */
  onBreak: (broken: BrokenRequest) => void = () => undefined;
  readonly #chooser: RequestChooser;
  /** The lengths of time begin at a drawn one, so that short faults reach all of them. */
  readonly #firstTurn: number;
  #isBreaking = true;

  constructor(private readonly options: RelayOptions) {
    super(options.trace, options.link);
    this.#chooser = new RequestChooser(options);
    this.#firstTurn = options.random.integer(0, silencesMs.length - 1);
  }

  /** Ends the fault: nothing is broken any more, silent connections carry bytes again, and held requests arrive. */
  stopBreaking(): void {
    this.#isBreaking = false;
    this.release();
  }

  override async drain(): Promise<void> {
    this.stopBreaking();
    if (this.breaks.some(({ how }) => isSilence(how))) await elapse(afterSilenceMs);
    await super.drain();
  }

  protected breakAt(passage: Passage): Break | null {
    this.sightings += 1;
    const mayBreak = this.#isBreaking && passage.request.broken === undefined;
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
