// A generator for loads that consist of tasks. A task is a sequence of requests that one thread sends, each chosen from
// the answer to the one before. For example, adding to a set is a get, a cas, and another cas after each mismatch.
//
// `TaskLoad` decides when a task starts, on which thread, and whether it reads or writes. The workload's `TaskSource`
// supplies the tasks themselves. Some reads are "follow-ups": they read a key that was just written, through another
// node, which catches a node that answers from an old copy.
import type { ClientReply, ClientRequest, JsonValue } from "../cluster/index.js";
import { createRandom, type Random } from "../common/index.js";
import type { ArrivalSource } from "./arrivals.js";
import { nextStep, pickReader, isReadOnlyThread, type LoadContext } from "./generated-workload.js";
import type { Generator, GeneratorContext, GeneratorStep, GeneratorUpdate, PlannedOperation } from "./generator.js";
import { arrivalsOf } from "./load-shape.js";
import type { WorkloadOptions } from "./workload.js";

/** The requests that a thread sends when one arrival (arrivals.ts) is due. */
export interface Task {
  readonly first: ClientRequest;
  /**
   * Takes the reply to the request `step`, and returns the next request, or null when the task is done. This is also
   * called after an indeterminate outcome. If the task continues then, the history shows it as a new process.
   */
  after(reply: ClientReply, step: ClientRequest, nowMs: number): ClientRequest | null;
}

export interface TaskSource {
  /**
   * Creates a read-only task for `thread`. For a follow-up, `key` is the key to read. With null, the source chooses.
   */
  read(key: JsonValue | null, thread: number, context?: GeneratorContext): Task;
  /** Creates a task that changes something. */
  write(context?: GeneratorContext): Task;
  /** A task that cannot wait for its turn at the load's rate, such as the renewal of a lease. Null if none is due. */
  due?(nowMs: number): Task | null;
}

/** A task of one request. */
export const once = (name: string, input: JsonValue = null, key: JsonValue = null): Task => ({
  first: { function: name, key, input },
  after: () => null,
});

/** At most this many writes wait for their follow-up. Older ones are forgotten. */
const maxFollowUps = 32;
/** The chance that a read is a follow-up, if a write waits for one. */
const followUpShare = 0.5;
/** A task gives up after this many steps. */
const maxSteps = 20;
/** For this long after a task was due, a resting load looks for the next one every `lookForDueTaskMs`. */
const dueTasksLastMs = 3_000;
const lookForDueTaskMs = 250;

interface RunningTask {
  readonly task: Task;
  /** The number of its current step, counted from 1. */
  steps: number;
  /** The step that waits for its thread, and when it became due. */
  next: { readonly step: ClientRequest; readonly dueMs: number } | null;
}

export class TaskLoad implements Generator {
  readonly #random: Random;
  readonly #arrivals: ArrivalSource;
  readonly #source: TaskSource;
  readonly #taskByThread = new Map<number, RunningTask>();
  /** The acknowledged operations that wait for a follow-up, each with the index of the node that took it. */
  readonly #followUps: { readonly key: JsonValue; readonly node: number }[] = [];
  readonly #options: WorkloadOptions;
  /** When the source last had a task that was due. */
  #dueTaskMs = -Infinity;

  /** `label` names the stream of random numbers. `readShare` is the share of tasks that only read. */
  constructor(
    createSource: (random: Random) => TaskSource,
    { options, seed }: LoadContext,
    label: string,
    private readonly readShare: number,
    burst = 1,
  ) {
    const random = createRandom(seed, label);
    this.#random = random.fork("threads");
    this.#arrivals = arrivalsOf(random.fork("arrivals"), options, burst);
    this.#source = createSource(random.fork("choices"));
    this.#options = options;
  }

