// Lets a check between trials make requests of its own through the clients of the load, so that the history has them.
import type { ClientRequest, Runtime } from "../../../cluster/index.js";
import {
  finalReads,
  type Generator,
  type GeneratorContext,
  type GeneratorStep,
  type GeneratorUpdate,
} from "../../../workloads/index.js";
import type { RunningWorkload } from "../../prepare/sharing.js";

export interface QuestionsOptions {
  readonly runtime: Pick<Runtime, "nowMs" | "delay">;
  /** A request that fails is repeated for this long. */
  readonly boundMs: number;
  /** The nodes that need not answer now. */
  readonly excusedNodes: () => ReadonlySet<string>;
}

/** The requests that one call of `ask` still waits for. */
interface Round {
  readonly requests: Generator;
  readonly ownsThread: RunningWorkload["ownsThread"];
  isDone: boolean;
}

const pollEveryMs = 10;

export class Questions {
  #round: Round | null = null;
  /** The generator that each busy thread works for. */
  readonly #ownerByThread = new Map<number, Generator>();

  constructor(private readonly options: QuestionsOptions) {}

  /** Sends each request through each node, by the threads of this workload. Returns whether all were answered in time. */
  async ask(requests: readonly ClientRequest[], workload: RunningWorkload, signal: AbortSignal): Promise<boolean> {
    if (requests.length === 0) return true;

    const reads = finalReads(requests, workload.options.nodes, Infinity, this.options.excusedNodes());
    const round = { requests: reads, ownsThread: workload.ownsThread, isDone: false };
    this.#round = round;
    await this.#until(() => round.isDone, signal);
    this.#round = null;
    return round.isDone;
  }

  /** Waits for the operations that were under way when the load began to rest. */
  untilIdle(signal: AbortSignal): Promise<void> {
    return this.#until(() => this.#ownerByThread.size === 0, signal);
  }

  async #until(holds: () => boolean, signal: AbortSignal): Promise<void> {
    const { runtime, boundMs } = this.options;
    const giveUpMs = runtime.nowMs() + boundMs;
    while (!holds() && !signal.aborted && runtime.nowMs() < giveUpMs) await runtime.delay(pollEveryMs, signal);
  }

  /** Mixes the questions into a load that asks to be called every few milliseconds, as `SweptLoad` does. */
  mixedInto(load: Generator): Generator {
    return {
      next: (context) => this.#nextQuestion(context) ?? this.#noted(load.next(context), load),
      update: (update: GeneratorUpdate) => {
        const owner = this.#ownerByThread.get(update.operation.thread) ?? load;
        this.#ownerByThread.delete(update.operation.thread);
        owner.update(update);
      },
      droppedArrivals: () => load.droppedArrivals?.() ?? 0,
    };
  }

  #nextQuestion(context: GeneratorContext): GeneratorStep | null {
    const round = this.#round;
    if (round === null) return null;

    const step = round.requests.next({ ...context, freeThreads: context.freeThreads.filter(round.ownsThread) });
    round.isDone = step.type === "done";
    if (step.type !== "operation") return null;
    return this.#noted({ ...step, operation: { ...step.operation, phase: "load" } }, round.requests);
  }

  #noted(step: GeneratorStep, owner: Generator): GeneratorStep {
    if (step.type === "operation") this.#ownerByThread.set(step.operation.thread, owner);
    return step;
  }
}
