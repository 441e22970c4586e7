// A load of multi-step tasks. One thread runs the steps of a task, each chosen from the last
// answer. For example, adding to a set is a get, a cas, and a retry after each mismatch.
import type { ClientReply, ClientRequest, JsonValue } from "../cluster/index.js";
import { createRandom, type Random } from "../common/index.js";
import type { ArrivalSource } from "./arrivals.js";
import { nextStep, readerAmong, readsOnly, type Beginning } from "./generated-workload.js";
import type { Generator, GeneratorContext, GeneratorStep, GeneratorUpdate, PlannedOperation } from "./generator.js";
import { arrivalsOf } from "./load-shape.js";
import type { WorkloadOptions } from "./workload.js";

/** What one arrival makes a thread do. */
export interface Task {
  readonly first: ClientRequest;
  /**
   * Returns the next step, or null when the task is done. It also gets indeterminate outcomes, after
   * which the task may continue as a new process.
   */
  after(reply: ClientReply, step: ClientRequest, nowMs: number): ClientRequest | null;
}

export interface TaskSource {
  /** A read-only task for `thread`. A given `key` was just written through another node. */
  read(key: JsonValue | null, thread: number): Task;
  write(): Task;
}

/** A task of one request. */
export const once = (name: string, input: JsonValue = null, key: JsonValue = null): Task => ({
  first: { function: name, key, input },
  after: () => null,
});

/** Keys just written that wait for a read through another node. */
const maxFollowUps = 32;
const followUpShare = 0.5;
/** A task gives up after this many steps. */
const maxSteps = 20;

interface Underway {
  readonly task: Task;
  steps: number;
  /** The step that waits for its thread, and when it became due. */
  next: { readonly step: ClientRequest; readonly dueMs: number } | null;
}

export class TaskLoad implements Generator {
  readonly #random: Random;
  readonly #arrivals: ArrivalSource;
  readonly #source: TaskSource;
  readonly #underway = new Map<number, Underway>();
  readonly #followUps: { readonly key: JsonValue; readonly node: number }[] = [];
  readonly #options: WorkloadOptions;

  /** `label` names the random stream. */
  constructor(
    source: (random: Random) => TaskSource,
    { options, seed }: Beginning,
    label: string,
    private readonly readShare: number,
    burst = 1,
  ) {
    const random = createRandom(seed, label);
    this.#random = random.fork("threads");
    this.#arrivals = arrivalsOf(random.fork("arrivals"), options, burst);
    this.#source = source(random.fork("choices"));
    this.#options = options;
  }

  next(context: GeneratorContext): GeneratorStep {
    const { freeThreads } = context;
    const idle = freeThreads.filter((thread) => !this.#underway.has(thread));
    return nextStep(
      this.#arrivals,
      this.#options.timeLimitMs,
      { ...context, freeThreads: idle },
      ({ threads, intendedMs }) => this.#begin(threads, intendedMs),
      () => this.#goOn(freeThreads),
    );
  }

  /** The next step of a task whose thread is free again. */
  #goOn(freeThreads: readonly number[]): PlannedOperation | null {
    for (const thread of freeThreads) {
      const underway = this.#underway.get(thread);
      if (underway?.next == null) continue;
      const { step, dueMs } = underway.next;
      underway.next = null;
      return planned(thread, step, dueMs);
    }
    return null;
  }

  #begin(threads: readonly number[], intendedMs: number): PlannedOperation {
    const random = this.#random;
    const writers = threads.filter((thread) => !readsOnly(thread, this.#options));
    const wantsRead = random.chance(this.readShare);
    // If only read-only threads are free, a write becomes a read. Reads reveal most just then.
    if (writers.length > 0 && !wantsRead) {
      const thread = random.pick(writers);
      return this.#start(thread, this.#source.write(), intendedMs);
    }
    const followUp = random.chance(followUpShare) ? this.#followUps.pop() : undefined;
    const nodeOf = (thread: number): number => thread % this.#options.nodes.length;
    const thread = readerAmong(threads, followUp?.node, nodeOf, random, this.#options);
    return this.#start(thread, this.#source.read(followUp?.key ?? null, thread), intendedMs);
  }

  #start(thread: number, task: Task, intendedMs: number): PlannedOperation {
    this.#underway.set(thread, { task, steps: 1, next: null });
    return planned(thread, task.first, intendedMs);
  }

  update({ nowMs, operation, reply }: GeneratorUpdate): void {
    const { thread } = operation;
    const underway = this.#underway.get(thread);
    if (underway === undefined) throw new Error(`thread ${thread} answered without a task`);
    if (reply.outcome === "ok" && operation.function !== "get") this.#wrote(operation);
    const step = underway.task.after(reply, operation, nowMs);
    underway.steps += 1;
    if (step === null || underway.steps > maxSteps) {
      this.#underway.delete(thread);
      this.#arrivals.completed(thread, nowMs);
    } else underway.next = { step, dueMs: nowMs };
  }

  #wrote({ key, thread }: PlannedOperation): void {
    this.#followUps.push({ key, node: thread % this.#options.nodes.length });
    if (this.#followUps.length > maxFollowUps) this.#followUps.shift();
  }

  droppedArrivals(): number {
    return this.#arrivals.dropped;
  }
}

function planned(thread: number, step: ClientRequest, intendedMs: number): PlannedOperation {
  return { thread, function: step.function, key: step.key, input: step.input, intendedMs, phase: "load" };
}