  next(context: GeneratorContext): GeneratorStep {
    const { freeThreads } = context;
    const threadsWithoutTask = freeThreads.filter((thread) => !this.#taskByThread.has(thread));
    const step = nextStep(
      this.#arrivals,
      this.#options.timeLimitMs,
      { ...context, freeThreads: threadsWithoutTask },
      ({ threads, intendedMs }) => this.#chooseTask(threads, intendedMs, context),
      () => this.#continueTask(freeThreads) ?? this.#startDueTask(threadsWithoutTask, context),
    );

    // A resting load is not asked again by itself, and a task that was due, such as a renewal, is soon due again.
    const mayBeDueSoon = context.rests === true && context.nowMs < this.#dueTaskMs + dueTasksLastMs;
    return step.type === "wait" && mayBeDueSoon ? { type: "wait", untilMs: context.nowMs + lookForDueTaskMs } : step;
  }

  /** The next step of a task whose thread is free again. */
  #continueTask(freeThreads: readonly number[]): PlannedOperation | null {
    for (const thread of freeThreads) {
      const running = this.#taskByThread.get(thread);
      if (running?.next == null) continue;

      const { step, dueMs } = running.next;
      running.next = null;
      return plannedOperation(thread, step, dueMs);
    }
    return null;
  }

  #startDueTask(threads: readonly number[], { nowMs }: GeneratorContext): PlannedOperation | null {
    if (this.#source.due === undefined) return null;

    const writers = threads.filter((thread) => !isReadOnlyThread(thread, this.#options));
    const task = writers.length === 0 ? null : this.#source.due(nowMs);
    if (task !== null) this.#dueTaskMs = nowMs;
    return task === null ? null : this.#start(this.#random.pick(writers), task, nowMs);
  }

  #chooseTask(threads: readonly number[], intendedMs: number, context: GeneratorContext): PlannedOperation {
    const random = this.#random;
    const writers = threads.filter((thread) => !isReadOnlyThread(thread, this.#options));
    const hasDrawnRead = random.chance(this.readShare) && context.extra !== "write";
    const isAskedToRead = context.writesRest === true || context.extra === "read";
    const wantsRead = hasDrawnRead || (isAskedToRead && this.readShare > 0);

    // If only read-only threads are free, the task becomes a read even if a write was drawn. The other threads probably
    // hang in writes then, which is just when a stale read is most likely.
    if (writers.length > 0 && !wantsRead) {
      const thread = random.pick(writers);
      return this.#start(thread, this.#source.write(context), intendedMs);
    }

    const followUp = random.chance(followUpShare) ? this.#followUps.pop() : undefined;
    const nodeOf = (thread: number): number => thread % this.#options.nodes.length;
    const thread = pickReader(threads, followUp?.node, nodeOf, random, this.#options);
    return this.#start(thread, this.#source.read(followUp?.key ?? null, thread, context), intendedMs);
  }

  #start(thread: number, task: Task, intendedMs: number): PlannedOperation {
    this.#taskByThread.set(thread, { task, steps: 1, next: null });
    return plannedOperation(thread, task.first, intendedMs);
  }

  update({ nowMs, operation, reply }: GeneratorUpdate): void {
    const { thread } = operation;
    const running = this.#taskByThread.get(thread);
    if (running === undefined)
      throw new Error(`the workload got an answer from client thread ${thread}, which has no task under way`);

    if (reply.outcome === "ok" && operation.function !== "get") this.#queueFollowUp(operation);

    const step = running.task.after(reply, operation, nowMs);
    running.steps += 1;
    if (step === null || running.steps > maxSteps) {
      this.#taskByThread.delete(thread);
      this.#arrivals.completed(thread, nowMs);
    } else {
      running.next = { step, dueMs: nowMs };
    }
  }

  #queueFollowUp({ key, thread }: PlannedOperation): void {
    this.#followUps.push({ key, node: thread % this.#options.nodes.length });
    if (this.#followUps.length > maxFollowUps) this.#followUps.shift();
  }

  droppedArrivals(): number {
    return this.#arrivals.dropped;
  }
}

function plannedOperation(thread: number, step: ClientRequest, intendedMs: number): PlannedOperation {
  return { thread, function: step.function, key: step.key, input: step.input, intendedMs, phase: "load" };
}
