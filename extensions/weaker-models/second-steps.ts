// The second operations that a load needs under a consistency model that allows stale reads.
//
// Such a model forbids no single old value. It forbids only combinations, and these last no longer than replication
// takes. Operations on random keys at random times seldom form one. So each operation that succeeds is followed at once
// by a second one in the same session, whose key is chosen to complete one of the classic litmus tests:
//
//   store buffering       put x, get y  |  put y, get x                   Does each miss the other's write?
//   data, then flag       put x, put y  |  get y, get x                   Is the flag seen without its data?
//   question and answer   put x  |  get x, put y  |  get y, get x         Is the answer seen without its question?
//   independent reads     put x  |  put y  |  get x, get y  |  get y, get x     Do two readers see opposite orders?
//   one key               put x, get x,  or  get x, get x                 Does the session lose its own past?
//
// No session waits for another one. A reader that happens to see a flag or an answer looks up the key on which that
// write depends, so the tests work for any delay of replication. If the client hands out session tokens, some second
// operations go to another node, just when that node is most likely to lack the session's past.
import type { NodeName } from "../../cluster/index.js";
import type { JsonValue } from "../../history/index.js";
import {
  getOf,
  type GeneratorContext,
  type GeneratorUpdate,
  type PlannedOperation,
  type SecondSteps,
  type SecondStepsOptions,
} from "../../workloads/index.js";

/**
 * The chance that a second operation stays on the key of the first, unless it has seen a flag or an answer. It is higher
 * after a move, because that key is where the other node most probably lacks the session's past.
 */
const sameKeyShare = { atHome: 0.2, afterMove: 0.7 };
/** The chance that a first put is left to the thread that wrote its key last (see `writerFor`). */
const sameWriterShare = 0.6;
/** The chance that a session with a token makes its second operation at another node. */
const moveShare = 0.25;
/** A move and the return each take a new connection, so a thread moves at most once in this time. */
const minMsBetweenMoves = 500;
/** The dependencies of this many writes are remembered. */
const maxDependencies = 10_000;
/** Among this many of the latest puts, a get looks for one that its node may not have seen yet. */
const maxRecentPuts = 8;

export class LitmusSteps implements SecondSteps {
  /** For each thread whose first operation has succeeded, that completion. */
  readonly #firstSteps = new Map<number, GeneratorUpdate>();
  /** The threads whose open operation is a second one. */
  readonly #inSecondStep = new Set<number>();
  /** For each value of a second put, the other key that its session had just written or read. */
  readonly #dependencies = new Map<JsonValue, JsonValue>();
  /** The latest puts that were sent, newest last. */
  readonly #recentPuts: PlannedOperation[] = [];
  /** For each key, the thread of its latest put. */
  readonly #lastWriters = new Map<JsonValue, number>();
  /** For each thread, when its session last moved. */
  readonly #movedMs = new Map<number, number>();

  constructor(private readonly options: SecondStepsOptions) {}

  sent(operation: PlannedOperation): PlannedOperation {
    if (operation.function !== "put") return operation;

    this.#lastWriters.set(operation.key, operation.thread);
    this.#recentPuts.push(operation);
    if (this.#recentPuts.length > maxRecentPuts) this.#recentPuts.shift();
    return operation;
  }

  /**
   * Often returns the thread that wrote this key last, if it is free, and otherwise null. A read that misses a write
   * returns the value before it. That is wrong only if the history shows which of the two is older, and two writes of one
   * session always show it.
   */
  writerFor(key: JsonValue, freeThreads: readonly number[]): number | null {
    const thread = this.#lastWriters.get(key);
    const isFree = thread !== undefined && freeThreads.includes(thread);
    return isFree && this.options.random.chance(sameWriterShare) ? thread : null;
  }

  completed(update: GeneratorUpdate): void {
    const { thread } = update.operation;
    const wasSecond = this.#inSecondStep.delete(thread);
    if (!wasSecond && update.reply.outcome === "ok") this.#firstSteps.set(thread, update);
  }

  next({ freeThreads, nowMs }: GeneratorContext): PlannedOperation | null {
    const thread = freeThreads.find((free) => this.#firstSteps.has(free));
    const first = thread === undefined ? undefined : this.#firstSteps.get(thread);
    if (thread === undefined || first === undefined) return null;
    this.#firstSteps.delete(thread);
    this.#inSecondStep.add(thread);

    const { random, readShare } = this.options;
    const node = this.#drawMove(first, nowMs);
    const staysOnKey = random.chance(node === null ? sameKeyShare.atHome : sameKeyShare.afterMove);
    const request = random.chance(readShare) ? this.#getAfter(first, staysOnKey) : this.#putAfter(first, staysOnKey);

    const operation: PlannedOperation = { ...request, thread, intendedMs: first.nowMs, phase: "load" };
    return this.sent(node === null ? operation : { ...operation, node });
  }

  #getAfter({ operation, reply }: GeneratorUpdate, staysOnKey: boolean) {
    const dependency = operation.function === "get" ? this.#dependencies.get(reply.output) : undefined;
    if (dependency !== undefined) return getOf(dependency);
    if (staysOnKey) return getOf(operation.key);

    const node = this.#nodeOf(operation);
    const rival = this.#recentPuts.findLast((put) => put.key !== operation.key && this.#nodeOf(put) !== node);
    return getOf(rival?.key ?? this.#drawOtherKey(operation.key));
  }

  #putAfter({ operation }: GeneratorUpdate, staysOnKey: boolean) {
    const key = staysOnKey ? operation.key : this.#drawOtherKey(operation.key);
    const input = this.options.uniqueValue();
    if (key !== operation.key) this.#dependencies.set(input, operation.key);

    const [oldest] = this.#dependencies.size > maxDependencies ? this.#dependencies.keys() : [];
    if (oldest !== undefined) this.#dependencies.delete(oldest);
    return { function: "put", key, input };
  }

  /** Draws another key than this one, unless the load has only one. */
  #drawOtherKey(key: JsonValue): JsonValue {
    const { keys, random, pick } = this.options;
    const others = keys.filter((other) => other !== key);
    return others.length === 0 ? key : pick(random, others);
  }

  /** Draws the node to which the session moves for its second operation, or null if it stays. */
  #drawMove({ operation, reply }: GeneratorUpdate, nowMs: number): NodeName | null {
    const { nodes, random } = this.options;
    const mayMove = (reply.sessionToken ?? null) !== null && nodes.length > 1;
    const isRested = nowMs - (this.#movedMs.get(operation.thread) ?? -Infinity) >= minMsBetweenMoves;
    if (!mayMove || !isRested || !random.chance(moveShare)) return null;

    this.#movedMs.set(operation.thread, nowMs);
    return random.pick(nodes.filter((node) => node !== this.#nodeOf(operation)));
  }

  #nodeOf({ node, thread }: PlannedOperation): NodeName | undefined {
    return node ?? this.options.nodes[thread % this.options.nodes.length];
  }
}
