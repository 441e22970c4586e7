// The load of the workload `watch`. The first threads of each node watch, and the others write. No thread does both,
// because an indeterminate write ends its client, and with it the client's watcher.
//
// A watching thread opens a watcher, fetches its events for a while, and then opens the next. Some new watchers resume
// where one on another node has ended, as a real client does after it loses its connection.
import type { ClientRequest } from "../../../cluster/index.js";
import { createRandom, type Random } from "../../../common/index.js";
import {
  arrivalsOf,
  nextStep,
  pickerOf,
  type Arrival,
  type ArrivalSource,
  type Generator,
  type GeneratorContext,
  type GeneratorStep,
  type GeneratorUpdate,
  type LoadContext,
  type PlannedOperation,
} from "../../../workloads/index.js";
import type { Directory } from "./directory.js";
import { askEveryMs, eventsOf, type OpenWatcher, type Watchers } from "./watchers.js";

/** Half of a node's threads watch, but no more than this many. */
const maxWatchersOfNode = 3;
/** If a node has several watchers, its first one lives this many times as long as the others. */
const longLifeFactor = 30;
/** The load remembers this many ended watchers, which a new one may resume. */
const maxEnded = 8;
/**
 * While clients read slowly, a further write is sent this often. A server may queue hundreds of events for a watcher
 * before it treats that watcher as slow, and a load that shares its rate with other workloads would not get that far.
 */
const furtherWriteEveryMs = 8;
/** After this many further writes, the queues are full, and a write in `refillEveryMs` keeps them so. */
const writesToFillQueues = 500;
const refillEveryMs = 60;
/**
 * Each watching thread sends a request at least this often, however low the rate is. A watcher ends with its
 * connection, and its thread learns of that only from its next request. If that came seconds later, a node would have
 * no watcher during the very fault that was meant for it.
 */
const maxWatcherSilenceMs = 250;
/** While the load rests, an open watcher gets few events, and is asked with the first burst after this time. */
const maxSilenceAtRestMs = 2_000;
/** A server may send the past events of a new watcher in rounds. It has mostly done so after this time. */
const firstEventsMs = 120;
/**
 * The chance that the third watcher of a node starts far in the future. Its node then has time to fall behind and to
 * catch up again, before the watcher's first event is due. The chance is high, because a slow load opens few watchers.
 */
const farStartChance = 0.8;
/**
 * The chance that a watcher starts at the oldest revision, if the last one of its thread has lost its connection or met
 * a compaction. A restart or a compaction may have dropped too much there, and the next compaction would hide that.
 */
const rereadChance = 0.8;

export class WatchLoad implements Generator {
  readonly #random: Random;
  readonly #arrivals: ArrivalSource;
  /** For each thread that watches: when it may send its next request. Writing threads have no entry. */
  readonly #dueMs: number[];
  /** The watchers that ended most recently, each with the index of its node. */
  readonly #ended: { readonly watcher: OpenWatcher; readonly node: number }[] = [];
  /** The threads whose last watcher has lost its connection, or has met a compaction. */
  readonly #disturbedThreads = new Set<number>();
  /**
   * The threads that have just opened a watcher, or whose watcher has just ended. They do not wait for the next burst,
   * because it takes several requests to read what a restart or a compaction has left, and the next fault comes soon.
   */
  readonly #hurriedThreads = new Set<number>();
  /** How many writes wait for their answer. */
  #openWrites = 0;
  /** The thread of the last acknowledged write. Other threads may belong to a node that is down, or is no member. */
  #provenWriter: number | null = null;
  /**
   * Null unless a fault asks for a pause of all writes (`writesRest`). Then this has the writes that are still to be
   * sent before the pause, one at a time: a put and a delete. During the pause, the newest revision is thus that of a
   * delete, and no stored entry carries it. That tests whether the system remembers its revision in another way.
   */
  #lastWrites: ClientRequest[] | null = null;
  /** While clients read slowly, no watcher ends of old age. A slow one needs seconds to fall behind. */
  #watchersStayOpen = false;
  #furtherWriteDueMs = 0;
  /** How many further writes were sent since the clients became slow. */
  #furtherWriteCount = 0;

