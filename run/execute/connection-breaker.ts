// Decides which operations a fault of connections hits, and gathers what became of them. No sockets or timers are here:
// a relay between each client and its server does the breaking (cluster/relay/).
//
// An operation may take several requests, such as BEGIN, UPDATE and COMMIT. The breaker learns that number, the
// "length" of a function, from operations that pass undisturbed, and then draws the request to hit. A repeated write
// does visible harm only if another write of its key comes between the two copies. So a break may wait briefly for such
// a "rival". If the library recovers from breaks by itself, some further writes are broken twice (retry-breaks.ts).
//
// A request that is held back reaches the server either after the client's next write, or between two requests of that
// write. The first finds a server that applies an old request again. The second finds a server that takes an old
// request for a part of the new operation, as when a late COMMIT ends the first half of the next transaction:
//
//   client   BEGIN  put a  COMMIT (held)  COMMIT      BEGIN  put b          put c  ROLLBACK
//   server   BEGIN  put a                 COMMIT      BEGIN  put b  COMMIT  put c  ROLLBACK
import { setMaxListeners } from "node:events";
import {
  RelayedOperation,
  type BreakPoint,
  type Breakage,
  type HeldRequest,
  type Invocation,
} from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
import { canonical, type JsonValue, type Mutable, type Outcome, type BrokenConnection } from "../../history/index.js";
import type { ClientCounts, ConnectionFault } from "../../nemesis/index.js";
import type { RetryBreaks, TwoBreaks } from "./retry-breaks.js";

/**
 * Limits the indeterminate outcomes that breaks cause, because many of them make a history hard to judge. A thread may
 * have `atFirst` of them, and earns a further one with every `operationsForOne` operations. A break costs nothing if
 * its operation still ends with a definite outcome.
 */
const allowance = { atFirst: 3, operationsForOne: 20 };
/**
 * The share of the operations that are hit. Some must pass undisturbed, to show how many requests a function takes.
 * The small share `ofOthers` is for the operations in which a break seldom finds a bug. These are reads, and under the
 * fault `closed-connections` also operations of a single request, which keep no state in their connection.
 */
const hitShare = { ofWrites: 0.75, ofOthers: 0.05 };
/** Of the writes that `hitShare` lets pass, this share is broken twice. So no single break is given up for that. */
const shareBrokenTwice = 0.8;
/** The faults that break a retry too, and how. The others go on working after their break, and must not be cut short. */
const breakageOfRetries: Readonly<Partial<Record<ConnectionFault, Breakage>>> = {
  "lost-answers": "answer-lost",
  "closed-connections": "request-lost",
};
/** For each function, the lengths of this many operations are kept. */
const rememberedLengths = 8;
/** A break waits at most this long for a rival, which is another client's write of the same key. */
const maxRivalMs = 300;
/** If the next write takes several requests, this share of the held requests arrive between two of them. */
const shareArrivingMidway = 0.5;
/** An operation waits at most this long while the server deals with such a request. */
const maxArrivalMs = 300;

/** What the breakers of one run have learned about its clients. It outlives each single fault. */
export interface BreakerMemory {
  readonly random: Random;
  /** How many requests the last undisturbed operations took, by function. */
  readonly lengths: Map<string, readonly number[]>;
  /**
   * Set once an operation has looked like a write. Until then no operation is treated as a read, because a workload may
   * have only functions that look like reads and still change something, such as `generate`.
   */
  hasWrites?: true;
  /** The functions that open a new connection for each request, and so keep no state in a connection. */
  readonly redials: Set<string>;
  readonly retries: RetryBreaks;
}

/** The counters of a node's clients that confirm the fault. */
type Counts = Mutable<Pick<ClientCounts, "broken" | "relayed" | "bypassed" | "relayProblem">>;

type PlannedRequest = Pick<Invocation, "thread" | "function" | "key" | "timeoutMs">;

