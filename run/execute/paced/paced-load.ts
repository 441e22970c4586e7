// The load of a paced schedule. It reads all keys after each fault, and says when the system has served.
import { isRefusedCas, keysWritten } from "../../../checker/index.js";
import type { ClientRequest, NodeName, Runtime, Serving } from "../../../cluster/index.js";
import type { HistoryEvent } from "../../../history/index.js";
import { isDamage } from "../../../nemesis/index.js";
import type { Generator, GeneratorContext, GeneratorStep, GeneratorUpdate } from "../../../workloads/index.js";

export interface PacedLoadOptions {
  readonly load: Generator;
  /** The requests that read all keys now. None if each read changes something, as that of a queue does. */
  readonly reads: () => readonly ClientRequest[];
  /** The functions that change nothing, if the workload declares them. */
  readonly readFunctions: readonly string[] | undefined;
  readonly serving: Serving;
  readonly runtime: Pick<Runtime, "nowMs" | "delay">;
  readonly boundMs: number;
  /** The system has not served within the bound. These servers have yet to answer; if there are none, a write is missing. */
  readonly onStall: (pendingServers: readonly NodeName[]) => void;
}

const pollEveryMs = 10;
/** A node with damaged files need not answer. It gets this long for its reads once the others have served. */
const damagedGraceMs = 2_000;

export class PacedLoad implements Generator {
  #sweep: Sweep | null = null;
  /** After a restart, the load waits for the reads, because a later put hides a lost one. */
  #isHeld = false;
  #idleUntilMs = 0;
  /** The time of the load, which asks at least every `pollEveryMs`. */
  #nowMs = 0;
  #isOver = false;
  readonly #restarted = new Set<NodeName>();
  readonly #damaged = new Set<string>();
  /** By thread: what ends its read of a sweep. */
  readonly #reading = new Map<number, (update: GeneratorUpdate) => void>();
  /** The threads that began an operation of the load since the last fault, and what these have achieved. */
  #since = { threads: new Set<number>(), hasWritten: false, hasRead: false };

  constructor(private readonly options: PacedLoadOptions) {}

