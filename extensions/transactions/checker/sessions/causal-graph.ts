// The graph of which writes depend on which. A write may depend on the earlier writes of its session, on the writes that
// its session has read, or on both, and then also on all that those depend on.
//
//   session A   put question ─┐
//   session B                 └─▶ get question ──▶ put answer        the answer depends on the question
//
// The nodes are the steps (see session-steps.ts), and each has at most two parents, so the graph takes linear space:
//
//   node      first parent                     second parent
//   write     the session's earlier writes     the session's previous read
//   read      the session's previous read      the writes that it shows
//   helper    a group of writes                one more write
//
// So a read stands for all that its session has read up to there. A helper stands for a group of writes, such as those
// of one transaction, or the elements of a list.
import type { Budget } from "../../../../checker/index.js";
import { emptyColumn, lastValueOf, valuesOf } from "../common/facts.js";
import { groupsOf, type Groups } from "../registers/accesses.js";
import type { SessionSteps } from "./session-steps.js";

/** The earlier steps of its session on which a write depends. */
export type Dependencies = "writes" | "reads" | "reads and writes";

/** Searches charge the budget one unit for this many visited nodes, because a visit takes only nanoseconds. */
export const visitsPerUnit = 16;

/** The positions of a node before the topological sort has reached it, and while the sort visits its ancestors. */
const unvisited = -1;
const onPath = -2;

export class CausalGraph {
  /** By node: its two parents, or -1. */
  readonly firstParent: Int32Array;
  readonly secondParent: Int32Array;
  /** By node: its position in a topological order that stays close to the order of the calls. */
  readonly position: Int32Array;
  /** By position: the node. */
  readonly nodeAt: Int32Array;
  /**
   * A chain (see `chain`) that leads from a write back to itself, or null if the graph has no cycle.
   * A graph with a cycle has no positions, and answers no questions.
   */
  readonly cycle: readonly number[] | null;

  /** By value of a list: the node for the committed appends up to that element, or -1. */
  readonly #prefixOf: Int32Array;
  #nodeCount: number;
  /** By node: the last search of `dependsOn` that visited it. */
  readonly #visitedBy: Int32Array;
  /** By write: the search that has looked for it in vain so far, or 0. */
  readonly #searchFor: Int32Array;
  #searches = 0;

  constructor(
    readonly steps: SessionSteps,
    dependencies: Dependencies,
    private readonly budget: Budget,
  ) {
    const { history } = steps.facts;
    const stepCount = steps.source.length;
    const listElements = history.model === "list-append" ? history.valueCount : 0;
    const writesInGroups = history.firstStep.every((step, index) => step === index) ? 0 : history.valueCount;
    const maxNodes = stepCount + listElements + writesInGroups;

    this.firstParent = emptyColumn(maxNodes);
    this.secondParent = emptyColumn(maxNodes);
    this.position = new Int32Array(maxNodes).fill(unvisited);
    this.nodeAt = new Int32Array(maxNodes);
    this.#prefixOf = emptyColumn(listElements);
    this.#nodeCount = stepCount;
    this.#visitedBy = new Int32Array(maxNodes);
    this.#searchFor = new Int32Array(stepCount);

    if (listElements > 0) this.#linkLists();
    this.#linkSessions(dependencies);
    this.cycle = this.#sort();
  }

  /** The node for the writes that a read shows, or a negative number if it shows none. */
  shownBy(read: number): number {
    const { facts, source } = this.steps;
    if (facts.history.model === "rw-register") return source[read] ?? -1;
    return this.#prefixOf[lastValueOf(facts.history, read)] ?? -1;
  }

  /** The writes, grouped by key and in the order of their positions. */
  writesByKey(): Groups {
    const { isVersion, facts } = this.steps;
    const writes = new Int32Array(isVersion.length);
    let count = 0;
    for (let position = 0; position < this.#nodeCount; position++) {
      const write = this.nodeAt[position] ?? 0;
      if (isVersion[write] === 1) writes[count++] = write;
    }
    return groupsOf(writes.subarray(0, count), facts.history.key, facts.history.keyCount);
  }

