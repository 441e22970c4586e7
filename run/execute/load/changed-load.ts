// Applies the changes of the load (load-changes.ts) to the generator of any workload.
//
// A pause needs no help from the workload. A write that the workload chooses during a pause of writes is held back, and
// its thread stays reserved for it. To the workload, that looks like a client that is slow to connect:
//
//   workload   get   put (held) ·································· put is sent
//   pause            |------------- the other threads read -------------|
//
// The workload is also told of each change, so that it can do better: choose reads, write large values, or keep its
// streams open.
import type { ClientRequest } from "../../../cluster/index.js";
import type { Generator, GeneratorContext, GeneratorStep, GeneratorUpdate } from "../../../workloads/index.js";
import type { PlannedOperation } from "../../../workloads/index.js";
import type { LoadChanges } from "./load-changes.js";
import { type Observer, type RunContext } from "../observer.js";
import { mayWrite } from "../../../workloads/index.js";

/** No completion announces the end of a pause, so the run loop is told to ask again after this time. */
const pollEveryMs = 10;

const soon = ({ nowMs }: GeneratorContext, untilMs: number | null = null): GeneratorStep => ({
  type: "wait",
  untilMs: Math.min(untilMs ?? Infinity, nowMs + pollEveryMs),
});

/** Wraps the generator of clients that only read, so that it sends nothing while everything is paused. */
export const idleWhilePaused = (load: Generator, changes: Pick<LoadChanges, "paused">): Generator => ({
  next: (context) => (changes.paused === "all" ? soon(context) : load.next(context)),
  update: (update) => load.update(update),
});

export class ChangedLoad implements Generator {
  /** The writes that wait for the end of the pause, by their threads. */
  readonly #held = new Map<number, PlannedOperation>();
  /** Whether there was a pause since the workload was last asked without one. */
  #hasPaused = false;
  /** The operations that were due during pauses, and never sent. The system is not to blame for those. */
  #droppedInPauses = 0;

  constructor(
    private readonly load: Generator,
    private readonly changes: Pick<
      LoadChanges,
      "paused" | "hasLargeValues" | "sized" | "slowClients" | "writingThreads"
    >,
    private readonly isWrite: (request: ClientRequest) => boolean,
  ) {}

  next(context: GeneratorContext): GeneratorStep {
    const step = this.#nextStep(context);
    if (step.type === "operation" && this.isWrite(step.operation))
      this.changes.writingThreads.add(step.operation.thread);
    return step;
  }

  #nextStep(context: GeneratorContext): GeneratorStep {
    const { paused } = this.changes;
    if (paused === null) return this.#releaseHeld(context) ?? this.#askWorkload(context);

    this.#hasPaused = true;
    if (paused !== "writes") return soon(context);

    for (;;) {
      const step = this.#askWorkload(context);
      if (step.type === "wait") return soon(context, step.untilMs);
      if (step.type === "done" || step.operation.precedesPause === true || !this.isWrite(step.operation)) return step;
      this.#held.set(step.operation.thread, step.operation);
    }
  }

  /** A write that was held back and whose thread is free, or null. A load around this one may be using that thread. */
  #releaseHeld({ freeThreads, nowMs }: GeneratorContext): GeneratorStep | null {
    if (this.#held.size === 0) return null;
    const write = [...this.#held.values()].find(({ thread }) => freeThreads.includes(thread));
    if (write === undefined) return null;

    this.#held.delete(write.thread);
    return { type: "operation", operation: { ...write, intendedMs: nowMs } };
  }

  #askWorkload(context: GeneratorContext): GeneratorStep {
    const { paused, hasLargeValues, sized, slowClients } = this.changes;
    const isChanged = this.#hasPaused || this.#held.size > 0 || hasLargeValues || slowClients !== null;
    if (!isChanged) return this.load.next(context);

    const freeThreads = context.freeThreads.filter((thread) => !this.#held.has(thread));
    if (freeThreads.length === 0) return soon(context);

    const droppedBefore = this.load.droppedArrivals?.() ?? 0;
    const step = this.load.next({ ...context, freeThreads, writesRest: paused !== null, sized, slowClients });
    if (this.#hasPaused) this.#droppedInPauses += (this.load.droppedArrivals?.() ?? 0) - droppedBefore;
    this.#hasPaused = paused !== null;
    return step;
  }

  update(update: GeneratorUpdate): void {
    this.changes.writingThreads.delete(update.operation.thread);
    this.load.update(update);
  }

  droppedArrivals(): number {
    return (this.load.droppedArrivals?.() ?? 0) - this.#droppedInPauses;
  }
}

export const applyLoadChanges = ({ test }: RunContext): Observer => ({
  wrapLoad: (load, { changes }) => new ChangedLoad(load, changes, (request) => mayWrite(request, test.workload)),
});
