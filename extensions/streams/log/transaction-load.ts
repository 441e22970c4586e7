// The load of the workload `log-transactions`.
//
// Each key is a *pipeline*: an input log, an output log, a consumer group and a transactional id. One thread, the owner,
// runs the transactions of a pipeline one after another, as one instance of an application would. Its producer so lives
// through many commits and aborts, and a late request of one transaction can meet the next (KAFKA-17754).
//
// Exactly-once processing is hardest when an application is replaced while it still runs. So now and then a rival takes
// a pipeline over, and for a few transactions both threads get work. Each fences the other in turn:
//
//   owner   ── t1 ── t2 ──── t4 (fenced) ── t5 ──────────────
//   rival               ─ t3 ──────────────── t6 (fenced) ── t7 ── t8 ──
//
// An arrival (arrivals.ts) that finds no pipeline with a free thread becomes a read: a poll, or at times a read of a
// committed offset.
import type { ClientReply, ClientRequest } from "../../../cluster/index.js";
import { createRandom, type Random } from "../../../common/index.js";
import { transactFunction, type ConsumerIsolation, type TransactInput } from "../../../history/index.js";
import {
  arrivalsOf,
  isReadOnlyThread,
  keySuccessors,
  nextStep,
  pickerOf,
  pickReader,
  type Arrival,
  type ArrivalSource,
  type Generator,
  type GeneratorContext,
  type GeneratorStep,
  type GeneratorUpdate,
  type LoadContext,
  type PlannedOperation,
  type Task,
} from "../../../workloads/index.js";
import { isTransactOutput } from "./operations.js";
import { noteOffset, pollTask, unknownLog, type KnownLog } from "./polls.js";
import { committedOffsetFunction } from "./transact.js";

/** A transaction consumes at most this many records. */
const maxConsumed = 5;
/** The share of the transactions that consume. The others only send, as those of a plain producer do. */
const consumingShare = 0.75;
/** The share of the reads that ask for a committed offset. The others are polls. */
const offsetReadShare = 0.2;
/** The owner and its rival share this many transactions, after which the rival is the owner. */
const contestLength = 6;
/** A takeover begins with this transaction of the run at the latest, so that even a short run has one. */
const firstTakeoverAt = 10;
/** An owner is replaced after this many transactions in a row without an `ok`, because its node may be down. */
const maxFailures = 3;

export interface Pipeline {
  readonly input: KnownLog;
  readonly output: KnownLog;
  /** The highest offset that an acknowledged transaction has committed for the consumer group, or 0. */
  committedOffset: number;
}

/** Creates a pipeline for each key. Its output log gets the next unused key of the same group of nodes. */
export function pipelinesOf({ keys, options }: Pick<LoadContext, "keys" | "options">): readonly Pipeline[] {
  const successorOf = keySuccessors(keys, options);
  return keys.map((key) => ({ input: unknownLog(key), output: unknownLog(successorOf(key)), committedOffset: 0 }));
}

export const logsOf = (pipelines: readonly Pipeline[]): readonly KnownLog[] => [
  ...pipelines.map(({ input }) => input),
  ...pipelines.map(({ output }) => output),
];

export const committedOffsetOf = ({ input }: Pipeline): ClientRequest => ({
  function: committedOffsetFunction,
  key: input.key,
  input: null,
});

/** Who runs the transactions of a pipeline. */
interface Assignment {
  readonly pipeline: Pipeline;
  /** The logs to which its transactions send. In a sharded system, these are the logs of one group of nodes. */
  readonly targets: readonly KnownLog[];
  /** The owner, followed by its rival during a takeover. */
  threads: readonly number[];
  /** During a takeover, the number of transactions that are left until it ends. */
  contestLeft: number;
  failures: number;
}

export class TransactionLoad implements Generator {
  readonly #random: Random;
  readonly #arrivals: ArrivalSource;
  readonly #logs: readonly KnownLog[];
  readonly #assignments: Assignment[] = [];
  readonly #taskByThread = new Map<number, Task>();
  #transactionCount = 0;
  #messageCount = 0;

  constructor(
    pipelines: readonly Pipeline[],
    private readonly isolation: ConsumerIsolation,
    private readonly loadContext: LoadContext,
  ) {
    const { seed, options } = loadContext;
    const random = createRandom(seed, "log-transactions");
    this.#random = random.fork("choices");
    this.#arrivals = arrivalsOf(random.fork("arrivals"), options);
    this.#logs = logsOf(pipelines);

    for (const pipeline of pipelines) {
      const group = options.groupOfKey(pipeline.input.key);
      const targets = this.#logs.filter(({ key }) => options.groupOfKey(key) === group);
      this.#assignments.push({ pipeline, targets, threads: [this.#drawThread([])], contestLeft: 0, failures: 0 });
    }
  }

  next(context: GeneratorContext): GeneratorStep {
    return nextStep(this.#arrivals, this.loadContext.options.timeLimitMs, context, (arrival) => this.#choose(arrival));
  }

  update({ nowMs, operation, reply }: GeneratorUpdate): void {
    const { thread } = operation;
    const task = this.#taskByThread.get(thread);
    if (task === undefined)
      throw new Error(`the workload got an answer from client thread ${thread}, which has no open request`);

    this.#taskByThread.delete(thread);
    task.after(reply, operation, nowMs);
    this.#arrivals.completed(thread, nowMs);
  }

  droppedArrivals(): number {
    return this.#arrivals.dropped;
  }

  #choose({ threads, intendedMs }: Arrival): PlannedOperation {
    const wantsRead = this.#random.chance(this.loadContext.numberOption("read_share"));
    const [thread, task] = (wantsRead ? null : this.#transaction(threads)) ?? this.#read(threads);
    this.#taskByThread.set(thread, task);
    return { ...task.first, thread, intendedMs, phase: "load" };
  }

  #isAssigned(thread: number): boolean {
    return this.#assignments.some(({ threads }) => threads.includes(thread));
  }

