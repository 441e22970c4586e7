// The load of the workload `rule`. Minos decides when an operation is due, and the client's rule what it is.
//
// A generator must answer at once, and the rule is another process. So this one keeps a few operations drawn ahead.
// It is the only generator that waits for something besides the run loop, which is why no simulation can have it.
import type { ClientRequest, DescribedRule, DrawPrompt } from "../../../cluster/index.js";
import { createRandom, type Random } from "../../../common/index.js";
import { itemAt } from "../../../history/index.js";
import {
  arrivalsOf,
  nextStep,
  pickerOf,
  type ArrivalSource,
  type Generator,
  type GeneratorContext,
  type GeneratorStep,
  type GeneratorUpdate,
  type LoadContext,
} from "../../../workloads/index.js";

/** More would let the rule's knowledge of the answers fall further behind. */
const drawnAhead = 4;
/** Nothing tells the run loop that a draw has arrived, so it asks again after this time. */
const pollEveryMs = 1;
/** A seed fits into a signed integer of 32 bits, which every language has. */
const maxSeed = 2 ** 31 - 1;

export class DrawnLoad implements Generator {
  readonly #arrivals: ArrivalSource;
  readonly #drawRandom: Random;
  readonly #threadRandom: Random;
  readonly #drawn: ClientRequest[] = [];
  #completed: DrawPrompt["completed"][number][] = [];
  #count = 0;
  #isDrawing = false;
  #hasRuleFailed = false;

  constructor(
    private readonly context: LoadContext,
    private readonly functions: readonly string[],
    private readonly described: DescribedRule,
  ) {
    const random = createRandom(context.seed, "rule");
    this.#drawRandom = random.fork("draws");
    this.#threadRandom = random.fork("threads");
    this.#arrivals = arrivalsOf(random.fork("arrivals"), context.options);
  }

  next(context: GeneratorContext): GeneratorStep {
    if (this.#hasRuleFailed) return { type: "done" };
    this.#drawAhead();

    const [request] = this.#drawn;
    const freeThreads = request === undefined ? [] : context.freeThreads;
    const step = nextStep(this.#arrivals, this.context.options.timeLimitMs, { ...context, freeThreads }, (arrival) => ({
      ...itemAt(this.#drawn.splice(0, 1), 0),
      thread: this.#threadRandom.pick(arrival.threads),
      intendedMs: arrival.intendedMs,
      phase: "load",
    }));
    return step.type === "wait" && request === undefined ? { ...step, untilMs: context.nowMs + pollEveryMs } : step;
  }

  update({ operation: { thread, function: name, key, input }, reply, nowMs }: GeneratorUpdate): void {
    this.#arrivals.completed(thread, nowMs);
    this.#completed.push({ function: name, key, input, outcome: reply.outcome, output: reply.output });
  }

  droppedArrivals(): number {
    return this.#arrivals.dropped;
  }

  #drawAhead(): void {
    if (this.#isDrawing || this.#drawn.length >= drawnAhead) return;

    const { rule } = this.context.options;
    const prompt = this.#nextPrompt();
    if (!this.described.draws) return void this.#drawn.push(this.#drawByDefault(prompt));
    if (rule === undefined)
      throw new Error('the workload "rule" gets its operations from a client command, but no such client is running');

    this.#isDrawing = true;
    void rule.draw(prompt).then((request) => this.#take(request));
  }

  #take(request: ClientRequest | null): void {
    this.#isDrawing = false;
    this.#hasRuleFailed = request === null;
    if (request === null) return;

    this.#drawn.push(request);
    this.#drawAhead();
  }

  #nextPrompt(): DrawPrompt {
    const { keys, options } = this.context;
    const count = this.#count;
    const completed = this.#completed;
    this.#count += 1;
    this.#completed = [];

    const key = keys[count] ?? pickerOf(options)(this.#drawRandom, keys);
    return { count, seed: this.#drawRandom.integer(0, maxSeed), key, keys, completed };
  }

  /** Without the client's `draw`, all functions are equally likely, and each that writes gets a unique number. */
  #drawByDefault({ count, key }: DrawPrompt): ClientRequest {
    const name = this.#drawRandom.pick(this.functions);
    return { function: name, key, input: this.described.reads.includes(name) ? null : count + 1 };
  }
}
