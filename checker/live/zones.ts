// Judges a register with distinct written values live, without a search. It needs a few comparisons
// per event, and keeps only values that can still be read.
//
// It follows Gibbons and Korach ("Testing Shared Memories", 1997). A chain is a write, the sequence
// of cas from it, and all observers of their values. A chain takes effect contiguously. Let f be
// its least return and s its greatest call. X must precede Y iff f_X < s_Y. There is a
// contradiction iff each of two chains must precede the other.
//
// Events arrive in time order, so s only grows, and the first return fixes f. A call contradicts
// its chain X iff X has a return and another chain with a return has s > f_X. This stays true, so X
// is past and can be forgotten. A value is also past once a cas from it has returned. An observer
// of a past value starts a new generation of it, which needs another writer. If the observer
// returns before that writer is called, it is a violation.
//
// This engine cannot handle a value with two possible writers, or an operation that only excludes a
// value. `admits` then returns false before anything changes, and `seeds.ts` hands over to the
// sweep.
import type { LiveEngine } from "./engine.js";
import type { LiveOperation, ValueKey } from "./operation.js";

/** Values written by operations that were called but not swept yet, and how often. */
export type PendingWrites = ReadonlyMap<ValueKey, number>;

export class Chain {
  /** The chain that it became part of. */
  declare joined: Chain | null;
  /** It begins with a write that was called, or with the initial value. */
  declare rooted: boolean;
  /** Least return; Infinity while nothing in it has returned. */
  declare firstReturn: number;
  declare greatestCall: number;
  /** The value that its last cas leaves. */
  declare tail: Generation;
  declare past: boolean;

  constructor(only: Generation, called: number) {
    this.joined = null;
    this.rooted = false;
    this.firstReturn = Infinity;
    this.greatestCall = called;
    this.tail = only;
    this.past = false;
  }
}

/** One period in which a value was current. */
export class Generation {
  declare readonly value: ValueKey;
  declare chain: Chain;
  /** The values before and after it, by cas; null at the ends and where they are forgotten. */
  declare previous: Generation | null;
  declare next: Generation | null;
  declare hasWriter: boolean;
  /** Its writer, where that is of unknown outcome: it never returns. */
  declare unknownWriter: LiveOperation | null;
  /** How many open operations write or observe it. */
  declare open: number;
  /** Something after it in its chain has returned. */
  declare left: boolean;

  /** A chain of its own. */
  constructor(value: ValueKey, called: number) {
    this.value = value;
    this.chain = new Chain(this, called);
    this.previous = null;
    this.next = null;
    this.hasWriter = false;
    this.unknownWriter = null;
    this.open = 0;
    this.left = false;
  }
}

/** An unknown write that was not observed yet, with the number of equal ones. */
export interface DormantWrite {
  readonly operation: LiveOperation;
  count: number;
}

export class Zones implements LiveEngine {
  readonly #pending: PendingWrites;
  readonly #current = new Map<ValueKey, Generation>();
  readonly #dormant = new Map<ValueKey, DormantWrite[]>();
  /** Open operations of known outcome. `openAt` is their index here. */
  readonly #open: LiveOperation[] = [];
  /** Chains with a return that are not past, in order of their first return. */
  readonly #begun: Chain[] = [];
  /** Among chains with a return: the one with the greatest call, and the second greatest call. */
  #top: Chain;
  #second = -Infinity;

  constructor(initial: ValueKey, pending: PendingWrites) {
    this.#pending = pending;
    const first = new Generation(initial, -Infinity);
    first.hasWriter = true;
    first.chain.rooted = true;
    first.chain.firstReturn = -Infinity;
    this.#current.set(initial, first);
    this.#begun.push(first.chain);
    this.#top = first.chain;
  }

  get held(): number {
    return this.#current.size + this.#dormant.size;
  }

  /** Whether `call` can handle this operation. */
  admits(operation: LiveOperation): boolean {
    const { word, value, expected } = operation;
    if (word === "not" || word === "replace") return false;
    if (word === "read") return this.#hasOneSource(value);
    const waiting = this.#observable(value);
    if (operation.outcome === "info") {
      if (word !== "cas" || waiting === null || waiting.hasWriter) return true;
    } else if (waiting?.hasWriter === true) {
      // A second writer of an observable value would make its reads ambiguous.
      return false;
    }
    return word === "write" || this.#hasOneSource(expected, value, waiting === null ? null : chainOf(waiting));
  }

