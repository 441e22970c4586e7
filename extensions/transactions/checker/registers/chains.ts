// Groups the versions of each register into chains (Tan and others, "Cobra", 2020). A version is a value that a
// committed transaction left in a key; see accesses.ts.
//
// From parallel snapshot isolation up, lost updates are forbidden. So a transaction that reads a key and then writes it
// makes the very next version. A chain begins with the initial value or with a blind write (one without such a read),
// and goes on through these updates:
//
//   chain a:  T1 writes 1  →  T2 reads 1, writes 2  →  T3 reads 2, writes 3
//   chain b:  T4 writes 7  →  T5 reads 7, writes 8
//
// Chains of one key cannot interleave. So a search need only find out whether all of a precedes all of b, or the
// reverse.
import { indicesBelow } from "../../../../history/index.js";
import { sortByTime } from "../../../../checker/index.js";
import { emptyColumn, lastValueOf, roles } from "../common/facts.js";
import { positionsIn } from "../common/graph.js";
import {
  groupsOf,
  knownGraph,
  sessionsFrom,
  type Accesses,
  type Requirement,
  type Groups,
  type Vertices,
} from "./accesses.js";
import type { ProofGraph } from "./proof-graph.js";

/**
 * The edge that an order of two chains implies: if chain a precedes chain b, vertex `from[a]` precedes vertex `to[b]`.
 */
export interface Link {
  readonly from: Int32Array;
  readonly to: Int32Array;
}

/**
 * Versions are numbered by the step that wrote them, and the initial values of the keys follow after the last step.
 * The chains with numbers below `count` begin with a blind write. The chains of the initial values follow, by key.
 * The history must have no lost update and no non-repeatable read.
 */
export class Chains {
  readonly count: number;
  readonly vertices: Vertices;
  readonly graph: ProofGraph;
  /** By chain: its key. */
  readonly key: Int32Array;
  /**
   * The rw edge between two chains. It begins at a vertex that follows all readers of the earlier chain's last version,
   * and ends at the commit of the later chain's first writer.
   */
  readonly rw: Link;
  /**
   * The ww edge between two chains: from the earlier chain's last commit to the snapshot of the later one's first
   * writer.
   */
  readonly ww: Link;
  /** Whichever of the links `rw` and `ww` an order of two chains adds to the graph at this level. */
  readonly links: readonly Link[];
  /** By step of a read: the version that it shows. */
  readonly versionOf: Int32Array;
  /** By version: its chain. */
  readonly chainOf: Int32Array;
  /** By version: the next version in its chain, or -1. */
  readonly next: Int32Array;
  /** By version: the reads that return it. */
  readonly #reads: Groups;
  /** By version: the read of it by the transaction that writes the next version, or -1. */
  readonly #updatingRead: Int32Array;
  /** By chain: its first version. */
  readonly #head: Int32Array;

