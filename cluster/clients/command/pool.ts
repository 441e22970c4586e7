// The pool of processes behind the clients of one cluster, if these are programs in any language (docs/clients.md).
// After each `info`, Minos replaces a client, but to start a process may take seconds. So processes outlive clients: a
// client holds a `Lease` on one, and returns it when it ends.
//
// A process goes through these states:
//
//   waiting (started ahead of need) -> opening (was sent the request `open`) -> open (leased or free) -> over
//
// The request `open` tells a process which node to connect to. A process whose `open` fails is waiting again.
import { messageOf, within } from "../../../common/index.js";
import { Relay, type ClientPause, type NodeName, type RelayedOperation } from "../../index.js";
import { noProcess } from "../../../history/index.js";
import type { Conversation } from "./conversation.js";
import { problemOfOpen } from "./describe.js";
import type { OutputCheck, Request, Reply } from "./protocol.js";

/** The node to which a process sends its requests. Null for a client that chooses nodes by itself. */
export type Destination = NodeName | null;

interface PooledProcess {
  readonly conversation: Conversation;
  /** Absent while the process is waiting. */
  destination?: Destination | undefined;
  /** The TCP relay through which the process reaches the nodes. Only a fault of connections uses such a process. */
  relay?: Relay | undefined;
  /** Null unless the process is opening. Resolves with the error of `open`, or with null if it has succeeded. */
  opening: Promise<string | null> | null;
  /** Whether a `Lease` holds the process. */
  isTaken: boolean;
  /** The time of the first failure since the last success, or null if the last request has succeeded. */
  failsSinceMs: number | null;
}

export interface PoolOptions {
  /** Starts a new process. */
  readonly start: () => Conversation;
  /** Builds the request `open`. Rejects if the relay cannot listen. */
  readonly openRequestFor: (destination: Destination, relay?: Relay) => Promise<Request>;
  /** The limit for `open`, which includes the start of a new process. */
  readonly openMs: () => number;
  /**
   * A process whose request has timed out returns to the pool, but is busy until it answers. A destination gets no new
   * process while it has this many such processes.
   */
  readonly maxOverdue: number;
  /** How many processes of one destination may open at once. Many starts at once would starve the nodes and Minos. */
  readonly maxOpening: () => number;
  /** A process is replaced when its requests have failed for this long. */
  readonly replaceFailingAfterMs: number;
  /**
   * Only one node serves at a time, such as the leader. While it does, the processes of the other nodes are right to
   * fail, so they are not replaced.
   */
  readonly onlyOneServes?: boolean;
}

interface FailedOpen {
  readonly error: string;
  /** The error is the client's answer, rather than an exit, silence or a mistake. */
  readonly isAnswer: boolean;
  /** Until this time, the destination gets the same error without a new attempt. */
  readonly untilMs: number;
}

/**
 * After a failed `open`, the destination gets no new attempt for this long. Otherwise a client that dies in `open`
 * would be started again for each operation.
 */
const afterFailedOpenMs = 200;

export class Pool {
  readonly #processes = new Set<PooledProcess>();
  /** For each destination whose last `open` has failed, that failure. */
  readonly #failedOpens = new Map<Destination, FailedOpen>();
  #isClosed = false;
  /** Why the last process that was opened behind a relay could not use that relay. Null if it could. */
  relayProblem: string | null = null;

  constructor(private readonly options: PoolOptions) {}

  /** Starts processes until `count` of them are waiting. */
  keepWaiting(count: number): void {
    const waiting = this.#unleased().filter(({ destination }) => destination === undefined).length;
    for (let missing = count - waiting; missing > 0 && !this.#isClosed; missing--) this.#start();
  }

  /**
   * Reserves a process for the destination, which may still be opening. Returns the reason if there is none.
   * `isRelayed` asks for a process behind a TCP relay (cluster/relay/).
   */
  take(destination: Destination, isRelayed: boolean): PooledProcess | string {
    if (this.#isClosed) return "the clients were closed";
    const candidates = this.#unleased().filter(
      (pooled) => pooled.destination === destination && (pooled.relay !== undefined) === isRelayed,
    );
    const idle = candidates.find(({ conversation, opening }) => opening === null && !conversation.isBusy);
    const existing = idle ?? candidates.find(({ opening }) => opening !== null);
    if (existing === undefined && candidates.length >= this.options.maxOverdue)
      return `${noProcess}: all are still busy with earlier requests`;

    const pooled = existing ?? this.#openNew(destination, isRelayed);
    if (typeof pooled !== "string") pooled.isTaken = true;
    return pooled;
  }

  /**
   * Records how a request has ended, and closes a process that has only failed for too long. Such a process may be
   * stuck on a dead connection, and the system would get the blame for its errors.
   */
  recordResult(pooled: PooledProcess, hasSucceeded: boolean): void {
    const nowMs = performance.now();
    if (hasSucceeded && this.options.onlyOneServes === true)
      for (const other of this.#processes) if (other.destination !== pooled.destination) other.failsSinceMs = null;

    pooled.failsSinceMs = hasSucceeded ? null : (pooled.failsSinceMs ?? nowMs);
    const failingForMs = nowMs - (pooled.failsSinceMs ?? nowMs);
    if (failingForMs >= this.options.replaceFailingAfterMs) void pooled.conversation.close();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#processes].map(({ conversation }) => conversation.close()));
  }

  #unleased(): readonly PooledProcess[] {
    return [...this.#processes].filter(({ isTaken, conversation }) => !isTaken && !conversation.isOver);
  }

  #start(): PooledProcess {
    const pooled: PooledProcess = {
      conversation: this.options.start(),
      opening: null,
      isTaken: false,
      failsSinceMs: null,
    };
    this.#processes.add(pooled);
    void pooled.conversation.ended.then(() => {
      this.#processes.delete(pooled);
      pooled.relay?.close();
    });
    return pooled;
  }

  #openNew(destination: Destination, isRelayed: boolean): PooledProcess | string {
    const failed = this.#failedOpens.get(destination);
    if (failed !== undefined && performance.now() < failed.untilMs) return failed.error;

    const opening = [...this.#processes].filter(
      (pooled) => pooled.destination === destination && pooled.opening !== null,
    );
    if (opening.length >= this.options.maxOpening()) {
      // If the last process answered that it could not connect, the processes that are opening now are probably slow
      // because they cannot connect either. Its error then explains the failure better than a lack of processes does.
      return failed?.isAnswer === true ? failed.error : `${noProcess}: others are starting`;
    }

    const pooled = this.#unleased().find((free) => free.destination === undefined) ?? this.#start();
    pooled.destination = destination;
    pooled.relay = isRelayed ? new Relay() : undefined;
    pooled.opening = this.#open(pooled, destination);
    this.keepWaiting(1);
    return pooled;
  }