  constructor(
    private readonly loadContext: LoadContext,
    private readonly directories: readonly Directory[],
    private readonly watchers: Watchers,
  ) {
    const { options, seed } = loadContext;
    const random = createRandom(seed, "watch");
    const nodeCount = options.nodes.length;
    this.#random = random.fork("choices");
    this.#arrivals = arrivalsOf(random.fork("arrivals"), options, 1);

    const threadsPerNode = Math.floor(options.concurrency / nodeCount);
    const watchersPerNode = Math.min(maxWatchersOfNode, Math.ceil(threadsPerNode / 2));
    this.#dueMs = Array.from({ length: nodeCount * watchersPerNode }, () => 0);
  }

  next(context: GeneratorContext): GeneratorStep {
    const { nowMs, writesRest = false, slowClients = null } = context;
    this.#watchersStayOpen = slowClients !== null;
    if (slowClients !== "slow") this.#furtherWriteCount = 0;
    if (writesRest) this.#lastWrites ??= [...this.#drawDirectory().putAndDelete()];
    else this.#lastWrites = null;

    const mayWrite = this.#lastWrites === null || (this.#lastWrites.length > 0 && this.#openWrites === 0);
    const writersDueMs = mayWrite ? 0 : Infinity;
    const freeThreads = context.freeThreads.filter((thread) => (this.#dueMs[thread] ?? writersDueMs) <= nowMs);

    const further = this.#furtherOperation({ ...context, freeThreads });
    if (further !== null) return { type: "operation", operation: further };

    const step = nextStep(
      this.#arrivals,
      this.loadContext.options.timeLimitMs,
      { ...context, freeThreads },
      (arrival) => this.#choose(arrival, context),
    );
    if (step.type === "wait" && context.rests === true && context.keepGoing === true) {
      const hurried = context.freeThreads.filter((thread) => this.#hurriedThreads.has(thread));
      const dueTimesMs = hurried.map((thread) => this.#latestRequestMs(thread, context));
      return { type: "wait", untilMs: hurried.length === 0 ? null : Math.min(...dueTimesMs) };
    }
    if (step.type !== "wait" || freeThreads.length === context.freeThreads.length) return step;

    // Some free threads were left out above because they are not due yet, and an arrival may be waiting for one of
    // them. No completion announces that such a thread is due, so the run loop must ask again soon.
    const untilMs = step.untilMs !== null && step.untilMs > nowMs ? step.untilMs : Infinity;
    return { type: "wait", untilMs: Math.min(untilMs, nowMs + askEveryMs) };
  }

  /** An operation beyond the workload's rate, which a fault needs, or null if none is due. */
  #furtherOperation(context: GeneratorContext): PlannedOperation | null {
    const { nowMs, freeThreads, keepGoing, slowClients = null } = context;
    if (keepGoing !== true) return null;
    const timing = { intendedMs: nowMs, phase: "load" } as const;

    // The fault that asks for a pause goes on once the writes have stopped, so the last ones cannot wait for their turn.
    const writer = freeThreads.findLast((thread) => !this.#isWatchingThread(thread));
    if (writer !== undefined && this.#lastWrites !== null) {
      const thread = freeThreads.find((free) => free === this.#provenWriter) ?? writer;
      return { ...this.#nextWrite(context), thread, ...timing };
    }

    const watcher = freeThreads.find((thread) => nowMs >= this.#latestRequestMs(thread, context));
    if (watcher !== undefined) return { ...this.#nextWatchRequest(watcher, nowMs), thread: watcher, ...timing };

    if (writer === undefined || slowClients !== "slow" || nowMs < this.#furtherWriteDueMs) return null;
    this.#furtherWriteCount += 1;
    this.#furtherWriteDueMs =
      nowMs + (this.#furtherWriteCount < writesToFillQueues ? furtherWriteEveryMs : refillEveryMs);
    return { ...this.#nextWrite(context), thread: writer, ...timing };
  }

  /** When a watching thread sends its next request at the latest. It is Infinity for a thread that writes. */
  #latestRequestMs(thread: number, { rests = false }: GeneratorContext): number {
    const dueMs = this.#dueMs[thread] ?? Infinity;
    if (!rests) return dueMs + maxWatcherSilenceMs;
    if (this.#hurriedThreads.has(thread)) return dueMs + (this.watchers.byThread.has(thread) ? firstEventsMs : 0);
    return dueMs + (this.watchers.byThread.has(thread) ? maxSilenceAtRestMs : 2 * maxWatcherSilenceMs);
  }

  readonly #isWatchingThread = (thread: number): boolean => thread < this.#dueMs.length;

  #drawDirectory(): Directory {
    return pickerOf(this.loadContext.options)(this.#random, this.directories);
  }

  #choose({ threads, intendedMs }: Arrival, context: GeneratorContext): PlannedOperation {
    // The watchers ask by themselves around a burst, so all of its operations can be writes.
    const wantsToWatch =
      context.extra === undefined && this.#random.chance(this.loadContext.numberOption("watch_share"));
    const fitting = threads.filter((thread) => this.#isWatchingThread(thread) === wantsToWatch);
    const thread = this.#random.pick(fitting.length > 0 ? fitting : threads);
    const request = this.#isWatchingThread(thread)
      ? this.#nextWatchRequest(thread, context.nowMs)
      : this.#nextWrite(context);
    return { ...request, thread, intendedMs, phase: "load" };
  }

  #nextWrite(context: GeneratorContext): ClientRequest & Pick<PlannedOperation, "precedesPause"> {
    this.#openWrites += 1;
    const lastWrite = this.#lastWrites?.shift();
    if (lastWrite !== undefined) return { ...lastWrite, precedesPause: true };
    return this.#drawDirectory().drawChange(this.#random, context);
  }

  /** Fetches the events of the thread's watcher, or opens a watcher if the thread has none. */
  #nextWatchRequest(thread: number, nowMs: number): ClientRequest {
    const open = this.watchers.byThread.get(thread);
    if (open !== undefined) return eventsOf(open);

    const random = this.#random;
    const { numberOption, options } = this.loadContext;
    const nodeCount = options.nodes.length;
    const isLongLived = thread < nodeCount && this.#dueMs.length > nodeCount;
    const lifetimeInAnswers = random.integer(1, numberOption("watcher_answers")) * (isLongLived ? longLifeFactor : 1);

    const wasDisturbed = this.#disturbedThreads.delete(thread);
    const isThirdOfNode = thread >= 2 * nodeCount;
    if (isThirdOfNode && !this.#watchersStayOpen && numberOption("future_share") > 0 && random.chance(farStartChance)) {
      const watched = this.#drawDirectory();
      return this.watchers.open(thread, watched, watched.drawFarStart(random), lifetimeInAnswers);
    }

    if (wasDisturbed && !this.#watchersStayOpen && random.chance(rereadChance)) {
      const watched = this.#drawDirectory();
      return this.watchers.open(thread, watched, watched.oldestWithin("far"), lifetimeInAnswers);
    }

    const resumableIndex = this.#ended.findLastIndex(({ node }) => node !== thread % nodeCount || nodeCount === 1);
    const resumes = resumableIndex >= 0 && random.chance(numberOption("resume_share"));
    const [resumed] = resumes ? this.#ended.splice(resumableIndex, 1) : [];
    const directory = resumed?.watcher.directory ?? this.#drawDirectory();

    const from = resumed?.watcher.nextRevision ?? directory.drawStart(random, numberOption("future_share"), nowMs);
    return this.watchers.open(thread, directory, from, lifetimeInAnswers);
  }

  update(update: GeneratorUpdate): void {
    const { operation, reply, nowMs } = update;
    const { thread } = operation;
    this.#arrivals.completed(thread, nowMs);
    if (!this.#isWatchingThread(thread)) {
      this.#openWrites -= 1;
      if (reply.outcome === "ok") this.#provenWriter = thread;
      this.directories.find(({ key }) => key === operation.key)?.noteWrite(operation, reply);
      return;
    }

    this.#dueMs[thread] = nowMs + askEveryMs;
    const watcher = this.watchers.answered(update, this.#watchersStayOpen);
    const hasEnded = !this.watchers.byThread.has(thread);
    const isHurried = operation.function === "watch" ? !hasEnded : hasEnded;
    if (isHurried) this.#hurriedThreads.add(thread);
    else this.#hurriedThreads.delete(thread);

    if (hasEnded && (watcher === null || reply.outcome !== "ok")) this.#disturbedThreads.add(thread);
    if (watcher === null || operation.function === "watch") return;

    this.#ended.push({ watcher, node: thread % this.loadContext.options.nodes.length });
    if (this.#ended.length > maxEnded) this.#ended.shift();
  }

  droppedArrivals(): number {
    return this.#arrivals.dropped;
  }
}
