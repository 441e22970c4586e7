// The workload `queue`. Clients enqueue unique numbers and dequeue them. At the end of the run they drain the queue, so
// that an acknowledged message which never came out is known to be lost.
//
// A queue that holds messages has something to lose, but a system deletes files and resets its state when a queue runs
// empty. So the queue grows for most of the time, and the consumers catch up at the end of each cycle.
import { anyAnswer } from "../../../checker/index.js";
import { atLeastOnceQueue } from "../checkers/delivery.js";
import type { Random } from "../../../common/index.js";
import type { JsonValue } from "../../../history/index.js";
import {
  answersValue,
  declareFunctions,
  generatedWorkload,
  once,
  pickerOf,
  plainWrite,
  returns,
  shapeOptions,
  share,
  sizedValue,
  TaskLoad,
  withoutStaleReads,
  type Generator,
  type GeneratorContext,
  type GeneratorStep,
  type GeneratorUpdate,
  type Task,
  type TaskSource,
  type Workload,
} from "../../../workloads/index.js";

// `is-empty` only reads. Even so, the workload takes no list of `reads` from this declaration, because the load never
// calls `is-empty`: only the final drain does. During the load, dequeues take the place of reads.
const { functions, signatures } = declareFunctions({
  enqueue: plainWrite("enqueue"),
  dequeue: { effect: returns("a message"), buffered: true, stores: () => [], answer: answersValue },
  "is-empty": {
    reads: true,
    effect: anyAnswer,
    answer: (output) => (typeof output === "boolean" ? null : "but is-empty answers a boolean"),
  },
});

const cycleMs = 10_000;
const catchUpMs = 2_000;

/** Dequeues until the queue has nothing, or the task has used up its steps. */
const catchUp = (key: JsonValue): Task => ({
  ...once("dequeue", null, key),
  after: ({ outcome, output }, dequeue) => (outcome === "ok" && output !== null ? dequeue : null),
});

export const queue: Workload = generatedWorkload(
  {
    name: "queue",
    listing: { place: 120, placeAsDefault: 4 },
    description:
      "Each key is a queue. Clients enqueue unique numbers, and dequeue them. Every ten seconds they catch up, " +
      "so that the queue runs empty. At the end they drain the queue, " +
      "until every node reports it empty. An acknowledged message that never arrives is a violation. A message " +
      "that arrives twice is only counted. [The model](models.md#queues-that-deliver-at-least-once) says what a " +
      "client must answer.",
    checker: atLeastOnceQueue,
    functions,
    signatures,
    notTested: { "message-order": "A queue may deliver a message twice and in any order, so neither was judged." },
    prefers: { keys: 1 },
    requirementsBeyond: {
      mean_concurrency: "a lost message shows without concurrent operations",
      ...withoutStaleReads("a queue has no reads, and the drain exposes every lost message"),
    },
  },
  [
    share(
      "dequeue_share",
      0.4,
      "share of dequeues; keep it below 0.5, so that the queue holds messages that a fault can destroy",
    ),
    ...shapeOptions,
  ],
  (loadContext) => {
    const { keys, options, numberOption } = loadContext;
    const pick = pickerOf(options);
    let lastMessage = 0;
    // Each queue needs a message, which chance alone may not give it under a load of bursts.
    const unused = new Set(keys);
    const source = (random: Random): TaskSource => ({
      read(writtenKey, _thread, context) {
        const key = writtenKey ?? pick(random, keys);
        const catchesUp = (context?.nowMs ?? 0) % cycleMs >= cycleMs - catchUpMs;
        return catchesUp ? catchUp(key) : once("dequeue", null, key);
      },
      write(context) {
        lastMessage += 1;
        const key = pick(random, unused.size > 0 && lastMessage % 2 === 0 ? [...unused] : keys);
        return {
          ...once("enqueue", sizedValue(lastMessage, context), key),
          after({ outcome }) {
            if (outcome === "ok") unused.delete(key);
            return null;
          },
        };
      },
    });
    return {
      load: new TaskLoad(source, loadContext, "queue", numberOption("dequeue_share")),
      finalReads: (boundMs, without) => new Drain(keys, options.nodes, boundMs, without),
    };
  },
);

/**
 * The pause after a round in which the queue was not empty. It gives the system time to take messages back from dead
 * consumers.
 */
const retryAfterMs = 250;

/**
 * Empties the queues at the end of a run, in rounds. In a round, each thread first dequeues from one queue until it
 * gets nothing. Then one thread asks whether that queue is empty. No other request is open then, so no other client
 * holds a message. The drain ends when each node has answered that each queue is empty, or after `boundMs`. The nodes
 * in `without` get no request.
 */
class Drain implements Generator {
  /** The rounds to come, beginning with the current one: the queue, and the thread that asks whether it is empty. */
  readonly #pending: { readonly key: JsonValue; readonly thread: number }[];
  /** Threads that got nothing in this round. */
  readonly #finished = new Set<number>();
  #openRequests = 0;
  /** The current round does not begin before this time. */
  #roundFromMs = 0;

  constructor(
    keys: readonly JsonValue[],
    private readonly nodes: readonly string[],
    private readonly boundMs: number,
    private readonly without: ReadonlySet<string> = new Set(),
  ) {
    // Thread t talks to node t mod n, so the first n threads reach each node once.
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

    const thread = freeThreads.find((free) => this.#takesPart(free) && !this.#finished.has(free));
    if (thread === undefined && this.#openRequests > 0) return { type: "wait", untilMs: null };

    this.#openRequests += 1;
    const step =
      thread === undefined ? { thread: round.thread, function: "is-empty" } : { thread, function: "dequeue" };
    return {
      type: "operation",
      operation: { key: round.key, ...step, input: null, intendedMs: nowMs, phase: "final-read" },
    };
  }

  update({ nowMs, operation: { function: name, key, thread }, reply }: GeneratorUpdate): void {
    this.#openRequests -= 1;
    const answer = reply.outcome === "ok" ? reply.output : null;
    if (name === "dequeue") {
      if (answer === null) this.#finished.add(thread);
      return;
    }

    // The answer to `is-empty` ends the round. Unless the queue was empty, the round is repeated after the others.
    this.#finished.clear();
    this.#pending.shift();
    if (answer === true) return;
    this.#pending.push({ key, thread });
    this.#roundFromMs = Math.ceil(nowMs) + retryAfterMs;
  }
}
