// The writes that one session must see: those that it was told about, and all that they depend on (causal-graph.ts).
//
// A session's past soon holds nearly the whole history, so listing it for each of thousands of sessions would take
// quadratic time. But a read can miss only writes that are newer than the one that it returns, and those are mostly
// recent. So the past is explored lazily, from the newest node backwards, and only as far as a question needs. A
// session then costs about as much as the stretch of the history during which it was active.
import type { Budget } from "../../../../checker/index.js";
import { visitsPerUnit, type CausalGraph } from "./causal-graph.js";
import { SessionColumn } from "./session-steps.js";

export class SessionPast {
  /** By node: the last session in whose past it was found. */
  readonly #foundBy: Int32Array;
  #session = 1;
  /** The positions of the found nodes whose parents have not been visited. */
  readonly #frontier: MaxHeap;
  readonly #pending: number[] = [];
  /** The found writes that `takeWrite` has not returned yet, as a linked list for each key. */
  readonly #firstUntaken: SessionColumn;
  readonly #nextUntaken: Int32Array;

  constructor(
    private readonly graph: CausalGraph,
    private readonly budget: Budget,
  ) {
    this.#foundBy = new Int32Array(graph.position.length);
    this.#frontier = new MaxHeap(graph.position.length);
    this.#firstUntaken = new SessionColumn(graph.steps.facts.history.keyCount);
    this.#nextUntaken = new Int32Array(graph.steps.source.length);
  }

  /** Begins the next session, with an empty past. */
  clear(): void {
    this.#session += 1;
    this.#frontier.clear();
    this.#firstUntaken.clear();
  }

  /** Adds a node of the graph, and with it all its ancestors. A negative number is ignored. */
  add(node: number): void {
    if (this.#markAsFound(node)) this.#frontier.push(this.graph.position[node] ?? 0);
  }

  has(write: number): boolean {
    this.exploreDownTo(this.graph.position[write] ?? 0);
    return this.#foundBy[write] === this.#session;
  }

  /** Finds all nodes of the past whose position is at least `limit`. */
  exploreDownTo(limit: number): void {
    const { nodeAt, firstParent, secondParent } = this.graph;
    const pending = this.#pending;
    while (this.#frontier.largest > limit) pending.push(nodeAt[this.#frontier.pop()] ?? 0);

    let visits = 0;
    for (let node = pending.pop(); node !== undefined; node = pending.pop()) {
      this.#visit(firstParent[node] ?? -1, limit);
      this.#visit(secondParent[node] ?? -1, limit);
      visits += 1;
    }
    if (visits >= visitsPerUnit) this.budget.spend(Math.floor(visits / visitsPerUnit));
  }

  /** Returns a found write of the key that has not been taken before, or -1 if there is none. */
  takeWrite(key: number): number {
    const write = this.#firstUntaken.get(key);
    if (write >= 0) this.#firstUntaken.set(key, this.#nextUntaken[write] ?? -1);
    return write;
  }

  /** Makes `takeWrite` return a write that is not waiting for that already. */
  offerWrite(write: number): void {
    const key = this.graph.steps.facts.history.key[write] ?? 0;
    this.#nextUntaken[write] = this.#firstUntaken.get(key);
    this.#firstUntaken.set(key, write);
  }

  #visit(node: number, limit: number): void {
    if (!this.#markAsFound(node)) return;
    const position = this.graph.position[node] ?? 0;
    if (position > limit) this.#pending.push(node);
    else this.#frontier.push(position);
  }

  /** Returns whether the node is new to the past. */
  #markAsFound(node: number): boolean {
    if (node < 0 || this.#foundBy[node] === this.#session) return false;
    this.#foundBy[node] = this.#session;
    if (this.graph.steps.isVersion[node] === 1) this.offerWrite(node);
    return true;
  }
}

/** A binary heap of at most `capacity` whole numbers from 0. */
class MaxHeap {
  readonly #items: Int32Array;
  #length = 0;

  constructor(capacity: number) {
    this.#items = new Int32Array(capacity);
  }

  /** The largest number, or -1 if the heap is empty. */
  get largest(): number {
    return this.#length === 0 ? -1 : (this.#items[0] ?? -1);
  }

  clear(): void {
    this.#length = 0;
  }

  push(item: number): void {
    const items = this.#items;
    let index = this.#length++;
    while (index > 0 && (items[(index - 1) >> 1] ?? 0) < item) {
      items[index] = items[(index - 1) >> 1] ?? 0;
      index = (index - 1) >> 1;
    }
    items[index] = item;
  }

  /** Removes the largest number, and returns it. */
  pop(): number {
    const { largest } = this;
    const items = this.#items;
    const item = items[--this.#length] ?? 0;

    let index = 0;
    for (let child = 1; child < this.#length; child = 2 * index + 1) {
      if (child + 1 < this.#length && (items[child + 1] ?? 0) > (items[child] ?? 0)) child += 1;
      if ((items[child] ?? 0) <= item) break;
      items[index] = items[child] ?? 0;
      index = child;
    }
    items[index] = item;
    return largest;
  }
}