  /** Sends `open` to the process. Returns the error, or null if it has succeeded. */
  async #open(pooled: PooledProcess, destination: Destination): Promise<string | null> {
    const { conversation, relay } = pooled;
    const reply = await this.options.openRequestFor(destination, relay).then(
      (request) => conversation.ask(request, this.options.openMs(), problemOfOpen),
      (error: unknown) => ({ kind: "fail", error: messageOf(error), hasNoRelay: true }) as const,
    );
    pooled.opening = null;
    this.#failedOpens.delete(destination);

    if (relay !== undefined) {
      if (reply.kind !== "ok" || conversation.isOver) relay.close();
      if ("hasNoRelay" in reply) this.relayProblem = reply.error;
      else this.relayProblem = reply.kind === "ok" ? null : relay.problem;
    }
    if (reply.kind === "ok") return null;

    pooled.destination = undefined;
    pooled.relay = undefined;
    if (reply.kind === "silence") void conversation.close();
    else this.recordResult(pooled, false);

    const isAnswer = reply.kind === "fail" || reply.kind === "info";
    const error = isAnswer ? `open: ${reply.error}` : reply.error;
    this.#failedOpens.set(destination, { error, isAnswer, untilMs: performance.now() + afterFailedOpenMs });
    return error;
  }
}

/**
 * One client's hold on a process of the pool. The client keeps the same process for as long as it can, so that it also
 * keeps the session which that process has with the system.
 */
export class Lease {
  #process: PooledProcess | null = null;
  #isAsking = false;
  #isClosed = false;
  /** Whether the process ends when the lease gives it up. Otherwise it returns to the pool. */
  #keepsProcess = false;

  constructor(
    private readonly pool: Pool,
    readonly destination: Destination,
    private readonly isRelayed = false,
  ) {}

  /**
   * Tells the relay of the process how to treat the connections of this operation. If the lease has no process that is
   * ready, this records in the operation what was wrong with the last relay, because that may be the cause.
   */
  carry(operation: RelayedOperation): void {
    if (this.isReady) this.#process?.relay?.carry(operation);
    else operation.problem = this.pool.relayProblem;
  }

  /** Makes sure that the current process never serves another client. */
  keepProcess(): void {
    this.#keepsProcess = true;
  }

  /** Stops the process for a while. */
  pause(pause: ClientPause): void {
    this.#process?.conversation.pause(pause);
  }

  /** Whether the lease has a process that can take a request now. */
  get isReady(): boolean {
    const pooled = this.#process;
    return pooled?.opening === null && !pooled.conversation.isOver && !pooled.conversation.isBusy;
  }

  /** Waits until the lease has an open process. Returns null then, and otherwise the reason why it has none. */
  async prepare(withinMs: number): Promise<string | null> {
    if (this.isReady) return null;
    this.#release();
    const pooled = this.#isClosed ? closed : this.pool.take(this.destination, this.isRelayed);
    if (typeof pooled === "string") return pooled;
    this.#process = pooled;

    const opening = pooled.opening?.then((error) => ({ error }));
    const opened = opening === undefined ? { error: null } : await within(withinMs, opening);
    if (opened?.error === null && this.isReady) return null;

    // The process has failed to open, or is not ready in time. It is released, so that the next call may take another.
    this.#release();
    return opened === null ? `${noProcess}: a new one was still connecting to the node` : (opened.error ?? closed);
  }

  /** Writes the request at once. The lease must be ready. */
  async ask(request: Request, limitMs: number, check?: OutputCheck): Promise<Reply> {
    const pooled = this.#process;
    if (pooled === null)
      throw new Error("Minos tried to send a request before a process of the client was ready for it");
    this.#isAsking = true;
    const reply = await pooled.conversation.ask(request, limitMs, check);
    this.#isAsking = false;
    this.pool.recordResult(pooled, reply.kind === "ok");
    if (!this.isReady) this.#release();
    return reply;
  }

  /** Returns the process to the pool. A process with an open request is killed instead, like a client that dies. */
  close(): void {
    this.#isClosed = true;
    if (this.#isAsking) void this.#process?.conversation.close();
    this.#release();
  }

  #release(): void {
    if (this.#keepsProcess) void this.#process?.conversation.close();
    this.#keepsProcess = false;
    if (this.#process !== null) this.#process.isTaken = false;
    this.#process = null;
  }
}

/** The error of an operation whose client was closed. */
const closed = "the client was closed";
