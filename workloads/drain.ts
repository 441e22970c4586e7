// Empties queues at the end of a run, in rounds. First, each thread dequeues until it gets nothing.
// Then one thread asks whether the queue is empty. It asks alone, so no other holds a message.
import type { JsonValue } from "../history/index.js";
import type { Generator, GeneratorContext, GeneratorStep, GeneratorUpdate } from "./generator.js";

/** Gives the system time to take messages back from dead consumers. */
const retryAfterMs = 250;

/** Ends when each queue was empty through each node not in `without`, or after `boundMs`. */
export class Drain implements Generator {
  /** Thread t belongs to node t mod n. The first entry is the subject of this round. */
  readonly #pending: { readonly key: JsonValue; readonly thread: number }[];
  /** Threads that got nothing in this round. */
  readonly #finished = new Set<number>();
  #open = 0;
  #roundFromMs = 0;

  constructor(
    keys: readonly JsonValue[],
    private readonly nodes: readonly string[],
    private readonly boundMs: number,
    private readonly without: ReadonlySet<string> = new Set(),
  ) {
    const threads = [...nodes.keys()].filter((thread) => this.#takesPart(thread));
    this.#pending = keys.flatMap((key) => threads.map((thread) => ({ key, thread })));
  }

  #takesPart(thread: number): boolean {
    return !this.without.has(this.nodes[thread % this.nodes.length] ?? "");
  }

  next({ nowMs, freeThreads }: GeneratorContext): GeneratorStep {
    const [round] = this.#pending;
    if (round === undefined || nowMs >= this.boundMs) return { type: "done" };
    if (nowMs < this.#roundFromMs) return { type: "wait", untilMs: this.#roundFromMs };
    const thread = freeThreads.find((one) => this.#takesPart(one) && !this.#finished.has(one));
    if (thread === undefined && this.#open > 0) return { type: "wait", untilMs: null };
    this.#open += 1;
    const step = thread === undefined ? { function: "is-empty" } : { function: "dequeue", thread };
    return { type: "operation", operation: { ...round, ...step, input: null, intendedMs: nowMs, phase: "final-read" } };
  }

  update({ nowMs, operation: { function: name, key, thread }, reply }: GeneratorUpdate): void {
    this.#open -= 1;
    const answer = reply.outcome === "ok" ? reply.output : null;
    if (name === "dequeue") {
      if (answer === null) this.#finished.add(thread);
      return;
    }
    this.#finished.clear();
    this.#pending.shift();
    if (answer === true) return;
    this.#pending.push({ key, thread });
    this.#roundFromMs = Math.ceil(nowMs) + retryAfterMs;
  }
}