/** An operation that goes through a relay. */
interface WatchedOperation {
  readonly thread: number;
  /** The name of its function. */
  readonly name: string;
  readonly isRead: boolean;
  /** The relay's record of the operation's requests and of its break. */
  readonly relayed: RelayedOperation;
  /** Null unless the operation is to be broken twice. */
  readonly twoBreaks: TwoBreaks | null;
  /** The held request that has arrived between two requests of this operation, or null. */
  interruptedBy: LateRequest | null;
}

/** Gets the evidence of a break at the end of its operation, and again when more is known. */
type RecordBreak = (evidence: BrokenConnection) => void;

/** A request that `late-requests` has held back. */
interface LateRequest {
  readonly held: HeldRequest;
  /** Records more evidence about the break in which the request was held. */
  readonly addEvidence: (more: Pick<BrokenConnection, "answered_late" | "arrived_during" | "arrived_after">) => void;
}

/**
 * Draws how and at which request to break an operation of `length` requests. The last request is preferred, because it
 * is usually the one that writes, such as a commit.
 */
function drawPoint(fault: ConnectionFault, length: number, random: Random): BreakPoint {
  const pointAt = (how: Breakage, last = length): BreakPoint => ({
    how,
    request: random.chance(0.75) ? last : random.integer(1, last),
  });
  switch (fault) {
    case "lost-answers":
      return pointAt("answer-lost");
    case "late-requests":
      return pointAt("request-held");
    case "silent-connections":
      return pointAt(random.pick(["request-withheld", "answer-withheld"] as const));
    case "closed-connections":
      return length > 1 && random.chance(0.75)
        ? pointAt("closed-after-answer", length - 1)
        : pointAt(random.pick(["request-lost", "closed-while-idle"] as const));
  }
}

/** Credits a thread with one more operation, and returns whether it can afford an indeterminate outcome now. */
function earnAllowance(usedByThread: Map<number, number>, thread: number): boolean {
  const used = Math.max(0, (usedByThread.get(thread) ?? 0) - 1 / allowance.operationsForOne);
  usedByThread.set(thread, used);
  return used + 1 <= allowance.atFirst;
}

/** Carries out one fault of connections for the clients of one node. */
export class Breaker {
  /** Aborts when the fault ends. */
  readonly #faultEnded = new AbortController();
  /** How much of its `allowance` of indeterminate outcomes each thread has used. */
  readonly #usedAllowances = new Map<number, number>();
  /** Few libraries survive two breaks, so these have an allowance of their own, and do not use up the other one. */
  readonly #usedByTwoBreaks = new Map<number, number>();
  /**
   * For each thread, the request that `late-requests` holds back until the thread's next write. No other operation of
   * that thread is hit meanwhile.
   */
  readonly #held = new Map<number, LateRequest>();
  /** The one operation whose break waits for a write of its key. */
  #waiting: { readonly relayed: RelayedOperation; readonly key: JsonValue } | null = null;
  /** Whether this fault has broken any connection so far. */
  #hasBroken = false;

