// The loop that turns a workload into a history, in real and simulated runs alike.
//
//   generator ── next operation ──► loop ── invoke ──► driver, with one client for each thread
//             ◄───── outcome ──────  │   ◄── called, returned, done ──
//                                    └─► recorder
//
// As in Jepsen, a thread has one operation open at a time, and appears in the history as a process. An indeterminate
// operation may still take effect at any time, so its thread goes on as a new process with a new client. Whether
// its session goes on too is decided in thread-session.ts.
import { ClientFailed, neverCalled, type Driver, type NodeName } from "../../cluster/index.js";
import { countWhile } from "../../common/index.js";
import type { CallRecord, Recorder, ReceiveTime, BrokenConnection } from "../../history/index.js";
import { type Generator, type PlannedOperation, onlyReads } from "../../workloads/index.js";
import type { BackgroundContext, BackgroundRequests } from "./background-requests.js";
import { ClientFaults, deathAfterNs } from "./client-faults.js";
import { LoadChanges } from "./load/load-changes.js";
import { ThreadSession } from "./thread-session.js";

export interface RunLoopOptions {
  readonly driver: Driver;
  readonly recorder: Recorder;
  /** The servers that get operations. */
  readonly nodes: readonly NodeName[];
  /**
   * Whether each client chooses the nodes for its requests by itself. A thread then always connects to the same server,
   * and the history names no node. Default: false.
   */
  readonly clientsRoute?: boolean;
  /** Number of threads. Thread t is pinned to node t mod n. */
  readonly concurrency: number;
  /**
   * Set if the run has several loops, whose numbers of threads and processes must not collide. It gives the number of
   * this loop's first thread, and how many threads all loops have together.
   */
  readonly among?: { readonly firstThread: number; readonly threads: number };
  readonly operationTimeoutMs: number;
  /** Whether the history tells the sessions. Otherwise each process counts as one. Default: true. */
  readonly recordsSessions?: boolean;
  /** The run's seed, from which the sizes of large values are drawn. Default: 0. */
  readonly seed?: number;
  /** Gives the faults of clients that send their requests in the background. Default: the clients send none. */
  readonly backgroundRequests?: (context: BackgroundContext) => BackgroundRequests | null;
}

interface Thread {
  readonly thread: number;
  /** The node that the thread is pinned to. */
  readonly node: NodeName;
  /** The thread's current process. It changes after each `info`. */
  process: number;
  /** The node of the thread's client. It is the pinned one, unless an operation has named another. Null if it needs a new client. */
  connected: NodeName | null;
  /** Whether that client is behind a relay, as it is during a fault of connections, or while it is slow. */
  isRelayed: boolean;
  readonly session: ThreadSession;
  /** The operation that the thread has started and not completed. */
  open: PlannedOperation | null;
  /** Whether that operation's request has left, and its answer has not come. */
  isUnderWay: boolean;
}

export class RunLoop {
  readonly #threads: readonly Thread[];
  /** The operations so far, as the history shows them. */
  readonly counts = { called: 0, ok: 0, fail: 0, info: 0 };
  #failure: Error | null = null;
  #drive: Drive | null = null;
  /** What a nemesis does to the clients. */
  readonly clients: ClientFaults;
  /** What a nemesis does to the load. */
  readonly changes: LoadChanges;