  /** Takes each event of the history. */
  see(event: HistoryEvent): void {
    if (event.type === "phase" && event.phase === "heal") {
      this.#sweep = null;
      this.#isOver = true;
    }
    if (isDamage(event, "confirmed-on")) for (const node of event.targets) this.#damaged.add(node);
    if (event.type !== "node" || event.what !== "started" || this.#isOver) return;
    this.#restarted.add(event.node as NodeName);
    this.#sweep = new Sweep(this.options.reads(), this.options.serving.servers, []);
    this.#isHeld = true;
  }

  /** Waits until all keys are read, also through each restarted node, and a write is acknowledged. */
  async untilServed(signal: AbortSignal): Promise<boolean> {
    const { serving, runtime, boundMs, onStall } = this.options;
    const requiredNodes = serving.onlyLeaderServes ? [] : serving.answering.filter((node) => this.#restarted.has(node));
    this.#restarted.clear();
    const reads = this.options.reads();
    const sweep = (this.#sweep = new Sweep(reads, serving.servers, requiredNodes));
    const hasRead = reads.length > 0 || this.options.readFunctions?.length === 0;
    const since = (this.#since = { threads: new Set<number>(), hasWritten: false, hasRead });
    let servedMs = Infinity;
    for (const giveUpMs = runtime.nowMs() + boundMs; !signal.aborted; await runtime.delay(pollEveryMs, signal)) {
      const pendingServers = sweep.pendingServers.filter((node) => !this.#damaged.has(node));
      if (sweep.hasReadAll && pendingServers.length === 0 && since.hasWritten && since.hasRead) {
        servedMs = Math.min(servedMs, runtime.nowMs());
        if (sweep.pendingServers.length > 0 && runtime.nowMs() < servedMs + damagedGraceMs) continue;
        this.#sweep = null;
        return true;
      }
      if (runtime.nowMs() < giveUpMs) continue;
      onStall(sweep.hasReadAll ? pendingServers : serving.servers);
      break;
    }
    return false;
  }

  /** A system without writes takes short cuts that a busy one never takes, such as reads from what it has confirmed. */
  hold(forMs: number): void {
    this.#idleUntilMs = this.#nowMs + forMs;
  }

  next(context: GeneratorContext): GeneratorStep {
    // The faults are over and the system has settled, so the rest of the time limit would show nothing.
    if (context.keepGoing !== true) return { type: "done" };
    this.#nowMs = context.nowMs;
    const read = this.#nextRead(context);
    if (read !== null) return read;
    this.#isHeld &&= this.#sweep?.hasReadAll === false;
    const soonMs = context.nowMs + pollEveryMs;
    if (this.#isHeld || context.nowMs < this.#idleUntilMs) return { type: "wait", untilMs: soonMs };
    const step = this.options.load.next(context);
    if (step.type === "operation") this.#since.threads.add(step.operation.thread);
    return step.type === "wait" ? { type: "wait", untilMs: Math.min(step.untilMs ?? Infinity, soonMs) } : step;
  }

  #nextRead({ nowMs, freeThreads }: GeneratorContext): GeneratorStep | null {
    const sweep = this.#sweep;
    const { servers } = this.options.serving;
    if (sweep === null) return null;
    for (const thread of freeThreads) {
      const node = servers[thread % servers.length];
      const read = node === undefined ? null : sweep.take(node, nowMs);
      if (node === undefined || read === null) continue;
      this.#reading.set(thread, (end) => sweep.completed(node, read, end.reply.outcome === "ok", end.nowMs));
      return { type: "operation", operation: { ...read, thread, intendedMs: nowMs, phase: "load" } };
    }
    return null;
  }

  update(update: GeneratorUpdate): void {
    const { operation, reply } = update;
    const endRead = this.#reading.get(operation.thread);
    if (this.#reading.delete(operation.thread)) return endRead?.(update);
    this.options.load.update(update);
    if (reply.outcome !== "ok" || !this.#since.threads.has(operation.thread)) return;
    if (keysWritten(operation, this.options.readFunctions).length === 0) this.#since.hasRead = true;
    else this.#since.hasWritten ||= !isRefusedCas({ function: operation.function, output: reply.output });
  }

  droppedArrivals(): number {
    return this.options.load.droppedArrivals?.() ?? 0;
  }
}

// One read of each key, during the load. Pure: no I/O and no clock.

/** A server that has refused a read gets the next one after this time. */
const retryAfterMs = 50;

interface Server {
  readonly unasked: ClientRequest[];
  open: number;
  /** Until it answers, it gets one read at a time. */
  answers: boolean;
  restsUntilMs: number;
}

/** Any server may answer a read. The `requiredNodes` must each answer all. */
class Sweep {
  readonly #unanswered: Set<ClientRequest>;
  readonly #servers: ReadonlyMap<NodeName, Server>;

  constructor(
    reads: readonly ClientRequest[],
    servers: readonly NodeName[],
    private readonly requiredNodes: readonly NodeName[],
  ) {
    this.#unanswered = new Set(reads);
    this.#servers = new Map(
      servers.map((node, place) => {
        // Each begins at another key, so that they share the work.
        const first = Math.floor((place * reads.length) / servers.length);
        const unasked = [...reads.slice(first), ...reads.slice(0, first)];
        return [node, { unasked, open: 0, answers: false, restsUntilMs: 0 }];
      }),
    );
  }

  /** Some server has answered each read. */
  get hasReadAll(): boolean {
    return this.#unanswered.size === 0;
  }

  /** The servers that have yet to answer. */
  get pendingServers(): readonly NodeName[] {
    return [...this.#servers].flatMap(([node, { unasked, open }]) =>
      this.requiredNodes.includes(node) && unasked.length + open > 0 ? node : [],
    );
  }

  /** The next read for this server, or null. Call `completed` for each. */
  take(node: NodeName, nowMs: number): ClientRequest | null {
    const server = this.#servers.get(node);
    if (server === undefined || (!server.answers && (server.open > 0 || nowMs < server.restsUntilMs))) return null;
    for (let read; (read = server.unasked.pop()) !== undefined;) {
      if (!this.#unanswered.has(read) && !this.requiredNodes.includes(node)) continue;
      server.open += 1;
      return read;
    }
    return null;
  }

  completed(node: NodeName, read: ClientRequest, isAnswered: boolean, nowMs: number): void {
    const server = this.#servers.get(node);
    if (server === undefined) return;
    server.open -= 1;
    server.answers = isAnswered;
    if (isAnswered) return void this.#unanswered.delete(read);
    server.unasked.unshift(read);
    server.restsUntilMs = nowMs + retryAfterMs;
  }
}
