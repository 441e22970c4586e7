// Carries out one fault `slow-clients`: decides which clients are slow, and for how long. A relay in front of each of
// them does the slowing (cluster/relay/throttle.ts).
//
//   the fault        |---------------- on ----------------|
//   a slow client    |-- behind a relay, which throttles --|-- behind it, at full speed --|-- connects directly
//
// The client stays behind its relay for a while after the fault. A new connection would lose what the server has
// queued meanwhile, and a gap in a stream shows only in that.
//
// A slow client waits much longer for its answers than others do. Otherwise its operations would all time out, which
// would make the history hard to judge, and no transaction would stay open across another fault.
import { RelayedOperation, type Driver, type NodeName, type ReadLimit } from "../../../cluster/index.js";
import type { Outcome } from "../../../history/index.js";
import type { LoadChange } from "../../../nemesis/index.js";

export interface SlowClientsOptions {
  /** The servers of which every second client is slow. */
  readonly servers: readonly NodeName[];
  readonly bytesPerS: number;
  readonly clock: Pick<Driver, "now" | "at">;
  /** The time-out of the other clients. */
  readonly operationTimeoutMs: number;
}

/** One operation of a client behind such a relay. */
export interface SlowOperation {
  readonly relayed: RelayedOperation;
  readonly timeoutMs: number;
  readonly completed: (outcome: Outcome) => void;
}

/** A slow client waits this much longer for an answer than the others, unless the fault ends first. */
const extraPatienceMs = 30_000;
/** The end of the fault is confirmed only when its operations have ended, so they get at most this long. */
const maxWaitAfterFaultMs = 5_000;
/** A client stays behind its relay for this long after the fault. A busy server needs seconds to send its queue. */
const drainMs = 6_000;

export class SlowClients implements LoadChange {
  readonly counts = { affected: 0, unaffected: 0, open: 0, heldBack: 0 };
  readonly #faultEnded = new AbortController();
  readonly #limit: ReadLimit;
  /** Whether the client of each thread is slow. */
  readonly #isSlow = new Map<number, boolean>();
  /** The servers whose latest new client became a slow one. The next one then does not. */
  readonly #justSlowed = new Set<NodeName>();
  /** For each open operation with a long time-out, the function that closes its client. */
  readonly #hangUps = new Map<RelayedOperation, () => void>();
  #overAtNs = Infinity;

  constructor(private readonly options: SlowClientsOptions) {
    const onHeldBack = (): void => {
      this.counts.heldBack += 1;
    };
    this.#limit = { bytesPerS: options.bytesPerS, onHeldBack };
  }

  /** Whether the clients still read slowly. */
  get isOn(): boolean {
    return !this.#faultEnded.signal.aborted;
  }

  /** Whether they have also had their time to read what has piled up. */
  get isOver(): boolean {
    return this.options.clock.now() >= this.#overAtNs;
  }

  /**
   * Takes an operation that is about to be sent. Returns undefined unless its client is a slow one. `hangUp` must close
   * that client.
   */
  begin(thread: number, node: NodeName, hangUp: () => void): SlowOperation | undefined {
    if (this.isOver || !this.#isSlowClient(thread, node)) return undefined;

    const { signal } = this.#faultEnded;
    const relayed = new RelayedOperation(null, signal);
    relayed.readLimit = this.#limit;
    if (!signal.aborted) this.#hangUps.set(relayed, hangUp);
    this.counts.open = this.#hangUps.size;

    const timeoutMs = this.options.operationTimeoutMs + (signal.aborted ? 0 : extraPatienceMs);
    return { relayed, timeoutMs, completed: (outcome) => this.#completed(thread, relayed, outcome) };
  }

  #isSlowClient(thread: number, node: NodeName): boolean {
    const known = this.#isSlow.get(thread);
    if (known !== undefined) return known;
    if (this.#faultEnded.signal.aborted || !this.options.servers.includes(node)) return false;

    const isSlow = !this.#justSlowed.delete(node);
    if (isSlow) this.#justSlowed.add(node);
    this.#isSlow.set(thread, isSlow);
    return isSlow;
  }

  #completed(thread: number, relayed: RelayedOperation, outcome: Outcome): void {
    relayed.end(outcome === "ok");
    this.#hangUps.delete(relayed);
    this.counts.open = this.#hangUps.size;

    if (outcome === "ok" && relayed.requests.length > 0) this.counts.affected += 1;
    else if (outcome === "ok" || relayed.problem !== null) this.counts.unaffected += 1;

    // A library may keep a time-out of its own, and a relay accepts connections for a node that is down. Either would
    // make each further write of this thread indeterminate too, so the thread is slowed down no more.
    if (outcome === "info") this.#isSlow.set(thread, false);
  }

  /** Ends the limit. An operation that is still open gets one ordinary time-out, so that it holds up no thread. */
  readonly end = (): void => {
    if (this.#faultEnded.signal.aborted) return;
    this.#faultEnded.abort();

    const { clock, operationTimeoutMs } = this.options;
    this.#overAtNs = clock.now() + drainMs * 1e6;
    clock.at(clock.now() + Math.min(operationTimeoutMs, maxWaitAfterFaultMs) * 1e6, () => {
      for (const hangUp of this.#hangUps.values()) hangUp();
    });
  };
}
