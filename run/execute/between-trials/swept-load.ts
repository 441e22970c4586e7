// The load of a run with trials, which shows after each sequence of faults that the system serves again.
//
//   fault ─► heal ─► sweep: read every key ─► a write is acknowledged ─► served ─► next fault
//
// A sweep is one read of each key (sweep.ts). It must come before the load overwrites the keys, or a write that the
// fault has lost would go unnoticed. This class mixes these reads into the workload's own operations, and says when the
// system has served. A load of bursts overwrites few keys, so unless a node has restarted, its sweep reads only those.
//
// This wait needs the answers of the restarted nodes. What the other nodes still owe is read after the trial
// (each-serves.ts).
import { canonical, isRefusedCas, keysOf, keysWritten } from "../../../checker/index.js";
import type { ClientRequest, NodeName, Runtime, Serving } from "../../../cluster/index.js";
import type { FaultEvent, FaultStage, HistoryEvent } from "../../../history/index.js";
import { damagesDisks, type Paused } from "../../../nemesis/index.js";
import type {
  Generator,
  GeneratorContext,
  GeneratorStep,
  GeneratorUpdate,
  PlannedOperation,
} from "../../../workloads/index.js";
import { Sweep } from "./sweep.js";
import { pauseOfRetryMs, type Bursts } from "../load/bursts.js";

/** One workload of the load. Only its own threads read its keys, because a time-out ends a client and its watcher. */
export interface SweptWorkload {
  /** The requests that read all keys now. The list is empty if reading changes the state, as a dequeue does. */
  readonly reads: () => readonly ClientRequest[];
  /** The functions that change nothing, if the workload declares them. */
  readonly readFunctions: readonly string[] | undefined;
  readonly ownsThread: (thread: number) => boolean;
}

export interface SweptLoadOptions {
  readonly load: Generator;
  /** Whether the load ends as soon as the faults are over and the system has settled, and not at its time limit. */
  readonly endsWithFaults: boolean;
  readonly workloads: readonly SweptWorkload[];
  /** Whether the reads of a sweep must wait too. Default: they never do. */
  readonly isSweepHeld?: () => boolean;
  /** Whether each server gets all reads of a sweep. Default: only a restarted one does. */
  readonly readsThroughAll?: boolean;
  readonly serving: Serving;
  /** The nodes that are outside of their groups for now, and so need not answer. Default: none. */
  readonly removedNodes?: () => readonly NodeName[];
  readonly runtime: Pick<Runtime, "nowMs" | "delay">;
  /** How long the system may take to serve again after a fault. */
  readonly boundMs: number;
  /** What a fault has paused of the load. Default: nothing. */
  readonly paused?: () => Paused | null;
  /** Absent if the load never rests. */
  readonly bursts?: Pick<Bursts, "loadRests" | "request">;
  /**
   * Called if the system has not served within `boundMs`. `pendingServers` have yet to answer. If that list is empty,
   * the sweep is complete, but no write, or no read, of the workload has succeeded.
   */
  readonly onStall: (pendingServers: readonly NodeName[]) => void;
}

/**
 * How a wait for the system has ended. With `unasked`, the load has made too few requests to tell, as a very slow load
 * or one without writes does. That is no fault of the system.
 */
export type Service = "served" | "stalled" | "unasked" | "aborted";

/** The latest sweep, while the load sends the reads that some servers have yet to answer. */
export interface ResumedSweep {
  readonly pendingServers: () => readonly NodeName[];
  /** When a read of a sweep was last answered. */
  readonly answeredMs: () => number;
  /** How often it pays to look at `pendingServers`. */
  readonly pollMs: number;
  /** Ends these reads. */
  readonly end: () => void;
}

/** What the workloads have tried and achieved since the last fault. */
interface SinceFault {
  /** For each thread, the operation that it has begun and that has no answer yet, and when that was. */
  readonly open: Map<number, { readonly operation: PlannedOperation; readonly beganMs: number }>;
  /** When an operation last failed that would have brought the wait nearer to its end. */
  failedMs: number;
  hasWritten: boolean;
  /** The workloads that still need a successful read. */
  readonly unread: Set<SweptWorkload>;
}

const pollEveryMs = { usual: 10, resting: 80 };
/** A server that has refused a read of a sweep gets the next one after this many polls. */
const pollsPerRetry = 5;
/** A node with damaged files need not answer. It gets this long for its reads once the intact nodes have served. */
const damagedGraceMs = 2_000;

