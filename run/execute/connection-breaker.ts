// Decides which operations a fault of connections hits, and gathers what became of them. No sockets or timers are here:
// a relay between each client and its server does the breaking (cluster/relay/).
//
// An operation may take several requests, such as BEGIN, UPDATE and COMMIT. The breaker learns that number, the
// "length" of a function, from operations that pass undisturbed, and then draws the request to hit. A repeated write
// does visible harm only if another write of its key comes between the two copies. So a break may wait briefly for such
// a "rival".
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

/**
 * Many indeterminate outcomes make a history hard to judge. So a thread may have a few, and earns a further one with
 * every so many operations. A break that the library hides costs none.
 */
const allowance = { atFirst: 3, operationsForOne: 20 };
/**
 * The operations that pass show how many requests a function takes. Mistakes in reads do little harm, and an operation
 * of one request keeps nothing in its connection.
 */
const hitShare = { ofWrites: 0.75, ofOthers: 0.05 };
/** For each function, the lengths of this many operations are kept. */
const rememberedLengths = 8;
/** A break waits at most this long for a rival. */
const maxRivalMs = 300;

/** What the faults of one run share. */
export interface BreakerMemory {
  readonly random: Random;
  /** How many requests the last undisturbed operations took, by function. */
  readonly lengths: Map<string, readonly number[]>;
  /** Set once an operation has looked like a write. Until then, the apparent reads may be writes such as `generate`. */
  hasWrites?: true;
  /** The functions that open a connection for each request, and so keep nothing in one. */
  readonly redials: Set<string>;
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
  readonly relayed: RelayedOperation;
}

/** Gets the evidence of a break at the end of its operation, and again when more is known. */
type RecordBreak = (evidence: Omit<BrokenConnection, "operation">) => void;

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

/** Carries out one fault of connections for the clients of one node. */
export class Breaker {
  readonly #over = new AbortController();
  /** By thread, how much of its allowance it has used. */
  readonly #indeterminate = new Map<number, number>();
  /** By thread, the request that waits for its next write. Until then, the thread's operations pass. */
  readonly #held = new Map<number, { readonly held: HeldRequest; readonly arrived: (isAnswered: boolean) => void }>();
  /** The one operation whose break waits for a write of its key. */
  #waiting: { readonly relayed: RelayedOperation; readonly key: JsonValue } | null = null;
  #hasBroken = false;