  /** Draws a thread for a pipeline. If possible, the thread has no pipeline yet, and is at least none of `replaced`. */
  #drawThread(replaced: readonly number[]): number {
    const { options } = this.loadContext;
    const all = Array.from({ length: options.concurrency }, (_, thread) => thread);
    const writers = all.filter((thread) => !isReadOnlyThread(thread, options));
    const unassigned = writers.filter((thread) => !this.#isAssigned(thread));
    const others = all.filter((thread) => !replaced.includes(thread));
    return this.#random.pick([unassigned, others].find((threads) => threads.length > 0) ?? all);
  }

  /** Creates a read, if possible for a thread without a pipeline, so that a hanging read holds up no transaction. */
  #read(freeThreads: readonly number[]): readonly [thread: number, Task] {
    const { options } = this.loadContext;
    const nodeOf = (thread: number): number => thread % options.nodes.length;
    const unassigned = freeThreads.filter((thread) => !this.#isAssigned(thread));
    const thread = pickReader(
      unassigned.length > 0 ? unassigned : freeThreads,
      undefined,
      nodeOf,
      this.#random,
      options,
    );

    if (this.#random.chance(offsetReadShare)) {
      const { pipeline } = pickerOf(options)(this.#random, this.#assignments);
      return [thread, { first: committedOffsetOf(pipeline), after: () => null }];
    }
    const log = pickerOf(options)(this.#random, this.#logs);
    return [thread, pollTask(log, nodeOf(thread), this.#random, this.isolation)];
  }

  /** Creates a transaction. Null if none of the free threads has a pipeline. */
  #transaction(freeThreads: readonly number[]): readonly [thread: number, Task] | null {
    const isFree = (thread: number): boolean => freeThreads.includes(thread);
    const ready = this.#assignments.filter(({ threads }) => threads.some(isFree));
    if (ready.length === 0) return null;

    const assignment = pickerOf(this.loadContext.options)(this.#random, ready);
    const thread = this.#random.pick(assignment.threads.filter(isFree));
    const input = this.#drawInput(assignment);
    this.#advanceTakeover(assignment);

    const task: Task = {
      first: { function: transactFunction, key: assignment.pipeline.input.key, input },
      after: (reply) => {
        this.#learn(assignment, input, reply);
        this.#replaceFailingOwner(assignment, reply);
        return null;
      },
    };
    return [thread, task];
  }

  #drawInput({ pipeline, targets }: Assignment): TransactInput {
    const random = this.#random;
    const { numberOption, options } = this.loadContext;
    const sends = Array.from({ length: random.integer(1, numberOption("max_sends")) }, () => {
      this.#messageCount += 1;
      return [pickerOf(options)(random, targets).key, `m${this.#messageCount}`] as const;
    });

    this.#transactionCount += 1;
    return {
      id: `t${this.#transactionCount}`,
      isolation: this.isolation,
      consume: random.chance(consumingShare) ? { max: random.integer(1, maxConsumed), to: pipeline.output.key } : null,
      sends,
      end: random.chance(numberOption("abort_share")) ? "abort" : "commit",
    };
  }

  /** Counts a transaction of the pipeline, with which a takeover may begin or end. */
  #advanceTakeover(assignment: Assignment): void {
    const { threads } = assignment;
    const share = this.loadContext.numberOption("takeover_share");
    const isFirstDue = share > 0 && this.#transactionCount === firstTakeoverAt;

    if (assignment.contestLeft > 0) {
      assignment.contestLeft -= 1;
      if (assignment.contestLeft === 0) assignment.threads = threads.slice(-1);
    } else if (isFirstDue || this.#random.chance(share)) {
      assignment.threads = [...threads, this.#drawThread(threads)];
      assignment.contestLeft = contestLength;
    }
  }

  #replaceFailingOwner(assignment: Assignment, { outcome }: ClientReply): void {
    const isExpected = outcome === "ok" || assignment.contestLeft > 0;
    assignment.failures = isExpected ? 0 : assignment.failures + 1;
    if (assignment.failures < maxFailures) return;

    assignment.failures = 0;
    assignment.threads = [this.#drawThread(assignment.threads)];
  }

  /** Notes the offsets of a committed transaction, which the polls and the final reads must reach. */
  #learn({ pipeline, targets }: Assignment, input: TransactInput, { outcome, output }: ClientReply): void {
    if (outcome !== "ok" || input.end !== "commit" || !isTransactOutput(output)) return;

    for (const [position, offset] of output.offsets.entries()) {
      const sentKey = input.sends[position]?.[0];
      const log = targets.find(({ key }) => key === sentKey) ?? pipeline.output;
      if (offset !== null) noteOffset(log, offset);
    }
    for (const [offset] of output.consumed) pipeline.committedOffset = Math.max(pipeline.committedOffset, offset + 1);
  }
}
