// The load of a run with paced faults, in which each fault begins as soon as the system serves again.
//
//   fault ─► heal ─► sweep: read every key ─► a write is acknowledged ─► served ─► next fault
//
// A sweep is one read of each key (sweep.ts). It must come before the load overwrites the keys, or a write that the
// fault has lost would go unnoticed. This class mixes these reads into the workload's own operations, and says when the
// system has served.
import { isRefusedCas, keysWritten } from "../../../checker/index.js";
import type { ClientRequest, NodeName, Runtime, Serving } from "../../../cluster/index.js";
import type { HistoryEvent } from "../../../history/index.js";
import { damageKinds, type Paused } from "../../../nemesis/index.js";
import type { Generator, GeneratorContext, GeneratorStep, GeneratorUpdate } from "../../../workloads/index.js";
import { Sweep } from "./sweep.js";

/** One workload of the load. Only its own threads read its keys, because a time-out ends a client and its watcher. */
export interface SweptWorkload {
  /** The requests that read all keys now. The list is empty if reading changes the state, as a dequeue does. */
  readonly reads: () => readonly ClientRequest[];
  /** The functions that change nothing, if the workload declares them. */
  readonly readFunctions: readonly string[] | undefined;
  readonly ownsThread: (thread: number) => boolean;
}

export interface PacedLoadOptions {
  readonly load: Generator;
  readonly workloads: readonly SweptWorkload[];
  /** Whether the reads of a sweep must wait too. Default: they never do. */
  readonly isSweepHeld?: () => boolean;
  readonly serving: Serving;
  /** The nodes that are outside of their groups for now, and so need not answer. Default: none. */
  readonly removedNodes?: () => readonly NodeName[];
  readonly runtime: Pick<Runtime, "nowMs" | "delay">;
  /** How long the system may take to serve again after a fault. */
  readonly boundMs: number;
  /** What a fault has paused of the load. Default: nothing. */
  readonly paused?: () => Paused | null;
  /**
   * Called if the system has not served within `boundMs`. `pendingServers` have yet to answer. If that list is empty,
   * the sweep is complete, but no write, or no read, of the workload has succeeded.
   */
  readonly onStall: (pendingServers: readonly NodeName[]) => void;
}

const pollEveryMs = 10;
/** A node with damaged files need not answer. It gets this long for its reads once the intact nodes have served. */
const damagedGraceMs = 2_000;

export class PacedLoad implements Generator {
  #sweep: Sweep | null = null;
  /**
   * Set after a restart, until the sweep is done. The workload waits meanwhile, since a new put would hide a lost one.
   */
  #isHeld = false;
  /** Set once the final heal has begun. Later restarts cause no sweep. */
  #areFaultsOver = false;
  /** The nodes that have started since the last wait for service. Each of them must answer all reads of a sweep. */
  readonly #restarted = new Set<NodeName>();
  /** The nodes whose files a fault has damaged or wiped. */
  readonly #damaged = new Set<string>();
  /** For each thread that is making a read of a sweep, the function that takes its outcome. */
  readonly #reading = new Map<number, (update: GeneratorUpdate) => void>();
  /** The workload to which each read of a sweep belongs. */
  readonly #ownerOfRead = new WeakMap<ClientRequest, SweptWorkload>();
  /**
   * The threads that began an operation of the load since the last fault, whether a write succeeded, and the workloads
   * that still need a successful read.
   */
  #sinceFault = { threads: new Set<number>(), hasWritten: false, unread: new Set<SweptWorkload>() };

  constructor(private readonly options: PacedLoadOptions) {}

  /** Takes each event of the history. */
  see(event: HistoryEvent): void {
    if (event.type === "phase" && event.phase === "heal") {
      this.#sweep = null;
      this.#areFaultsOver = true;
    }
    const isDamage = event.type === "fault" && event.stage === "confirmed-on" && damageKinds.has(event.kind);
    if (isDamage) for (const node of event.targets) this.#damaged.add(node);

    if (event.type !== "node" || event.what !== "started" || this.#areFaultsOver) return;
    this.#restarted.add(event.node as NodeName);
    this.#sweep = new Sweep(this.#readsOfAll(), this.options.serving.servers, []);
    this.#isHeld = true;
  }

  #readsOfAll(): readonly ClientRequest[] {
    return this.options.workloads.flatMap((workload) => {
      const reads = workload.reads();
      for (const read of reads) this.#ownerOfRead.set(read, workload);
      return reads;
    });
  }