  call(operation: LiveOperation): void {
    const { word, value, expected, callNs } = operation;
    if (operation.outcome === "info") {
      this.#callUnknown(operation);
      return;
    }
    const observed = word === "write" ? null : this.#observe(word === "cas" ? expected : value, callNs, word === "cas");
    const written = word === "read" ? null : this.#write(value, callNs);
    if (observed !== null && written !== null) this.#link(observed, written, callNs);
    else if (written !== null) chainOf(written).rooted = true;
    if (observed !== null) observed.open += 1;
    if (written !== null) written.open += 1;
    operation.observed = observed;
    operation.written = written;
    operation.openAt = this.#open.push(operation) - 1;
  }

  return(operation: LiveOperation): boolean {
    if (this.#open[operation.openAt] !== operation || operation.returnNs === null)
      throw new Error("invariant: an operation returns that was not called");
    this.#close(operation);
    const { observed, written } = operation;
    const last = written ?? observed;
    if (last === null) throw new Error("invariant: an operation that touches no value");
    const chain = chainOf(last);
    if (!chain.rooted) return false;
    if (chain.firstReturn === Infinity) this.#begin(chain, operation.returnNs);
    if (observed !== null) observed.open -= 1;
    if (written !== null) written.open -= 1;
    for (let at = last.previous; at !== null && !at.left; at = at.previous) at.left = true;
    // Forget the values that were just left and have no open operation, back to the chain's start.
    for (let at: Generation | null = last; at !== null;) {
      const { previous }: Generation = at;
      this.#forgetIfPast(at);
      at = previous;
    }
    if (observed !== null) this.#forgetIfPast(observed);
    return true;
  }

  /** Removes an open operation by moving the last one into its place. */
  #close({ openAt }: LiveOperation): void {
    const last = this.#open.pop();
    if (last === undefined || openAt === this.#open.length) return;
    this.#open[openAt] = last;
    last.openAt = openAt;
  }

  /**
   * Whether the value has at most one possible writer, and so has each value that writer needs.
   * `written` is the observer's own write. `waiting` is the chain that this write would explain,
   * which the observer must not depend on.
   */
  #hasOneSource(value: ValueKey, written: ValueKey | null = null, waiting: Chain | null = null): boolean {
    // More steps than dormant values mean a cycle of cas. A cycle explains nothing yet, but a later
    // write of one of its values may start it.
    let at = value;
    for (let step = 0; step <= this.#dormant.size; step++) {
      const dormant = this.#dormant.get(at) ?? [];
      const present = this.#observable(at);
      if ((present !== null && chainOf(present) === waiting) || (step > 0 && at === written)) return false;
      const hasWriter = present?.hasWriter === true;
      const others = (this.#pending.get(at) ?? 0) + (at === written ? 1 : 0) + (hasWriter ? 1 : 0);
      if (dormant.length + others > 1) return false;
      const [write] = dormant;
      if (write === undefined || write.operation.word === "write") return true;
      at = write.operation.expected;
    }
    return false;
  }

  /** The generation that an operation called now may observe. */
  #observable(value: ValueKey): Generation | null {
    const generation = this.#current.get(value);
    if (generation === undefined || generation.left) return null;
    return chainOf(generation).past ? null : generation;
  }