export class SweptLoad implements Generator {
  #sweep: Sweep | null = null;
  /** The sweep of the latest wait for the system, and whether its remaining reads are being sent. */
  #latest: { readonly sweep: Sweep; isResumed: boolean } | null = null;
  /**
   * Set after a restart, until the sweep is done. The workload waits meanwhile, since a new put would hide a lost one.
   */
  #isHeld = false;
  /** Set once the final heal has begun. Later restarts cause no sweep. */
  #areFaultsOver = false;
  /** The nodes that have started since the last wait for service. Each of them must answer all reads of a sweep. */
  readonly #restarted = new Set<NodeName>();
  /** The latest stage of each fault that is not over, without backgrounds and the steps of exact sequences. */
  readonly #openFaults = new Map<number, FaultStage>();
  /** The nodes whose files a fault has damaged or wiped. */
  readonly #damaged = new Set<string>();
  /** For each thread that is making a read of a sweep, the function that takes its outcome. */
  readonly #reading = new Map<number, (update: GeneratorUpdate) => void>();
  /** The workload to which each read of a sweep belongs. */
  readonly #ownerOfRead = new WeakMap<ClientRequest, SweptWorkload>();
  /** The canonical texts of the keys that the load has tried to write since the last wait for the system began. */
  readonly #touchedKeys = new Set<string>();
  /** Set during a wait for the system. */
  #sinceFault: SinceFault | null = null;
  /** When a read of a sweep was last answered. */
  #sweptMs = -Infinity;
  /** Set once the workload has no further operations. No read of a sweep can be sent then. */
  #isDone = false;
  /** The workloads without a sweep that have yet to add their read to the latest burst. */
  #owingRead: SweptWorkload[] = [];
  #askedReads = 0;

  constructor(private readonly options: SweptLoadOptions) {}

