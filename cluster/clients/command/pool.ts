// The processes of one cluster's clients. Starts are slow, so a process serves one client after another.
import { messageOf, within } from "../../../common/index.js";
import { Relay, type NodeName, type RelayedOperation } from "../../index.js";
import { noProcess } from "../../../history/index.js";
import type { Conversation, OutputCheck } from "./conversation.js";
import { problemOfOpen } from "./describe.js";
import type { Request, Reply } from "./protocol.js";

/** The node for which a process is opened; null for a client that routes. */
export type Place = NodeName | null;

interface Member {
  readonly conversation: Conversation;
  /** Absent: it waits for its `open`. */
  place?: Place | undefined;
  /** Its `open` named the addresses of this relay. Only a fault of connections takes such a process. */
  relay?: Relay | undefined;
  /** While its `open` runs: resolves with the error, or null. */
  opening: Promise<string | null> | null;
  isTaken: boolean;
  /** Since when none of its requests has succeeded. */
  failsSinceMs: number | null;
}

export interface PoolOptions {
  readonly begin: () => Conversation;
  /** With a relay, it rejects if that cannot listen. */
  readonly openOf: (place: Place, relay?: Relay) => Promise<Request>;
  /** The limit for `open`, which includes the start of a new process. */
  readonly openMs: () => number;
  /** How many processes of one place may have an overdue answer before it gets no new one. */
  readonly maxOverdue: number;
  /** How many processes of one place may open at once. A storm of starts starves the nodes and the runner. */
  readonly maxOpening: () => number;
  /** A process is replaced when its requests have failed for this long. */
  readonly wornOutMs: number;
  /** Only one place serves at a time. While it does, the processes of the others fail rightly. */
  readonly onlyOneServes?: boolean;
}

interface FailedOpen {
  readonly error: string;
  /** The client itself gave the error. */
  readonly isAnswer: boolean;
  readonly untilMs: number;
}

/** Keeps a client that dies in `open` from being started for each operation. */
const afterFailedOpenMs = 200;

export class Pool {
  readonly #members = new Set<Member>();
  readonly #failedOpens = new Map<Place, FailedOpen>();
  #isClosed = false;
  /** Why the last process with a relay could not use it. */
  relayProblem: string | null = null;

  constructor(private readonly options: PoolOptions) {}