  #write(value: ValueKey, now: number): Generation {
    const generation = this.#observable(value) ?? this.#newGeneration(value, now);
    generation.hasWriter = true;
    const chain = chainOf(generation);
    chain.greatestCall = now;
    return generation;
  }

  #newGeneration(value: ValueKey, now: number): Generation {
    const generation = new Generation(value, now);
    this.#current.set(value, generation);
    return generation;
  }

  /**
   * Records that a value is observed now.
   * If one unknown write explains it, that write happened, and so did the writes that it needs.
   * `leaving`: the observer is a cas, and only one cas can leave a generation.
   */
  #observe(value: ValueKey, now: number, leaving: boolean): Generation {
    const observed = this.#take(value, now, leaving);
    this.#wake(observed, now);
    this.#touch(chainOf(observed), now);
    return observed;
  }

  #take(value: ValueKey, now: number, leaving: boolean): Generation {
    const generation = this.#observable(value);
    if (generation === null || (leaving && generation.next !== null)) return this.#newGeneration(value, now);
    return generation;
  }

  #wake(observed: Generation, now: number): void {
    for (let generation = observed; !generation.hasWriter;) {
      const [write, ...others] = this.#dormant.get(generation.value) ?? [];
      if (write === undefined || others.length > 0) return;
      const { operation } = write;
      write.count -= 1;
      if (write.count === 0) this.#dormant.delete(generation.value);
      generation.hasWriter = true;
      generation.unknownWriter = operation;
      if (operation.word === "write") {
        chainOf(generation).rooted = true;
        return;
      }
      const from = this.#take(operation.expected, now, true);
      this.#link(from, generation, now);
      generation = from;
    }
  }

  #link(from: Generation, to: Generation, now: number): void {
    if (from.next !== null || to.previous !== null)
      throw new Error("invariant: a value has one cas from it and one to it");
    const head = chainOf(from);
    const rest = chainOf(to);
    if (head === rest) throw new Error("invariant: a chain has a beginning and an end");
    from.next = to;
    to.previous = from;
    if (rest.firstReturn !== Infinity) throw new Error("invariant: a chain begins before its first write");
    rest.joined = head;
    head.tail = rest.tail;
    this.#touch(head, now);
  }

  /** Records a call in a chain. */
  #touch(chain: Chain, now: number): void {
    const { greatestCall } = this.#top;
    chain.greatestCall = now;
    if (chain.firstReturn === Infinity) return;
    if (chain !== this.#top) this.#second = Math.max(this.#second, greatestCall);
    this.#top = chain;
    this.#forgetPastChains();
  }

  /** Records a chain's first return. */
  #begin(chain: Chain, now: number): void {
    chain.firstReturn = now;
    this.#begun.push(chain);
    if (chain.greatestCall > this.#top.greatestCall) {
      this.#second = this.#top.greatestCall;
      this.#top = chain;
    } else this.#second = Math.max(this.#second, chain.greatestCall);
    this.#forgetPastChains();
  }

  #greatestCallBut(chain: Chain): number {
    return chain === this.#top ? this.#second : this.#top.greatestCall;
  }

  #forgetPastChains(): void {
    const begun = this.#begun;
    const { greatestCall } = this.#top;
    let kept = 0;
    let at = 0;
    for (; at < begun.length; at++) {
      const chain = begun[at];
      if (chain === undefined || chain.firstReturn >= greatestCall) break;
      if (this.#greatestCallBut(chain) <= chain.firstReturn) begun[kept++] = chain;
      else this.#pass(chain);
    }
    if (kept === at) return;
    for (; at < begun.length; at++) {
      const chain = begun[at];
      if (chain !== undefined) begun[kept++] = chain;
    }
    begun.length = kept;
  }

  /** Marks a chain as past: no later call can join it. */
  #pass(chain: Chain): void {
    chain.past = true;
    for (let value: Generation | null = chain.tail; value !== null;) {
      const { previous }: Generation = value;
      this.#forgetIfPast(value);
      value = previous;
    }
  }

  #forgetIfPast(generation: Generation): void {
    if (generation.open > 0 || (!generation.left && !chainOf(generation).past)) return;
    if (this.#current.get(generation.value) === generation) this.#current.delete(generation.value);
    if (generation.next !== null) generation.next.previous = generation.previous;
    if (generation.previous !== null) generation.previous.next = generation.next;
  }

  #callUnknown(operation: LiveOperation): void {
    const { value } = operation;
    const known = this.#dormant.get(value);
    const same = known?.find(
      (write) => write.operation.word === operation.word && write.operation.expected === operation.expected,
    );
    if (same !== undefined) same.count += 1;
    else if (known !== undefined) known.push({ operation, count: 1 });
    else this.#dormant.set(value, [{ operation, count: 1 }]);
    const waiting = this.#observable(value);
    if (waiting === null || waiting.hasWriter) return;
    this.#wake(waiting, operation.callNs);
    // The write's own call belongs to the chain too, even if it is later than every observer's.
    if (waiting.hasWriter) this.#touch(chainOf(waiting), operation.callNs);
  }

  // Accessors for seeds.ts.

  /** Chains with a return that could be the last one now. */
  get lastChains(): readonly Chain[] {
    return this.#begun.filter((chain) => this.#greatestCallBut(chain) <= chain.firstReturn);
  }

  get openOperations(): Iterable<LiveOperation> {
    return this.#open;
  }

  get dormantWrites(): Iterable<readonly DormantWrite[]> {
    return this.#dormant.values();
  }
}

export function chainOf(generation: Generation): Chain {
  let { chain } = generation;
  while (chain.joined !== null) chain = chain.joined;
  generation.chain = chain;
  return chain;
}
