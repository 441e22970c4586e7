// The load of `watch`. The first threads of each node watch, and the others write.
// No thread does both, because an indeterminate write ends its client, and so its watcher.
import type { ClientRequest } from "../../cluster/index.js";
import { createRandom, type Random } from "../../common/index.js";
import type { Arrival, ArrivalSource } from "../arrivals.js";
import { nextStep, type Beginning } from "../generated-workload.js";
import type { Generator, GeneratorContext, GeneratorStep, GeneratorUpdate, PlannedOperation } from "../generator.js";
import { arrivalsOf, pickerOf } from "../load-shape.js";
import type { Directory } from "./directory.js";
import { askEveryMs, eventsOf, type OpenWatcher, type Watchers } from "./watchers.js";

const maxWatchersOfNode = 3;
/** One watcher of each node lives this many times as long as the others. */
const steadyFactor = 30;
const maxEnded = 8;

export class WatchLoad implements Generator {
  readonly #random: Random;
  readonly #arrivals: ArrivalSource;
  /** For each thread that watches: when it may ask again. */
  readonly #dueMs: number[];
  readonly #ended: { readonly watcher: OpenWatcher; readonly node: number }[] = [];
  #openWrites = 0;
  /** The writes to send before a pause of all writes. They end with a delete, because no entry keeps its revision. */
  #lastWrites: ClientRequest[] | null = null;

  constructor(
    private readonly beginning: Beginning,
    private readonly directories: readonly Directory[],
    private readonly watchers: Watchers,
  ) {
    const { options, seed } = beginning;
    const random = createRandom(seed, "watch");
    const nodes = options.nodes.length;
    this.#random = random.fork("choices");
    this.#arrivals = arrivalsOf(random.fork("arrivals"), options, 1);
    const ofNode = Math.min(maxWatchersOfNode, Math.ceil(Math.floor(options.concurrency / nodes) / 2));
    this.#dueMs = Array.from({ length: nodes * ofNode }, () => 0);
  }

  next(context: GeneratorContext): GeneratorStep {
    const { nowMs, writesRest = false } = context;
    this.#lastWrites = writesRest ? (this.#lastWrites ?? [...this.#anyDirectory().putAndDelete()]) : null;
    const mayWrite = this.#lastWrites === null || (this.#lastWrites.length > 0 && this.#openWrites === 0);
    const freeThreads = context.freeThreads.filter(
      (thread) => (this.#dueMs[thread] ?? (mayWrite ? 0 : Infinity)) <= nowMs,
    );
    const step = nextStep(this.#arrivals, this.beginning.options.timeLimitMs, { ...context, freeThreads }, (arrival) =>
      this.#choose(arrival, nowMs),
    );
    if (step.type !== "wait" || freeThreads.length === context.freeThreads.length) return step;
    // The next arrival may be that of a thread which has to wait.
    const untilMs = step.untilMs !== null && step.untilMs > nowMs ? step.untilMs : Infinity;
    return { type: "wait", untilMs: Math.min(untilMs, nowMs + askEveryMs) };
  }

  readonly #watches = (thread: number): boolean => thread < this.#dueMs.length;

  #anyDirectory(): Directory {
    return pickerOf(this.beginning.options)(this.#random, this.directories);
  }

  #choose({ threads, intendedMs }: Arrival, nowMs: number): PlannedOperation {
    const wantsToWatch = this.#random.chance(this.beginning.own("watch_share"));
    const fitting = threads.filter((thread) => this.#watches(thread) === wantsToWatch);
    const thread = this.#random.pick(fitting.length > 0 ? fitting : threads);
    const request = this.#watches(thread) ? this.#watch(thread, nowMs) : this.#write();
    return { ...request, thread, intendedMs, phase: "load" };
  }

  #write(): ClientRequest {
    this.#openWrites += 1;
    return this.#lastWrites?.shift() ?? this.#anyDirectory().change(this.#random);
  }

  #watch(thread: number, nowMs: number): ClientRequest {
    const open = this.watchers.byThread.get(thread);
    if (open !== undefined) return eventsOf(open);
    const random = this.#random;
    const { own, options } = this.beginning;
    const nodes = options.nodes.length;
    const isSteady = thread < nodes && this.#dueMs.length > nodes;
    const answers = random.integer(1, own("watcher_answers")) * (isSteady ? steadyFactor : 1);
    const place = this.#ended.findLastIndex(({ node }) => node !== thread % nodes || nodes === 1);
    const [resumed] = place >= 0 && random.chance(own("resume_share")) ? this.#ended.splice(place, 1) : [];
    const directory = resumed?.watcher.directory ?? this.#anyDirectory();
    // A node's third watcher may wait for so long that its node falls behind and catches up before its start.
    const ahead = thread >= 2 * nodes ? "far" : "future";
    const from = resumed?.watcher.nextRevision ?? directory.start(random, own("future_share"), nowMs, ahead);
    return this.watchers.open(thread, directory, from, answers);
  }

  update(update: GeneratorUpdate): void {
    const { operation, reply, nowMs } = update;
    const { thread } = operation;
    this.#arrivals.completed(thread, nowMs);
    if (!this.#watches(thread)) {
      this.#openWrites -= 1;
      return this.directories.find(({ key }) => key === operation.key)?.written(operation, reply);
    }
    this.#dueMs[thread] = nowMs + askEveryMs;
    const watcher = this.watchers.answered(update);
    if (watcher === null || operation.function === "watch") return;
    if (this.#ended.push({ watcher, node: thread % this.beginning.options.nodes.length }) > maxEnded)
      this.#ended.shift();
  }

  droppedArrivals(): number {
    return this.#arrivals.dropped;
  }
}