  constructor(
    readonly accesses: Accesses,
    requirement: Requirement,
  ) {
    const { history, shownWrite, role } = accesses;
    const { key, keyCount } = history;
    const versionCount = shownWrite.length + keyCount;
    const reads = accesses.reads.filter((read) => role[read] === roles.externalRead);
    this.versionOf = shownWrite.map((write, read) => (write < 0 ? shownWrite.length + (key[read] ?? 0) : write));
    this.#reads = groupsOf(reads, this.versionOf, versionCount);
    this.chainOf = emptyColumn(versionCount);
    this.next = emptyColumn(versionCount);
    this.#updatingRead = emptyColumn(versionCount);

    const firstVersions = this.#joinUpdates(reads);
    this.count = firstVersions.length;
    for (let initial = shownWrite.length; initial < versionCount; initial++) firstVersions.push(initial);
    this.#head = new Int32Array(firstVersions);
    this.key = this.#head.map((head, chain) => (chain < this.count ? (key[head] ?? 0) : chain - this.count));
    const lastVersions = this.#head.map((head, chain) => this.#markChain(head, chain));

    this.vertices = likelyOrder(accesses, requirement.forbids === "G-nonadjacent");
    const { snapshot, commit } = this.vertices;
    const helpers = lastVersions.filter((tail) => this.#readCount(tail) > 1).length;
    this.graph = knownGraph(accesses, requirement, this.vertices, helpers);
    const verticesOf = (column: Int32Array, versions: Int32Array) =>
      versions.map((version) => this.vertexOf(column, version));
    this.ww = { from: verticesOf(commit, lastVersions), to: verticesOf(snapshot, this.#head) };
    this.rw = { from: this.#gatherReaders(lastVersions), to: verticesOf(commit, this.#head) };

    // For serializability (G2-item), the rw edge suffices, because it implies the ww edge. Parallel snapshot isolation
    // (G-single) has no rw edges in its graph (see `ParallelSchedule`). Snapshot isolation needs both.
    const { forbids } = requirement;
    if (forbids === "G2-item") this.links = [this.rw];
    else if (forbids === "G-single") this.links = [this.ww];
    else this.links = [this.rw, this.ww];
    if (forbids !== "G-single") this.#linkWithinChains(reads);
    this.#linkInitialValues();
  }

  /**
   * The vertex of a step's transaction in `column`, which has snapshots or commits. Returns -1 for an initial value.
   */
  vertexOf(column: Int32Array, step: number): number {
    const { transactionOf } = this.accesses;
    return step < transactionOf.length ? (column[transactionOf[step] ?? 0] ?? 0) : -1;
  }

  /**
   * The steps that an explanation needs to show this chain: its writes, the reads by which each update follows the
   * version before it, and the read of its last version if there is exactly one.
   */
  stepsOf(chain: number): number[] {
    let version = this.#head[chain] ?? 0;
    const steps = chain < this.count ? [version] : [];
    for (; this.next[version] !== -1; version = this.next[version] ?? 0) steps.push(...this.updateOf(version));
    if (this.#readCount(version) === 1) steps.push(this.#reads.items[this.#reads.first[version] ?? 0] ?? 0);
    return steps;
  }

  /** The two steps of the transaction that overwrites a version: its read of that version, and its write. */
  updateOf(version: number): number[] {
    return [this.#updatingRead[version] ?? -1, this.next[version] ?? -1];
  }

  #readCount(version: number): number {
    return (this.#reads.first[version + 1] ?? 0) - (this.#reads.first[version] ?? 0);
  }

  /** Links each version to the update that overwrites it. Returns the blind writes, which begin chains. */
  #joinUpdates(reads: Int32Array): number[] {
    const { history, writes, transactionOf } = this.accesses;
    const lastRead = emptyColumn(history.keyCount);
    const blind: number[] = [];
    let index = 0;
    for (const write of writes) {
      for (; index < reads.length && (reads[index] ?? 0) < write; index++)
        lastRead[history.key[reads[index] ?? 0] ?? 0] = reads[index] ?? 0;
      const read = lastRead[history.key[write] ?? 0] ?? -1;
      if (read < 0 || transactionOf[read] !== transactionOf[write]) blind.push(write);
      else {
        this.next[this.versionOf[read] ?? 0] = write;
        this.#updatingRead[this.versionOf[read] ?? 0] = read;
      }
    }
    return blind;
  }

  /** Fills `chainOf` for the chain that begins with the version `head`. Returns its last version. */
  #markChain(head: number, chain: number): number {
    for (let version = head; ; version = this.next[version] ?? 0) {
      this.chainOf[version] = chain;
      if (this.next[version] === -1) return version;
    }
  }

  /**
   * For each of these versions, a vertex that comes after its writer and all its readers. That is the writer's commit
   * if nobody reads it, and the reader's snapshot if there is one reader. For several readers it is a helper vertex,
   * which stands for no transaction and gets an edge from each reader.
   */
  #gatherReaders(versions: Int32Array): Int32Array {
    const { snapshot, commit } = this.vertices;
    const { first, items } = this.#reads;
    let helper = this.vertices.count;
    return versions.map((version) => {
      if (this.#readCount(version) === 0) return this.vertexOf(commit, version);
      if (this.#readCount(version) === 1) return this.vertexOf(snapshot, items[first[version] ?? 0] ?? 0);
      for (let index = first[version] ?? 0; index < (first[version + 1] ?? 0); index++)
        this.graph.link(this.vertexOf(snapshot, items[index] ?? 0), helper, items[index]);
      return helper++;
    });
  }

  /** Adds an rw edge from each reader of a version to the writer of the next version in the chain. */
  #linkWithinChains(reads: Int32Array): void {
    const { snapshot, commit } = this.vertices;
    this.graph.explainNext((read, version) => ({ steps: [read, ...this.updateOf(version)], edges: [] }));
    for (const read of reads) {
      const version = this.versionOf[read] ?? 0;
      if (this.next[version] !== -1 && this.#updatingRead[version] !== read)
        this.graph.link(this.vertexOf(snapshot, read), this.vertexOf(commit, this.next[version] ?? 0), read, version);
    }
  }

  /** Puts the chain of each key's initial value before all other chains of the key. */
  #linkInitialValues(): void {
    this.graph.explainNext((initial, write) => ({ steps: [...this.stepsOf(initial), write], edges: [] }));
    for (const { from, to } of this.links)
      for (let chain = 0; chain < this.count; chain++) {
        const initial = this.count + (this.key[chain] ?? 0);
        if (from[initial] !== -1) this.graph.link(from[initial] ?? 0, to[chain] ?? 0, initial, this.#head[chain]);
      }
  }
}

/**
 * Numbers the vertices in the order in which they probably happened, which `topologicalOrder` stays close to.
 * This guess only affects the speed. A writer probably committed when it returned, or when the first reader of its
 * value did, if that was earlier. A transaction without writes is placed as early as its edges allow.
 * With `hasSnapshots`, each transaction has two vertices, its snapshot and its commit.
 */
function likelyOrder(accesses: Accesses, hasSnapshots: boolean): Vertices {
  const { history, writes, transactionOf, firstReadOf } = accesses;
  const { callNs, returnNs } = history.time === "none" ? evenPace(accesses) : history;
  const verticesEach = hasSnapshots ? 2 : 1;
  const times = new Float64Array(verticesEach * history.count).fill(-Number.MAX_VALUE);
  const commitNs = returnNs.slice();

  for (const write of writes) {
    const writer = transactionOf[write] ?? 0;
    const read = firstReadOf[lastValueOf(history, write)] ?? -1;
    if (read >= 0) commitNs[writer] = Math.min(commitNs[writer] ?? 0, returnNs[transactionOf[read] ?? 0] ?? 0);
    times[verticesEach * writer] = (returnNs[writer] === Infinity ? commitNs : callNs)[writer] ?? 0;
    times[verticesEach * writer + verticesEach - 1] = commitNs[writer] ?? 0;
  }

  const order = indicesBelow(times.length);
  sortByTime(order, times);
  const vertex = positionsIn(order);
  const column = (offset: number) =>
    indicesBelow(history.count).map((transaction) => vertex[verticesEach * transaction + offset] ?? 0);
  return { count: times.length, snapshot: column(0), commit: column(verticesEach - 1) };
}

/** Makes up times for a history without a clock. Each session's transactions are spread evenly between 0 and 1. */
function evenPace({ previousInSession }: Accesses): { callNs: Float64Array; returnNs: Float64Array } {
  const sessions = sessionsFrom(previousInSession);
  const lengths = new Int32Array(sessions.length);
  const ordinals = sessions.map((session) => {
    const ordinal = (lengths[session] ?? 0) + 1;
    lengths[session] = ordinal;
    return ordinal;
  });
  const times = Float64Array.from(
    sessions,
    (session, transaction) => (ordinals[transaction] ?? 0) / ((lengths[session] ?? 0) + 1),
  );
  return { callNs: times, returnNs: times };
}