  constructor(
    private readonly fault: ConnectionFault,
    private readonly memory: BreakerMemory,
    private readonly counts: Counts,
  ) {
    setMaxListeners(0, this.#faultEnded.signal);
  }

  /**
   * Decides whether and where to break an operation that is about to be sent. The caller passes the returned `relayed`
   * to the client, and calls the returned `completed` with the operation's outcome and its index in the history.
   * `seemsRead` says whether the operation looks like a read (see `BreakerMemory.hasWrites`).
   */
  begin({ thread, function: name, key, timeoutMs }: PlannedRequest, seemsRead: boolean) {
    const { random, lengths, redials, hasWrites = false } = this.memory;
    const isRead = seemsRead && hasWrites;
    const knownLengths = lengths.get(name) ?? [];

    const mayBreak = earnAllowance(this.#usedAllowances, thread);
    const mayBreakTwice = earnAllowance(this.#usedByTwoBreaks, thread);
    const isSpared =
      knownLengths.length === 0 || this.#held.has(thread) || !mayBreak || (isRead && this.fault === "late-requests");

    // The true length of this operation is not known yet, so it is guessed from earlier ones. The greater of two draws
    // is used, which favours long operations: those are usually the ones that got as far as writing.
    const drawnLength = isSpared ? 0 : Math.max(random.pick(knownLengths), random.pick(knownLengths));
    const length = this.fault === "closed-connections" && redials.has(name) ? 1 : drawnLength;
    // Whether a break of this operation is unlikely to find a bug (see `hitShare`).
    const isMinor = isRead || (this.fault === "closed-connections" && length === 1 && this.#hasBroken);
    const isHit = !isSpared && random.chance(isMinor ? hitShare.ofOthers : hitShare.ofWrites);
    const point = isHit ? drawPoint(this.fault, length, random) : null;
    const twoBreaks = mayBreakTwice && !isSpared && !isHit && !isMinor ? this.#drawTwoBreaks(name, length) : null;

    // Only one break waits for a rival at a time. If all clients waited, none would be left to write.
    const waitsForRival = point !== null && !isRead && this.#waiting === null;
    const relayed = new RelayedOperation(
      twoBreaks?.first ?? point,
      this.#faultEnded.signal,
      waitsForRival ? Math.min(maxRivalMs, timeoutMs / 3) : 0,
    );
    relayed.plannedAgain = twoBreaks?.second ?? null;
    if (waitsForRival) this.#waiting = { relayed, key };

    const watched: WatchedOperation = { thread, name, isRead, relayed, twoBreaks, interruptedBy: null };
    if (!isRead && this.#held.has(thread)) this.#planArrival(watched, knownLengths, timeoutMs);

    const completed = (outcome: Outcome, index: number, record: RecordBreak): void =>
      this.#completed(watched, outcome, index, record);
    return { relayed, completed };
  }

  #drawTwoBreaks(name: string, length: number): TwoBreaks | null {
    const { random, retries } = this.memory;
    const how = breakageOfRetries[this.fault];
    if (how === undefined || !retries.isRetried(name) || !random.chance(shareBrokenTwice)) return null;
    return retries.draw(name, how, length, random);
  }

  /**
   * Draws whether the thread's held request arrives in the middle of this write, and before which of its requests. If
   * the write ends before that request, the held one arrives after the write.
   */
  #planArrival(watched: WatchedOperation, knownLengths: readonly number[], timeoutMs: number): void {
    const { random } = this.memory;
    const severalRequests = knownLengths.filter((length) => length > 1);
    if (severalRequests.length === 0 || !random.chance(shareArrivingMidway)) return;

    watched.relayed.lateArrival = {
      beforeRequest: random.integer(2, random.pick(severalRequests)),
      maxWaitMs: Math.min(maxArrivalMs, timeoutMs / 3),
      deliver: (onDone) => {
        watched.interruptedBy = this.#held.get(watched.thread) ?? null;
        this.#deliverHeldRequest(watched.thread, onDone);
      },
    };
  }

  /** Notes that a write of this key was acknowledged at any node, which may be the rival that a break waits for. */
  written(key: JsonValue): void {
    if (this.#waiting !== null && canonical(this.#waiting.key) === canonical(key)) this.#waiting.relayed.onRival();
  }

  #completed(watched: WatchedOperation, outcome: Outcome, index: number, record: RecordBreak): void {
    const { thread, name, isRead, twoBreaks, relayed: operation } = watched;
    operation.end(outcome === "ok");
    const { requests, broken, brokenAgain, held, problem, newConnections } = operation;
    const { counts } = this;
    if (this.#waiting?.relayed === operation) this.#waiting = null;
    if (twoBreaks !== null && operation.mayGreet) this.memory.retries.putBack(name, twoBreaks);

    // An operation that succeeds without a request at the relay has gone around it.
    if (requests.length > 0) counts.relayed += outcome === "ok" || broken !== null ? 1 : 0;
    else if (outcome === "ok" || problem !== null) counts.bypassed += 1;
    if (requests.length === 0 && outcome !== "ok") counts.relayProblem ??= problem;

    watched.interruptedBy?.addEvidence({ arrived_during: index });
    if (!isRead && requests.length > 0) {
      const late = this.#held.get(thread);
      this.#deliverHeldRequest(thread, () => late?.addEvidence({ arrived_after: index }));
    }
    if (broken === null) {
      if (outcome === "ok") this.#learnLength(watched);
      return;
    }

    // A break does not count if the client did not need the answer that was dropped. Nor does it count if the client
    // waited until the withheld bytes came. Its outcome then rests on the server's own answer, even if that is a refusal
    // after which it sends further requests, such as a rollback.
    const neededNoAnswer = broken.how === "answer-lost" && outcome === "ok" && requests.length === broken.request;
    const wasOnlyDelayed = broken.how.endsWith("withheld") && operation.hasWaitedOutSilence && outcome !== "info";
    if (neededNoAnswer || wasOnlyDelayed) return;

    this.#hasBroken = true;
    const usedByThread = twoBreaks === null ? this.#usedAllowances : this.#usedByTwoBreaks;
    if (outcome === "info") usedByThread.set(thread, (usedByThread.get(thread) ?? 0) + 1);

    const hasRetried = outcome === "ok" && brokenAgain === null && broken.how !== "closed-while-idle";
    if (hasRetried) this.memory.retries.learn(name, requests.length - broken.request);

    const isSentAgain = (request: Buffer | undefined): boolean =>
      request !== undefined && requests.slice(broken.request).some((later) => later.includes(request));
    let evidence: BrokenConnection = {
      operation: index,
      ...broken,
      ...(brokenAgain !== null && { again_at_request: brokenAgain.request }),
      new_connections: newConnections,
      later_requests: requests.length - broken.request,
      sent_again: isSentAgain(requests[broken.request - 1]),
      started_again: broken.request > 0 && isSentAgain(requests[0]),
    };
    record(evidence);
    const addEvidence = (more: Partial<BrokenConnection>): void => {
      evidence = { ...evidence, ...more };
      record(evidence);
    };
    if (outcome !== "ok") operation.onReuse = () => addEvidence({ reused: true });

    // A held request counts as a break only when it reaches the server.
    if (held === null) counts.broken += 1;
    else if (this.#faultEnded.signal.aborted) held.discard();
    else this.#held.set(thread, { held, addEvidence });
  }

  /**
   * Remembers how many requests an undisturbed operation took. It skips an operation that may include the handshake of
   * a new connection, since those requests would make the function look longer.
   */
  #learnLength({ name, relayed: { requests, connections, mayGreet } }: WatchedOperation): void {
    if (requests.length === 0 || mayGreet) return;

    const { lengths, redials } = this.memory;
    lengths.set(name, [requests.length, ...(lengths.get(name) ?? [])].slice(0, rememberedLengths));
    if (requests.length > 1 && connections >= requests.length) redials.add(name);
  }

  /**
   * Ends the fault: silent connections carry bytes again, and held requests are discarded. None may arrive later,
   * because the final reads must find a system at rest.
   */
  end(): void {
    this.#faultEnded.abort();
    for (const { held } of this.#held.values()) held.discard();
    this.#held.clear();
  }

  /** Lets the thread's held request arrive, if it has one. `onDone` is called when the server has dealt with it. */
  #deliverHeldRequest(thread: number, onDone: () => void = () => undefined): void {
    const late = this.#held.get(thread);
    if (late === undefined) return onDone();

    this.#held.delete(thread);
    late.held.deliver((isAnswered) => {
      this.counts.broken += 1;
      late.addEvidence({ answered_late: isAnswered });
      onDone();
    });
  }
}
