// The final reads of the workload `log-transactions`.
//
// A consumer at read-committed stops at the first record of an open transaction (Kafka's "last stable offset"). So a
// poll that reaches a last message (final-polls.ts) has waited for every transaction that wrote to the log before it.
// The last messages also speed that up: each has the transactional id of its log, and so fences the load's producers.
//
// One pass is not enough. A transaction without an answer may still be running, and may write to one log before its
// last message, and to another log after it. That would look like a torn transaction, or hide one. So the reads go in
// rounds, until a round brings nothing but last messages:
//
//   last messages and polls ─► committed offsets ─► last messages and polls ─► done, if nothing else is new
//                                      ▲                                    │
//                                      └────────────────────────────────────┘
import { arrayOrEmpty } from "../../../checker/index.js";
import type { ClientRequest } from "../../../cluster/index.js";
import { fieldOf, transactFunction, isLogPairs } from "../../../history/index.js";
import type { ConsumerIsolation, JsonValue, TransactInput } from "../../../history/index.js";
import {
  finalReads,
  type Generator,
  type GeneratorContext,
  type GeneratorStep,
  type GeneratorUpdate,
} from "../../../workloads/index.js";
import { FinalPolls, type FinalRequests, type LogToRead } from "./final-polls.js";
import { isOffset, pollOf } from "./operations.js";
import { committedOffsetOf, logsOf, type Pipeline } from "./transaction-load.js";
import { originOfOutput } from "./transact.js";

/** The value of each last message, and the id of its transaction, begins with this. */
const lastPrefix = "last";

const offsetIn = (output: JsonValue): JsonValue | undefined => arrayOrEmpty(fieldOf(output, "offsets") ?? null)[0];

function finalRequests(isolation: ConsumerIsolation): FinalRequests {
  let sentCount = 0;
  return {
    poll: (key, from) => pollOf(key, from, isolation),
    lastMessage(key) {
      sentCount += 1;
      const id = `${lastPrefix}${sentCount}`;
      const input: TransactInput = { id, isolation, consume: null, sends: [[key, id]], end: "commit" };
      return { function: transactFunction, key, input };
    },
    offsetIn,
  };
}

export class TransactionFinalReads implements Generator {
  readonly #stages: Iterator<Generator, void> = this.#rounds();
  #stage: Generator | null = null;
  #openRequests = 0;
  /** By key: the highest offset of a last message. */
  readonly #lastOffsets = new Map<JsonValue, number>();
  /** Whether a poll of the current round has shown anything but last messages. */
  #hasNews = false;

  /** The nodes in `without` get no request. */
  constructor(
    private readonly pipelines: readonly Pipeline[],
    private readonly isolation: ConsumerIsolation,
    private readonly nodes: readonly string[],
    private readonly boundMs: number,
    private readonly without?: ReadonlySet<string>,
  ) {}

  *#rounds(): Iterator<Generator, void> {
    const { pipelines, nodes, boundMs, without } = this;
    const requests = finalRequests(this.isolation);
    const isBehind = ({ key }: ClientRequest, output: JsonValue): boolean =>
      pipelines.some(({ input, committedOffset }) => input.key === key && Number(output) < committedOffset);

    yield new FinalPolls(this.#unreadParts(), requests, nodes, boundMs, without);
    do {
      yield finalReads(pipelines.map(committedOffsetOf), nodes, boundMs, without, isBehind);
      this.#hasNews = false;
      yield new FinalPolls(this.#unreadParts(), requests, nodes, boundMs, without);
    } while (this.#hasNews);
  }

  #unreadParts(): readonly LogToRead[] {
    return logsOf(this.pipelines).map(({ key, highest }) => {
      const lastOffset = this.#lastOffsets.get(key) ?? -1;
      return { key, from: lastOffset + 1, highest: Math.max(highest, lastOffset) };
    });
  }

  next(context: GeneratorContext): GeneratorStep {
    while (context.nowMs < this.boundMs) {
      const step = this.#stage?.next(context) ?? { type: "done" };
      if (step.type === "operation") this.#openRequests += 1;
      if (step.type !== "done") return step;

      // A stage must get the answers to its own requests, and the next one depends on them.
      if (this.#openRequests > 0) return { type: "wait", untilMs: null };
      const { done, value: stage } = this.#stages.next();
      if (done === true) break;
      this.#stage = stage;
    }
    return { type: "done" };
  }

  update(update: GeneratorUpdate): void {
    this.#openRequests -= 1;
    this.#stage?.update(update);

    const { function: name, key } = update.operation;
    const { outcome, output } = update.reply;
    if (outcome !== "ok") return;

    const offset = name === transactFunction ? offsetIn(output) : undefined;
    if (isOffset(offset)) this.#lastOffsets.set(key, Math.max(offset, this.#lastOffsets.get(key) ?? -1));
    if (name === "poll" && isLogPairs(output)) for (const [, value] of output) this.#learn(key, value);
  }

  /** Takes a message that a poll has shown. */
  #learn(key: JsonValue, value: JsonValue): void {
    this.#hasNews ||= typeof value !== "string" || !value.startsWith(lastPrefix);

    // At read-committed, an output proves that the offset of its input was committed, also if no answer has said so.
    const origin = this.isolation === "read-committed" ? originOfOutput(value) : null;
    const pipeline = this.pipelines.find(({ output }) => output.key === key);
    if (origin !== null && pipeline !== undefined)
      pipeline.committedOffset = Math.max(pipeline.committedOffset, origin.offset + 1);
  }
}
