// Runs the workload `log-transactions` against the server of transactional-log.ts, in virtual time. Unlike in
// `simulate`, an operation consists of several requests, and each may be delayed beyond the operation's time-out. Its
// client then goes on as a zombie, and may still commit, even during the final reads.
import { createRandom } from "../../../../common/index.js";
import { Recorder, type ConsumerIsolation, type History, type JsonValue } from "../../../../history/index.js";
import type { Generator, GeneratorStep, PlannedOperation } from "../../../../workloads/generator.js";
import { testOptions } from "../../../../workloads/testing/options.js";
import { logTransactions } from "../transaction-workload.js";
import { TransactionalClient, TransactionalLog, type Answer, type Bug } from "./transactional-log.js";

export interface Scenario {
  readonly seed?: number;
  readonly bug?: Bug;
  readonly isolation?: ConsumerIsolation;
  /** The share of requests that are delayed beyond the time-out. */
  readonly lateShare?: number;
  /** The options of the workload. */
  readonly own?: Readonly<Record<string, JsonValue>>;
  readonly timeLimitMs?: number;
  /** How long the final reads may take. */
  readonly boundMs?: number;
  /** Changes what a client answers. */
  readonly changeAnswer?: (operation: PlannedOperation, answer: Answer) => Answer;
}

export const nodes = testOptions.nodes.slice(0, 2);
const concurrency = 8;
const timeoutMs = 100;

class Play {
  #nowMs = 0;
  readonly #agenda: { readonly atMs: number; readonly action: () => void }[] = [];
  readonly #random;
  readonly #server;
  readonly #threads;
  readonly recorder;

  constructor(private readonly scenario: Scenario) {
    const { seed = 1, bug } = scenario;
    this.#random = createRandom(seed, "transactional log");
    this.#server = new TransactionalLog(this.#random, () => this.#nowMs, bug);
    this.#threads = Array.from({ length: concurrency }, (_, process) => {
      return { process, client: new TransactionalClient(this.#server), isBusy: false };
    });

    const origin = { plan: "test", run: "test", build: null, startedAt: "1970-01-01T00:00:00.000Z" };
    const header = { model: "offset-log", initial: null, keyed: true, concurrency, ...origin };
    this.recorder = new Recorder({ clock: () => Math.round(this.#nowMs * 1e6), sink: null, header });
  }

  #after(delayMs: number, action: () => void): void {
    const atMs = this.#nowMs + delayMs;
    this.#agenda.splice(this.#agenda.findLastIndex((entry) => entry.atMs <= atMs) + 1, 0, { atMs, action });
  }

  /** Runs a generator until it is done, and its operations have ended. */
  drive(generator: Generator): void {
    const originMs = this.#nowMs;
    let isDone = false;
    while (!isDone || this.#threads.some(({ isBusy }) => isBusy)) {
      const freeThreads = this.#threads.flatMap(({ isBusy }, thread) => (isBusy ? [] : [thread]));
      const step: GeneratorStep = isDone
        ? { type: "done" }
        : generator.next({ nowMs: this.#nowMs - originMs, freeThreads });
      if (step.type === "operation") {
        this.#invoke(step.operation, generator, originMs);
        continue;
      }

      isDone = step.type === "done";
      // The generator counts from its own start, so its time may be a rounding error ahead.
      const wakeMs = step.type === "wait" ? originMs + (step.untilMs ?? Infinity) + 1e-6 : Infinity;
      const due = (this.#agenda[0]?.atMs ?? Infinity) <= wakeMs ? this.#agenda.shift() : undefined;
      if (due === undefined && wakeMs === Infinity && !isDone) throw new Error("the generator waits for nothing");
      if (due === undefined && isDone) return;

      this.#nowMs = Math.max(this.#nowMs, due?.atMs ?? wakeMs);
      due?.action();
    }
  }

  #invoke(operation: PlannedOperation, generator: Generator, originMs: number): void {
    const { thread: number, function: name, key, input, phase } = operation;
    const thread = this.#threads[number];
    if (thread === undefined || thread.isBusy) throw new Error(`thread ${number} is not free`);

    thread.isBusy = true;
    const { process } = thread;
    const node = nodes[number % nodes.length] ?? null;
    this.recorder.call({ process, thread: number, node, function: name, key, input, phase });

    let hasEnded = false;
    const end = (trueAnswer: Answer): void => {
      if (hasEnded) return;
      hasEnded = true;
      const answer = this.scenario.changeAnswer?.(operation, trueAnswer) ?? trueAnswer;
      const outcome = "ok" in answer ? "ok" : "fail" in answer ? "fail" : "info";
      const output = "ok" in answer ? answer.ok : null;
      this.recorder.complete({ type: outcome, process, function: name, key, output });

      thread.isBusy = false;
      if (outcome === "info") thread.process += concurrency;
      if (outcome === "info") thread.client = new TransactionalClient(this.#server);
      const reply = { outcome, output, error: null, attempts: 1, systemIndex: null } as const;
      generator.update({ nowMs: this.#nowMs - originMs, operation, reply });
    };

    const requests = thread.client.perform(operation);
    const advance = (): void => {
      const { done, value } = requests.next();
      this.#after(this.#delayMs(), done === true ? () => end(value) : advance);
    };
    advance();
    this.#after(timeoutMs, () => end({ info: "timeout" }));
  }

  #delayMs(): number {
    const isLate = this.#random.chance(this.scenario.lateShare ?? 0);
    return this.#random.unit() * (isLate ? 6 * timeoutMs : 2);
  }
}

/** Returns the history of the load and the final reads. */
export function playTransactions(scenario: Scenario): History {
  const { seed = 1, isolation, own = {}, timeLimitMs = 1_000, boundMs = 12_000 } = scenario;
  const shape = { nodes, groups: [], groupOfKey: () => 0, concurrency, keys: 2, timeLimitMs };
  const run = logTransactions.create({ ...testOptions, ...shape, consistency: isolation, own }, seed);

  const play = new Play(scenario);
  play.drive(run.load);
  play.recorder.record({ type: "phase", phase: "final-read" });
  play.drive(run.finalReads(boundMs));
  return play.recorder.history;
}