  constructor(
    private readonly fault: ConnectionFault,
    private readonly memory: BreakerMemory,
    private readonly counts: Counts,
  ) {
    setMaxListeners(0, this.#over.signal);
  }

  /** Plans an operation that is about to be sent. Its client gets `relayed`, and `completed` takes its outcome. */
  begin({ thread, function: name, key, timeoutMs }: PlannedRequest, seemsRead: boolean) {
    const { random, lengths, redials, hasWrites = false } = this.memory;
    const isRead = seemsRead && hasWrites;
    const knownLengths = lengths.get(name) ?? [];

    const usedAllowance = Math.max(0, (this.#indeterminate.get(thread) ?? 0) - 1 / allowance.operationsForOne);
    this.#indeterminate.set(thread, usedAllowance);
    const isSpared =
      knownLengths.length === 0 ||
      this.#held.has(thread) ||
      usedAllowance + 1 > allowance.atFirst ||
      (isRead && this.fault === "late-requests");

    // Of two lengths, the greater one is more often that of an operation which went on to write.
    const drawnLength = isSpared ? 0 : Math.max(random.pick(knownLengths), random.pick(knownLengths));
    const length = this.fault === "closed-connections" && redials.has(name) ? 1 : drawnLength;
    const isMinor = isRead || (this.fault === "closed-connections" && length === 1 && this.#hasBroken);
    const isHit = !isSpared && random.chance(isMinor ? hitShare.ofOthers : hitShare.ofWrites);
    const point = isHit ? drawPoint(this.fault, length, random) : null;

    // If all clients waited for a rival, there would be none.
    const waitsForRival = point !== null && !isRead && this.#waiting === null;
    const relayed = new RelayedOperation(
      point,
      this.#over.signal,
      waitsForRival ? Math.min(maxRivalMs, timeoutMs / 3) : 0,
    );
    if (waitsForRival) this.#waiting = { relayed, key };

    const completed = (outcome: Outcome, record: RecordBreak): void =>
      this.#completed({ thread, name, isRead, relayed }, outcome, record);
    return { relayed, completed };
  }

  /** A write of this key was acknowledged, at any node. A transaction has the key null. */
  written(key: JsonValue): void {
    if (this.#waiting !== null && canonical(this.#waiting.key) === canonical(key)) this.#waiting.relayed.onRival();
  }

  #completed(watched: WatchedOperation, outcome: Outcome, record: RecordBreak): void {
    const { thread, isRead, relayed: operation } = watched;
    operation.end(outcome === "ok");
    const { requests, broken, held, problem, newConnections } = operation;
    const { counts } = this;
    if (this.#waiting?.relayed === operation) this.#waiting = null;

    // An operation that succeeds without a request at the relay has gone around it.
    if (requests.length > 0) counts.relayed += outcome === "ok" || broken !== null ? 1 : 0;
    else if (outcome === "ok" || problem !== null) counts.bypassed += 1;
    if (requests.length === 0 && outcome !== "ok") counts.relayProblem ??= problem;

    if (!isRead && requests.length > 0) this.#deliverHeldRequest(thread);
    if (broken === null) {
      if (outcome === "ok") this.#learnLength(watched);
      return;
    }

    // An operation that ends well without a further request has not needed the bytes that it lost, or got them late.
    const isUnhurt = broken.how === "answer-lost" || (broken.how.endsWith("withheld") && this.#over.signal.aborted);
    if (outcome === "ok" && isUnhurt && requests.length === broken.request) return;

    this.#hasBroken = true;
    if (outcome === "info") this.#indeterminate.set(thread, (this.#indeterminate.get(thread) ?? 0) + 1);

    const isSentAgain = (request: Buffer | undefined): boolean =>
      request !== undefined && requests.slice(broken.request).some((later) => later.includes(request));
    const evidence = {
      ...broken,
      new_connections: newConnections,
      later_requests: requests.length - broken.request,
      sent_again: isSentAgain(requests[broken.request - 1]),
      started_again: broken.request > 0 && isSentAgain(requests[0]),
    };
    record(evidence);
    if (outcome !== "ok") operation.onReuse = () => record({ ...evidence, reused: true });

    if (held === null) counts.broken += 1;
    else if (this.#over.signal.aborted) held.discard();
    else {
      const arrived = (isAnswered: boolean): void => {
        counts.broken += 1;
        record({ ...evidence, answered_late: isAnswered });
      };
      this.#held.set(thread, { held, arrived });
    }
  }

  /**
   * Remembers how many requests an undisturbed operation took, unless some may have been the greeting of a connection.
   */
  #learnLength({ name, relayed: { requests, connections, mayGreet } }: WatchedOperation): void {
    if (requests.length === 0 || mayGreet) return;

    const { lengths, redials } = this.memory;
    lengths.set(name, [requests.length, ...(lengths.get(name) ?? [])].slice(0, rememberedLengths));
    if (requests.length > 1 && connections >= requests.length) redials.add(name);
  }

  /** Ends all silence. No request arrives late after this, because the final reads must find a system at rest. */
  end(): void {
    this.#over.abort();
    for (const { held } of this.#held.values()) held.discard();
    this.#held.clear();
  }

  /** Lets the thread's held request arrive, now that a later write of that thread is over. */
  #deliverHeldRequest(thread: number): void {
    const pending = this.#held.get(thread);
    pending?.held.deliver(pending.arrived);
    this.#held.delete(thread);
  }
}