  /** Starts processes until so many wait for their `open`. */
  keepWaiting(count: number): void {
    const waiting = this.#free().filter(({ place }) => place === undefined).length;
    for (let more = count - waiting; more > 0 && !this.#isClosed; more--) this.#start();
  }

  /** A process of the place, which may still be opening, or why there is none. Its lease gives it back. */
  take(place: Place, isRelayed: boolean): Member | string {
    if (this.#isClosed) return "the clients were closed";
    const own = this.#free().filter((member) => member.place === place && (member.relay !== undefined) === isRelayed);
    const member =
      own.find(({ conversation, opening }) => opening === null && !conversation.isBusy) ??
      own.find(({ opening }) => opening !== null) ??
      (own.length < this.options.maxOverdue
        ? this.#openNew(place, isRelayed)
        : `${noProcess}: all are still busy with earlier requests`);
    if (typeof member !== "string") member.isTaken = true;
    return member;
  }

  /**
   * Notes how a request ended. A client may cling to a dead connection, and the system would get the
   * blame for its errors. So a process that only fails makes way for a new one.
   */
  tally(member: Member, hasSucceeded: boolean): void {
    const nowMs = performance.now();
    if (hasSucceeded && this.options.onlyOneServes === true)
      for (const other of this.#members) if (other.place !== member.place) other.failsSinceMs = null;
    member.failsSinceMs = hasSucceeded ? null : (member.failsSinceMs ?? nowMs);
    if (nowMs - (member.failsSinceMs ?? nowMs) >= this.options.wornOutMs) void member.conversation.close();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#members].map(({ conversation }) => conversation.close()));
  }

  #free(): readonly Member[] {
    return [...this.#members].filter(({ isTaken, conversation }) => !isTaken && !conversation.isOver);
  }

  #start(): Member {
    const member: Member = { conversation: this.options.begin(), opening: null, isTaken: false, failsSinceMs: null };
    this.#members.add(member);
    void member.conversation.ended.then(() => {
      this.#members.delete(member);
      member.relay?.close();
    });
    return member;
  }

  #openNew(place: Place, isRelayed: boolean): Member | string {
    const failed = this.#failedOpens.get(place);
    if (failed !== undefined && performance.now() < failed.untilMs) return failed.error;
    const opening = [...this.#members].filter((one) => one.place === place && one.opening !== null);
    if (opening.length >= this.options.maxOpening())
      // If the last one could not connect, these probably wait for the system too.
      return failed?.isAnswer === true ? failed.error : `${noProcess}: others are starting`;
    const member = this.#free().find((one) => one.place === undefined) ?? this.#start();
    member.place = place;
    member.relay = isRelayed ? new Relay() : undefined;
    member.opening = this.#open(member, place);
    this.keepWaiting(1);
    return member;
  }

  async #open(member: Member, place: Place): Promise<string | null> {
    const { conversation, relay } = member;
    const reply = await this.options.openOf(place, relay).then(
      (open) => conversation.ask(open, this.options.openMs(), problemOfOpen),
      (error: unknown) => ({ kind: "fail", error: messageOf(error), hasNoRelay: true }) as const,
    );
    member.opening = null;
    this.#failedOpens.delete(place);
    if (reply.kind !== "ok" || conversation.isOver) relay?.close();
    if (relay) this.relayProblem = "hasNoRelay" in reply ? reply.error : reply.kind === "ok" ? null : relay.problem;
    if (reply.kind === "ok") return null;
    member.place = undefined;
    member.relay = undefined;
    if (reply.kind === "silence") void conversation.close();
    else this.tally(member, false);
    const isAnswer = reply.kind === "fail" || reply.kind === "unknown";
    const error = isAnswer ? `open: ${reply.error}` : reply.error;
    this.#failedOpens.set(place, { error, isAnswer, untilMs: performance.now() + afterFailedOpenMs });
    return error;
  }
}

/** One client's hold on a process of the pool. It keeps its process, so that it keeps its session. */
export class Lease {
  #member: Member | null = null;
  #isAsking = false;
  #isClosed = false;

  constructor(
    private readonly pool: Pool,
    readonly place: Place,
    private readonly isRelayed = false,
  ) {}

  /** Hands the operation to the relay of its process, or says there why none can be had. */
  carry(operation: RelayedOperation): void {
    if (this.isReady) this.#member?.relay?.carry(operation);
    else operation.problem = this.pool.relayProblem;
  }

  /** It has a process that takes a request now. */
  get isReady(): boolean {
    const member = this.#member;
    return member?.opening === null && !member.conversation.isOver && !member.conversation.isBusy;
  }

  /** Waits for an open process. Returns why there is none, or null. It sends no operation. */
  async prepare(withinMs: number): Promise<string | null> {
    if (this.isReady) return null;
    this.#leave();
    const member = this.#isClosed ? closed : this.pool.take(this.place, this.isRelayed);
    if (typeof member === "string") return member;
    this.#member = member;
    const opening = member.opening?.then((error) => ({ error }));
    const opened = opening === undefined ? { error: null } : await within(withinMs, opening);
    if (opened?.error === null && this.isReady) return null;
    // Another process may be free sooner.
    this.#leave();
    return opened === null ? `${noProcess}: it has not answered open yet` : (opened.error ?? closed);
  }

  /** Writes the request at once. The lease must be ready. */
  async ask(request: Request, limitMs: number, check?: OutputCheck): Promise<Reply> {
    const member = this.#member;
    if (member === null) throw new Error("a request needs a process");
    this.#isAsking = true;
    const reply = await member.conversation.ask(request, limitMs, check);
    this.#isAsking = false;
    this.pool.tally(member, reply.kind === "ok");
    if (!this.isReady) this.#leave();
    return reply;
  }

  /** Gives the process back. During a request it is killed, as a client that dies. */
  close(): void {
    this.#isClosed = true;
    if (this.#isAsking) void this.#member?.conversation.close();
    this.#leave();
  }

  #leave(): void {
    if (this.#member !== null) this.#member.isTaken = false;
    this.#member = null;
  }
}

const closed = "the client was closed";