  constructor(private readonly options: RunLoopOptions) {
    const { nodes, concurrency, driver, operationTimeoutMs, clientsRoute = false, seed = 0 } = options;
    const { firstThread = 0, threads: step = concurrency } = options.among ?? {};
    // A fault of a node's clients hits the clients of all servers if that node is no server and so has no clients, or
    // if the clients choose their nodes themselves.
    const serversOf = (node: NodeName) => (clientsRoute || !nodes.includes(node) ? nodes : [node]);
    const killClientSoon = (thread: number, afterMs = 0): void => {
      const state = this.#threads[thread - firstThread];
      const die = (): void => {
        if (!this.clients.dies(thread)) return;
        state?.session.disconnect();
        driver.retire(thread);
      };
      const operation = state?.open;
      const dieIfStillOpen = (): void => {
        if (state?.open === operation) die();
      };

      if (afterMs > 0) driver.at(driver.now() + afterMs * 1e6, dieIfStillOpen);
      else if (driver.soon === undefined) driver.at(driver.now() + deathAfterNs, die);
      else driver.soon(die);
    };
    this.changes = new LoadChanges({ driver, seed, operationTimeoutMs, serversOf });
    this.clients = new ClientFaults(this.changes, killClientSoon, serversOf, (ofClients) => {
      const nowMs = (): number => driver.now() / 1e6;
      return (
        options.backgroundRequests?.({ ...ofClients, nowMs, record: (event) => options.recorder.record(event) }) ?? null
      );
    });

    if (nodes.length === 0) throw new Error("the load cannot start, because no node gets clients");
    this.#threads = Array.from({ length: concurrency }, (_, index) => {
      const thread = firstThread + index;
      const node = nodes[thread % nodes.length];
      if (node === undefined) throw new Error("expected each client thread to have a node, but found one without");
      const session = new ThreadSession({ first: thread, step, events: options.recorder.history.others });
      return {
        thread,
        node,
        connected: node,
        isRelayed: false,
        session,
        process: thread,
        open: null,
        isUnderWay: false,
      };
    });
  }

  /** Operations that are open in the history. Excludes clients that are still connecting. */
  get operationsUnderWay(): number {
    return this.#threads.filter((thread) => thread.isUnderWay).length;
  }

  /**
   * Gives each thread a new client for its next operation. That client also begins a new session, because a token that
   * no node can serve would keep it stuck.
   */
  reconnect(): void {
    for (const thread of this.#threads) thread.connected = null;
  }

  /** Asks the generator again at once, because it has new work of which no timer and no answer tells. */
  readonly wake = (): void => this.#drive?.pump();

  /** Ends all open operations as indeterminate. */
  hangUp(): void {
    for (const { thread, open } of this.#threads) if (open !== null) this.options.driver.retire(thread);
  }

  /**
   * Runs a generator until it is done or `signal` aborts, and then waits for the open operations. While `keepGoing` is
   * true, the generator is asked to go on beyond its time limit, so that late faults still happen under load. Rejects
   * if the recorder cannot write.
   */
  drive(generator: Generator, signal: AbortSignal, keepGoing: () => boolean = () => false): Promise<void> {
    const busy = this.#threads.find((thread) => thread.open !== null);
    if (busy !== undefined)
      throw new Error(
        `a new phase of the load began while client thread ${busy.thread} was still busy with an operation of the last one`,
      );

    return new Promise((resolve, reject) => {
      const ended = (failure: Error | null): void => {
        this.#failure ??= failure;
        if (this.#failure === null) resolve();
        else reject(this.#failure);
      };
      const { clients, changes, counts } = this;
      const loopState = { ...this.options, threads: this.#threads, clients, changes, counts };
      this.#drive = new Drive(loopState, generator, signal, keepGoing, ended);
      this.#drive.pump();
    });
  }
}

/** The options and the state of a `RunLoop`, which outlive a single call of `drive`. */
interface LoopState extends RunLoopOptions {
  readonly threads: readonly Thread[];
  readonly clients: ClientFaults;
  readonly changes: LoadChanges;
  readonly counts: { called: number; ok: number; fail: number; info: number };
}

/** One call of `RunLoop.drive`: feeds the operations of one generator to the threads until it is done. */
class Drive {
  /** The driver's time at which this drive began. The generator's times count from it. */
  readonly #originNs: number;
  /** The threads without an open operation, in ascending order. */
  readonly #freeThreads: number[];
  #timer: { readonly atMs: number; readonly cancel: () => void } | null = null;
  /** Set when no further operation may start. The drive ends once all threads are free. */
  #isExhausted = false;
  #hasEnded = false;
  #failure: Error | null = null;

  constructor(
    private readonly loop: LoopState,
    private readonly generator: Generator,
    private readonly signal: AbortSignal,
    private readonly keepGoing: () => boolean,
    private readonly ended: (failure: Error | null) => void,
  ) {
    this.#freeThreads = loop.threads.map(({ thread }) => thread);
    this.#originNs = loop.driver.now();
    signal.addEventListener("abort", this.#onAbort, { once: true });
  }

  readonly #onAbort = (): void => this.pump();

  #nowMs(): number {
    return (this.loop.driver.now() - this.#originNs) / 1e6;
  }

  /** Starts everything that is due, then waits for a timer or a completion. */
  pump(): void {
    if (this.#hasEnded) return;
    let wakeMs: number | null = null;
    if (this.signal.aborted || this.#failure !== null) this.#isExhausted = true;

    // If no thread is free, no timer is set. No operation could start when it fired, and the next completion calls
    // `pump` anyway.
    while (!this.#isExhausted && this.#freeThreads.length > 0) {
      const keepGoing = this.keepGoing();
      const step = this.generator.next({ nowMs: this.#nowMs(), freeThreads: this.#freeThreads, keepGoing });
      if (step.type === "operation") {
        this.#start(step.operation);
        continue;
      }
      if (step.type === "done") this.#isExhausted = true;
      else wakeMs = step.untilMs;
      break;
    }

    this.#wakeAt(wakeMs);
    if (this.#isExhausted && this.#freeThreads.length === this.loop.threads.length) this.#end();
  }

  /**
   * Sets the drive's only timer, or with null cancels it. A timer that is set for this time already is kept, which is
   * the usual case, because most answers do not change when the next operation is due.
   */
  #wakeAt(atMs: number | null): void {
    if (this.#timer?.atMs === atMs) return;
    this.#timer?.cancel();
    const wake = (): void => {
      this.#timer = null;
      this.pump();
    };
    if (atMs === null) this.#timer = null;
    else this.#timer = { atMs, cancel: this.loop.driver.at(this.#originNs + nanosecondsUntil(atMs), wake) };
  }

  #end(): void {
    this.#hasEnded = true;
    this.signal.removeEventListener("abort", this.#onAbort);
    this.ended(this.#failure);
  }

  /** Hands an operation to the driver. The call is recorded only when the client says that its request is leaving. */
  #start(operation: PlannedOperation): void {
    const thread = this.loop.threads[operation.thread - (this.loop.among?.firstThread ?? 0)];
    if (thread === undefined || thread.open !== null) {
      this.#fail(new Error(`the workload gave an operation to client thread ${operation.thread}, which is not free`));
      return;
    }

    thread.open = operation;
    this.#freeThreads.splice(insertionIndex(this.#freeThreads, thread.thread), 1);
    // What is known of this call so far: whether the history has it, its index there, and when its answer arrived.
    const call = { called: false, index: 0, receiveTime: null as ReceiveTime | null };

    const {
      driver,
      recorder,
      operationTimeoutMs,
      clients,
      counts,
      clientsRoute = false,
      recordsSessions = true,
    } = this.loop;
    const node = clientsRoute ? thread.node : (operation.node ?? thread.node);
    const { session } = thread;
    if (node !== thread.connected) {
      if (thread.connected === null) session.end();
      else session.disconnect();
      driver.retire(thread.thread);
      thread.connected = node;
    }

    const plannedBreak = clients
      .breakerFor(node)
      ?.begin({ ...operation, timeoutMs: operationTimeoutMs }, onlyReads(operation));
    const hangUp = (): void => {
      session.disconnect();
      driver.retire(thread.thread);
    };
    // A fault that breaks connections must see each answer in time, so it takes precedence over one that slows them.
    const slow = plannedBreak === undefined ? this.loop.changes.beginSlowly(thread.thread, node, hangUp) : undefined;
    const watched = clients.background?.begin({ thread: thread.thread, process: thread.process, node });
    const relayed = (plannedBreak ?? slow ?? watched)?.relayed;
    const isRelayed = relayed !== undefined;
    // If the relay breaks this operation's connection, the client's library may repeat it on a new one unnoticed.
    const mayBreak = plannedBreak !== undefined && plannedBreak.relayed.planned !== null;
    if (mayBreak || isRelayed !== thread.isRelayed) session.disconnect();
    thread.isRelayed = isRelayed;

    const { function: name, key, input } = operation;
    const recordedNode = clientsRoute ? null : node;
    const recordCall = (): void => {
      call.called = true;
      call.index = recorder.history.length;
      counts.called += 1;
      const record: CallRecord = {
        process: thread.process,
        thread: thread.thread,
        node: recordedNode,
        function: name,
        key,
        input,
        intended: Math.max(0, this.#originNs + nanosecondsUntil(operation.intendedMs)),
        phase: operation.phase,
      };
      recorder.call(recordsSessions && session.id !== thread.process ? { ...record, session: session.id } : record);
    };

    driver.invoke(
      {
        thread: thread.thread,
        node,
        function: name,
        key,
        input,
        timeoutMs: slow?.timeoutMs ?? operationTimeoutMs + (clients.background?.extraTimeoutMs ?? 0),
        phase: operation.phase,
        repeat: clients.repeatFor(node),
        relayed,
        pause: watched?.pause,
        sessionToken: session.token,
      },
      {
        called: (connection) => {
          if (call.called) throw new ClientFailed("a client called hooks.called() twice for one operation");
          const resumed = session.called({ process: thread.process, node: recordedNode, connection });
          try {
            recordCall();
            if (resumed !== null && recordsSessions)
              recorder.record({
                type: "runner",
                what: "resumed-session",
                detail: { operation: call.index, ...resumed },
              });
          } catch (error) {
            this.#fail(error);
            throw error;
          }
          thread.isUnderWay = true;
          clients.called(thread.thread, node, onlyReads(operation));
        },
        repeated: (stage) => clients.repeated(node, stage),
        returned: () => {
          call.receiveTime ??= recorder.receiveTime();
          thread.isUnderWay = false;
        },
        done: (reply) => {
          try {
            if (!call.called) {
              // The client ended the operation without sending a request, so its call is recorded now, with its end.
              if (reply.outcome === "ok") throw new ClientFailed(neverCalled);
              recordCall();
            }
            recorder.complete(
              {
                type: reply.outcome,
                process: thread.process,
                function: name,
                key,
                output: reply.output,
                attempts: reply.attempts,
                error: reply.error ?? undefined,
                systemIndex: reply.systemIndex ?? undefined,
              },
              reply.outcome === "info" ? null : call.receiveTime,
            );
            plannedBreak?.completed(reply.outcome, call.index, (evidence) => this.#recordBreak(evidence));
          } catch (error) {
            this.#fail(error);
          }
          slow?.completed(reply.outcome);
          watched?.completed(reply);
          session.completed(reply);
          if (mayBreak) session.disconnect();
          clients.answered(node, operation, reply);
          this.#completed(thread, operation, reply);
        },
      },
    );
  }

  /** Records a broken connection. It never throws, because a socket's event handler may be the caller. */
  #recordBreak(evidence: BrokenConnection): void {
    try {
      this.loop.recorder.record({ type: "runner", what: "broken-connection", detail: evidence });
    } catch (error) {
      this.#fail(error);
    }
  }

  #completed(thread: Thread, operation: PlannedOperation, reply: Parameters<Generator["update"]>[0]["reply"]): void {
    thread.open = null;
    thread.isUnderWay = false;
    this.#freeThreads.splice(insertionIndex(this.#freeThreads, thread.thread), 0, thread.thread);
    this.loop.counts[reply.outcome] += 1;
    this.loop.clients.completed(thread.thread, reply.outcome);

    if (reply.outcome === "info") {
      // Never reuse the process: its last operation may take effect at any time.
      thread.process += this.loop.among?.threads ?? this.loop.concurrency;
      this.loop.driver.retire(thread.thread);
    }

    this.generator.update({ nowMs: this.#nowMs(), operation, reply });
    this.pump();
  }

  #fail(error: unknown): void {
    this.#failure ??= error instanceof Error ? error : new Error(String(error));
    this.#isExhausted = true;
  }
}

/**
 * Converts milliseconds to nanoseconds, and rounds up even where floating-point errors would round down. A timer that
 * fired early would find nothing due and be set again for the same moment, so virtual time would never advance.
 */
export function nanosecondsUntil(untilMs: number): number {
  const nanoseconds = Math.ceil(untilMs * 1e6);
  return nanoseconds / 1e6 < untilMs ? nanoseconds + 1 : nanoseconds;
}

/** The index that a number has, or would have, in a sorted list. */
function insertionIndex(ascending: readonly number[], wanted: number): number {
  return countWhile(ascending.length, (index) => (ascending[index] ?? wanted) < wanted);
}