  get #pollMs(): number {
    return this.options.bursts?.loadRests === true ? pollEveryMs.resting : pollEveryMs.usual;
  }

  /** Takes each event of the history. */
  see(event: HistoryEvent): void {
    if (event.type === "phase" && event.phase === "heal") {
      this.#sweep = null;
      this.#areFaultsOver = true;
    }
    if (event.type === "fault") this.#seeFault(event);

    if (event.type !== "node" || event.what !== "started" || this.#areFaultsOver) return;
    this.#restarted.add(event.node as NodeName);
    if (this.#isAnotherFaultOn()) return;

    // A wait for the system keeps its own sweep, which would otherwise never be completed.
    const keys = this.options.bursts?.loadRests === true ? "touched" : "all";
    if (this.#sinceFault === null)
      this.#sweep = new Sweep(this.#readsOf(keys), this.options.serving.servers, [], pollsPerRetry * this.#pollMs);
    this.#isHeld = true;
  }

  #seeFault({ fault, stage, kind, spec, targets }: FaultEvent): void {
    if (stage === "confirmed-on" && damagesDisks(kind)) for (const node of targets) this.#damaged.add(node);
    if (spec.background === true || spec.start_ms !== undefined) return;

    if (stage === "requested" || stage === "confirmed-on" || stage === "heal-requested")
      this.#openFaults.set(fault, stage);
    else this.#openFaults.delete(fault);
  }

  /**
   * Whether a further fault outlasts the one that has restarted a node. That fault may keep some key unreadable for long,
   * and it would meet no write if the workload waited for a sweep.
   */
  #isAnotherFaultOn(): boolean {
    const stages = [...this.#openFaults.values()];
    return stages.length > 1 && stages.some((stage) => stage !== "heal-requested");
  }

  /** Each workload keeps at least one read, which shows that the system serves it. */
  #readsOf(keys: "all" | "touched"): readonly ClientRequest[] {
    const isTouched = (read: ClientRequest): boolean =>
      keysOf(read).some((key) => this.#touchedKeys.has(canonical(key)));

    return this.options.workloads.flatMap((workload) => {
      const reads = workload.reads().filter((read, index) => keys === "all" || index === 0 || isTouched(read));
      for (const read of reads) this.#ownerOfRead.set(read, workload);
      return reads;
    });
  }

  /** Waits until all keys are read, also through each restarted node, and a write is acknowledged. */
  untilServed(signal: AbortSignal): Promise<Service> {
    return this.#wait(signal).finally(() => {
      this.#sinceFault = null;
    });
  }

  resumeSweep(): ResumedSweep {
    const latest = this.#latest;
    if (latest !== null) latest.isResumed = true;

    return {
      pendingServers: () => (this.#isDone ? [] : (latest?.sweep.pendingServers ?? [])),
      answeredMs: () => this.#sweptMs,
      pollMs: this.#pollMs,
      end() {
        if (latest !== null) latest.isResumed = false;
      },
    };
  }

  async #wait(signal: AbortSignal): Promise<Service> {
    const { serving, runtime, boundMs, bursts, onStall } = this.options;
    const removed = this.options.removedNodes?.() ?? [];
    const members = serving.answering.filter((node) => !removed.includes(node));
    const restarted = members.filter((node) => this.#restarted.has(node));
    const readers = this.options.readsThroughAll === true ? members : restarted;
    const reads = this.#readsOf(bursts?.loadRests === true && this.#restarted.size === 0 ? "touched" : "all");
    this.#restarted.clear();
    this.#touchedKeys.clear();

    const sweep = new Sweep(
      reads,
      serving.servers,
      serving.onlyLeaderServes ? [] : readers,
      pollsPerRetry * this.#pollMs,
    );
    this.#sweep = sweep;
    this.#latest = { sweep, isResumed: false };
    // Without a sweep, a read of the load must succeed, unless the workload has no reads at all.
    const unread = this.options.workloads.filter(
      ({ reads, readFunctions }) => reads().length === 0 && readFunctions?.length !== 0,
    );
    const since: SinceFault = { open: new Map(), failedMs: -Infinity, hasWritten: false, unread: new Set(unread) };
    this.#sinceFault = since;

    const beganMs = runtime.nowMs();
    // A sweep of many keys may take long. The system has not stalled as long as it answers those reads.
    const giveUpMs = (): number => Math.max(beganMs, this.#sweptMs) + boundMs;
    // When the system was first seen to serve.
    let servedMs = Infinity;
    let burstDueMs = beganMs;
    while (!signal.aborted) {
      if (this.#isDone) return "unasked";
      if (runtime.nowMs() >= burstDueMs) {
        // A workload that declares reads and has no sweep, as `watch` does, makes them by itself around each burst.
        const withoutReads = [...since.unread].filter(({ readFunctions }) => readFunctions === undefined);
        this.#owingRead = bursts?.loadRests === true ? withoutReads : [];
        bursts?.request("workload");
        burstDueMs = runtime.nowMs() + pauseOfRetryMs(runtime.nowMs() - beganMs, boundMs);
      }

      const pendingRestarted = sweep.pendingServers.filter((node) => restarted.includes(node));
      const pendingServers = pendingRestarted.filter((node) => !this.#damaged.has(node));
      const hasWorkloadServed = this.#isPausedByFault() || (since.hasWritten && since.unread.size === 0);
      const hasServed = sweep.hasReadAll && pendingServers.length === 0 && hasWorkloadServed;
      if (hasServed) {
        servedMs = Math.min(servedMs, runtime.nowMs());
        const waitsForDamaged = pendingRestarted.length > 0 && runtime.nowMs() < servedMs + damagedGraceMs;
        if (!waitsForDamaged) {
          this.#sweep = null;
          return "served";
        }
      } else if (runtime.nowMs() >= giveUpMs()) {
        const isSwept = sweep.hasReadAll && pendingServers.length === 0;
        if (isSwept && !this.#hasAskedInVain(since)) return "unasked";

        onStall(sweep.hasReadAll ? pendingServers : serving.servers);
        return "stalled";
      }
      await runtime.delay(this.#pollMs, signal);
    }

    // The wait may be taken up again, and these nodes then still owe their answers.
    for (const node of restarted) this.#restarted.add(node);
    return "aborted";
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
    // `keepGoing` turns false once the faults are over and the system has settled.
    if (context.keepGoing !== true)
      return this.options.endsWithFaults ? { type: "done" } : this.options.load.next(context);

    const read = this.#nextRead(context);
    if (read !== null) return read;

    this.#isHeld &&= this.#sweep?.hasReadAll === false;
    const soonMs = context.nowMs + this.#pollMs;
    if (this.#isHeld) return { type: "wait", untilMs: soonMs };

    const step = this.#askForRead(context) ?? this.options.load.next(context);
    if (step.type === "operation") this.#noteCall(step.operation);
    this.#isDone = step.type === "done";

    // A burst wakes a resting load when a sweep begins, so that load need not look for one all the time.
    const isAwaited = this.#sinceFault !== null || this.#latest?.isResumed === true;
    const maySleep = this.options.bursts?.loadRests === true && !isAwaited;
    if (step.type !== "wait" || maySleep) return step;
    return { type: "wait", untilMs: Math.min(step.untilMs ?? Infinity, soonMs) };
  }

  /** A burst has so few operations that a workload beside others might not draw a read, such as a dequeue, for seconds. */
  #askForRead(context: GeneratorContext): GeneratorStep | null {
    const workload = this.#owingRead.pop();
    if (workload === undefined) return null;

    // The threads take turns, because some nodes may not serve.
    this.#askedReads += 1;
    const threads = context.freeThreads.filter(workload.ownsThread).slice(-this.options.serving.servers.length);
    const thread = threads[this.#askedReads % threads.length];
    if (thread === undefined) return null;

    const step = this.options.load.next({ ...context, freeThreads: [thread], extra: "read" });
    return step.type === "operation" ? step : null;
  }

  #noteCall(operation: PlannedOperation): void {
    this.#sinceFault?.open.set(operation.thread, { operation, beganMs: this.options.runtime.nowMs() });
    for (const key of keysWritten(operation, this.#workloadOf(operation)?.readFunctions))
      this.#touchedKeys.add(canonical(key));
  }

  /**
   * Whether the system has let the workload down in the second half of its time. An earlier failure may belong to the
   * recovery, and a refused compare-and-set is a correct answer.
   */
  #hasAskedInVain(since: SinceFault): boolean {
    const { runtime, boundMs } = this.options;
    const halfTimeMs = runtime.nowMs() - boundMs / 2;
    const hangs = [...since.open.values()].some(
      ({ operation, beganMs }) => beganMs <= halfTimeMs && this.#isAwaited(operation, since),
    );
    return hangs || since.failedMs >= halfTimeMs;
  }

  /** Whether the wait still lacks a successful operation of this sort. */
  #isAwaited(operation: PlannedOperation, { hasWritten, unread }: SinceFault): boolean {
    const workload = this.#workloadOf(operation);
    if (keysWritten(operation, workload?.readFunctions).length > 0) return !hasWritten;
    return workload !== undefined && unread.has(workload);
  }

  #workloadOf({ thread }: Pick<PlannedOperation, "thread">): SweptWorkload | undefined {
    return this.options.workloads.find(({ ownsThread }) => ownsThread(thread));
  }

  /** The next read of the sweep for which a thread is free, or null. */
  #nextRead({ nowMs, freeThreads }: GeneratorContext): GeneratorStep | null {
    const sweep = this.#latest?.isResumed === true ? this.#latest.sweep : this.#sweep;
    const {
      serving: { servers },
      bursts,
    } = this.options;
    if (sweep === null || this.options.isSweepHeld?.() === true) return null;

    for (const thread of freeThreads) {
      // A resting load has most of its threads unconnected, and a new connection costs far more than a read. So only
      // the first free thread of a workload at a node reads.
      const previous = thread - servers.length;
      const isSpare = this.#reading.has(previous) || freeThreads.includes(previous);
      if (bursts?.loadRests === true && isSpare && this.#workloadOf({ thread })?.ownsThread(previous) === true)
        continue;

      const node = servers[thread % servers.length];
      const fits = (request: ClientRequest): boolean => this.#ownerOfRead.get(request)?.ownsThread(thread) === true;
      const read = node === undefined ? null : sweep.take(node, nowMs, fits);
      if (node === undefined || read === null) continue;
      this.#reading.set(thread, (end) => {
        const isAnswered = end.reply.outcome === "ok";
        if (isAnswered) this.#sweptMs = this.options.runtime.nowMs();
        sweep.completed(node, read, isAnswered, end.nowMs);
      });
      return { type: "operation", operation: { ...read, thread, intendedMs: nowMs, phase: "load" } };
    }
    return null;
  }

  update(update: GeneratorUpdate): void {
    const { operation, reply } = update;
    const endRead = this.#reading.get(operation.thread);
    if (this.#reading.delete(operation.thread)) return endRead?.(update);

    this.options.load.update(update);
    if (this.#sinceFault?.open.delete(operation.thread) !== true) return;
    if (reply.outcome !== "ok") {
      if (this.#isAwaited(operation, this.#sinceFault)) this.#sinceFault.failedMs = this.options.runtime.nowMs();
      return;
    }

    const workload = this.#workloadOf(operation);
    if (workload === undefined) return;
    if (keysWritten(operation, workload.readFunctions).length === 0) this.#sinceFault.unread.delete(workload);
    else this.#sinceFault.hasWritten ||= !isRefusedCas({ function: operation.function, output: reply.output });
  }

  droppedArrivals(): number {
    return this.options.load.droppedArrivals?.() ?? 0;
  }
}