  /**
   * Whether the write `later` depends on the write `earlier`. The search visits only the nodes between their positions.
   * Searches for the same `earlier` skip the nodes from which it has already proved unreachable.
   */
  dependsOn(later: number, earlier: number): boolean {
    const { position, firstParent, secondParent } = this;
    const limit = position[earlier] ?? 0;
    if ((position[later] ?? 0) <= limit) return false;

    this.#searchFor[earlier] ||= ++this.#searches;
    const search = this.#searchFor[earlier] ?? 0;
    const pending = [later];
    let visits = 0;
    let node = pending.pop();
    for (; node !== undefined && node !== earlier; node = pending.pop()) {
      if (node < 0 || (position[node] ?? 0) < limit || this.#visitedBy[node] === search) continue;
      this.#visitedBy[node] = search;
      pending.push(secondParent[node] ?? -1, firstParent[node] ?? -1);
      visits += 1;
    }
    this.budget.spend(Math.floor(visits / visitsPerUnit));

    // A search that succeeds has left nodes half explored, so a later search must not skip them.
    if (node === earlier) this.#searchFor[earlier] = 0;
    return node === earlier;
  }

  /**
   * Explains why the step `end` depends on `write`, with as few changes of session as possible. Returns a chain of steps
   * from `write` to `end`, in which each step either is a read that shows the step before it, or follows that step in
   * the same session. The search begins at `starts`, which are `end` or earlier steps of its session.
   */
  chain(write: number, end: number, starts: readonly number[] = [end]): readonly number[] {
    const { position, firstParent, secondParent } = this;
    const { isWrite } = this.steps.facts.history;
    // For each node that the search has reached: the child from which it came, or -1 for a start.
    const childOf = new Map<number, number>();

    // Each round visits all that is one more read away from the starts.
    let round = starts.map((node) => ({ node, child: -1 }));
    while (round.length > 0 && !childOf.has(write)) {
      const nextRound: typeof round = [];
      for (const { node, child } of round) {
        if (node < 0 || childOf.has(node) || (position[node] ?? 0) < (position[write] ?? 0)) continue;
        childOf.set(node, child);
        round.push({ node: firstParent[node] ?? -1, child: node });
        (isWrite[node] === 0 ? nextRound : round).push({ node: secondParent[node] ?? -1, child: node });
      }
      round = nextRound;
    }
    if (!childOf.has(write))
      throw new Error("the checker expected a chain of dependencies between two transactions, but found none");

    const path: number[] = [];
    for (let node = write; node >= 0; node = childOf.get(node) ?? -1) path.push(node);
    return this.#chainOf([...path, end]);
  }

  /** Shortens a path, in which each node is a parent of the next, to its ends and the writes that are read on it. */
  #chainOf(path: readonly number[]): readonly number[] {
    const { isWrite } = this.steps.facts.history;
    let latestWrite = path[0] ?? 0;
    const chain = [latestWrite];
    for (const [index, node] of path.entries()) {
      if (isWrite[node] === 1) latestWrite = node;
      else if (isWrite[node] === 0 && this.secondParent[node] === path[index - 1]) chain.push(latestWrite, node);
    }
    chain.push(path.at(-1) ?? 0);
    return chain.filter((step, index) => step !== chain[index - 1]);
  }

  /** Returns a node for the writes of `group`, which may be -1, together with one more write. */
  #withWrite(group: number, write: number): number {
    if (group < 0) return write;
    const helper = this.#nodeCount++;
    this.firstParent[helper] = group;
    this.secondParent[helper] = write;
    return helper;
  }

  #linkLists(): void {
    const { facts, isVersion } = this.steps;
    for (const read of facts.longestRead) {
      let prefix = -1;
      for (const value of read < 0 ? [] : valuesOf(facts.history, read)) {
        const write = facts.writeOf[value] ?? -1;
        if (isVersion[write] === 1) prefix = this.#withWrite(prefix, write);
        this.#prefixOf[value] = prefix;
      }
    }
  }

  #linkSessions(dependencies: Dependencies): void {
    const { facts, isVersion } = this.steps;
    const { count, firstStep, isWrite } = facts.history;
    // By transaction: the nodes for all reads, and for all writes, of its session up to its end.
    const readsUpTo = emptyColumn(count);
    const writesUpTo = emptyColumn(count);

    for (let transaction = 0; transaction < count; transaction++) {
      const previous = facts.previousInSession[transaction] ?? -1;
      const earlierWrites = previous < 0 || dependencies === "reads" ? -1 : (writesUpTo[previous] ?? -1);
      let reads = previous < 0 ? -1 : (readsUpTo[previous] ?? -1);
      // The writes of one transaction do not depend on each other, because a database may apply them in any order.
      let ownWrites = -1;

      for (let step = firstStep[transaction] ?? 0; step < (firstStep[transaction + 1] ?? 0); step++) {
        if (isWrite[step] === 0) {
          this.firstParent[step] = reads;
          this.secondParent[step] = Math.max(this.shownBy(step), -1);
          reads = step;
        } else if (isVersion[step] === 1) {
          this.firstParent[step] = earlierWrites;
          this.secondParent[step] = dependencies === "writes" ? -1 : reads;
          ownWrites = this.#withWrite(ownWrites, step);
        }
      }

      readsUpTo[transaction] = reads;
      writesUpTo[transaction] = ownWrites < 0 ? earlierWrites : ownWrites;
    }
  }

  /** Fills `position` and `nodeAt` by a depth-first search. Returns the chain of a cycle, or null if there is none. */
  #sort(): readonly number[] | null {
    const { position, nodeAt, firstParent, secondParent } = this;
    const isPending = (node: number): boolean => node >= 0 && (position[node] ?? 0) < 0;
    // Each node of the path is a parent of the one before it.
    const path: number[] = [];
    let placed = 0;

    for (let root = 0; root < this.#nodeCount; root++) {
      if (position[root] === unvisited) path.push(root);
      while (path.length > 0) {
        const node = path[path.length - 1] ?? 0;
        const first = firstParent[node] ?? -1;
        const parent = isPending(first) ? first : (secondParent[node] ?? -1);
        position[node] = onPath;

        if (!isPending(parent)) {
          position[node] = placed;
          nodeAt[placed++] = node;
          path.pop();
        } else if (position[parent] === onPath) return this.#chainOfCycle(path.slice(path.indexOf(parent)).reverse());
        else path.push(parent);
      }
    }
    return null;
  }

  /** `cycle` lists nodes of which each is a parent of the next, and the last is a parent of the first. */
  #chainOfCycle(cycle: readonly number[]): readonly number[] {
    const { isWrite } = this.steps.facts.history;
    const start = cycle.findIndex((node) => isWrite[node] === 1);
    return this.#chainOf([...cycle.slice(start), ...cycle.slice(0, start + 1)]);
  }
}