  /**
   * Waits until all keys are read, also through each restarted node, and a write is acknowledged. Resolves to false if
   * that takes longer than the bound, or if the signal aborts.
   */
  async untilServed(signal: AbortSignal): Promise<boolean> {
    const { serving, runtime, boundMs, onStall } = this.options;
    const removed = this.options.removedNodes?.() ?? [];
    const restarted = serving.answering.filter((node) => this.#restarted.has(node) && !removed.includes(node));
    const requiredNodes = serving.onlyLeaderServes ? [] : restarted;
    this.#restarted.clear();

    const sweep = new Sweep(this.#readsOfAll(), serving.servers, requiredNodes);
    this.#sweep = sweep;
    // Without a sweep, a read of the load must succeed, unless the workload has no reads at all.
    const unread = this.options.workloads.filter(
      ({ reads, readFunctions }) => reads().length === 0 && readFunctions?.length !== 0,
    );
    const since = { threads: new Set<number>(), hasWritten: false, unread: new Set(unread) };
    this.#sinceFault = since;

    const giveUpMs = runtime.nowMs() + boundMs;
    // When the system was first seen to serve.
    let servedMs = Infinity;
    while (!signal.aborted) {
      const pendingServers = sweep.pendingServers.filter((node) => !this.#damaged.has(node));
      const hasWorkloadServed = this.#isPausedByFault() || (since.hasWritten && since.unread.size === 0);
      const hasServed = sweep.hasReadAll && pendingServers.length === 0 && hasWorkloadServed;
      if (hasServed) {
        servedMs = Math.min(servedMs, runtime.nowMs());
        const waitsForDamaged = sweep.pendingServers.length > 0 && runtime.nowMs() < servedMs + damagedGraceMs;
        if (!waitsForDamaged) {
          this.#sweep = null;
          return true;
        }
      } else if (runtime.nowMs() >= giveUpMs) {
        onStall(sweep.hasReadAll ? pendingServers : serving.servers);
        return false;
      }
      await runtime.delay(pollEveryMs, signal);
    }

    // The wait may be taken up again, and these nodes then still owe their answers.
    for (const node of restarted) this.#restarted.add(node);
    return false;
  }

  /**
   * Whether a fault keeps the workload from showing that the system serves. The sweep alone must show that then. The
   * brief rest before a fault (`idle_ms`) does not count, because the workload goes on in a moment.
   */
  #isPausedByFault(): boolean {
    const paused = this.options.paused?.();
    return paused === "writes" || paused === "all";
  }

  next(context: GeneratorContext): GeneratorStep {
    // `keepGoing` turns false once the faults are over and the system has settled. The load ends then, even before its
    // time limit, because the remaining time would show nothing.
    if (context.keepGoing !== true) return { type: "done" };

    const read = this.#nextRead(context);
    if (read !== null) return read;

    this.#isHeld &&= this.#sweep?.hasReadAll === false;
    const soonMs = context.nowMs + pollEveryMs;
    if (this.#isHeld) return { type: "wait", untilMs: soonMs };

    const step = this.options.load.next(context);
    if (step.type === "operation") this.#sinceFault.threads.add(step.operation.thread);
    return step.type === "wait" ? { type: "wait", untilMs: Math.min(step.untilMs ?? Infinity, soonMs) } : step;
  }

  /** The next read of the sweep for which a thread is free, or null. */
  #nextRead({ nowMs, freeThreads }: GeneratorContext): GeneratorStep | null {
    const sweep = this.#sweep;
    const { servers } = this.options.serving;
    if (sweep === null || this.options.isSweepHeld?.() === true) return null;

    for (const thread of freeThreads) {
      const node = servers[thread % servers.length];
      const fits = (request: ClientRequest): boolean => this.#ownerOfRead.get(request)?.ownsThread(thread) === true;
      const read = node === undefined ? null : sweep.take(node, nowMs, fits);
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
    if (reply.outcome !== "ok" || !this.#sinceFault.threads.has(operation.thread)) return;

    const workload = this.options.workloads.find(({ ownsThread }) => ownsThread(operation.thread));
    if (workload === undefined) return;
    if (keysWritten(operation, workload.readFunctions).length === 0) this.#sinceFault.unread.delete(workload);
    else this.#sinceFault.hasWritten ||= !isRefusedCas({ function: operation.function, output: reply.output });
  }

  droppedArrivals(): number {
    return this.options.load.droppedArrivals?.() ?? 0;
  }
}
