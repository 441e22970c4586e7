// The rules about the dependencies of writes (causal-graph.ts), which reach across keys and sessions. They make up
// monotonic writes, writes follow reads and causal consistency:
//
// - A write takes effect after the writes of its key on which it depends.
// - A session that has read a write also sees the writes on which that one depends.
//
// The second rule leaves one case to monotonic reads. A session that reads the data, then the flag, and then misses the
// data, has observed the two writes in their order. Only its last read has gone back.
import { countWhile } from "../../../../common/index.js";
import type { Budget } from "../../../../checker/index.js";
import { emptyColumn, stepsIn } from "../common/facts.js";
import type { Groups } from "../registers/accesses.js";
import type { Age } from "./age.js";
import type { Breach } from "./breach.js";
import type { CausalGraph } from "./causal-graph.js";
import { SessionPast } from "./session-past.js";
import { eachSession, initialValue, noSource, SessionColumn, type SessionSteps } from "./session-steps.js";

/** Finds the writes that the history shows to be older than a write of the same key on which they depend. */
export function* reorderedWrites(graph: CausalGraph, budget: Budget): Generator<Breach> {
  const { rank, facts } = graph.steps;
  const { first, items: writes } = graph.writesByKey();
  const rankAt = (index: number): number => rank[writes[index] ?? 0] ?? NaN;
  // By index in `writes`: the lowest rank of the key's writes from there on.
  const lowestRank = new Float64Array(writes.length);

  for (let key = 0; key < facts.history.keyCount; key++) {
    const start = first[key] ?? 0;
    const end = first[key + 1] ?? 0;
    for (let index = end - 1, lowest = Infinity; index >= start; index--) {
      if (rankAt(index) < lowest) lowest = rankAt(index);
      lowestRank[index] = lowest;
    }

    for (let index = start; index < end; index++) {
      let laterIndex = index + 1;
      for (; laterIndex < end && (lowestRank[laterIndex] ?? 0) < rankAt(index); laterIndex++) {
        const earlier = writes[index] ?? 0;
        const later = writes[laterIndex] ?? 0;
        if (rankAt(laterIndex) < rankAt(index) && graph.dependsOn(later, earlier))
          yield { kind: "reordered write", key, prove: () => ({ chain: graph.chain(earlier, later), support: [] }) };
      }
      if (laterIndex > index + 1) budget.poll();
    }
  }
}

/**
 * Finds the reads that miss a write on which an earlier read of their session depends, unless the session may have seen
 * that write before. `graph` has the dependencies, and `age` decides what a read misses.
 */
export function* readsThatMissDependencies(graph: CausalGraph, age: Age, budget: Budget): Generator<Breach> {
  const { facts, sessions, source } = graph.steps;
  const { isWrite, key } = facts.history;
  const past = new SessionPast(graph, budget);
  const rivals = new Rivals(graph, age);
  // By write: a read of the session that returned it.
  const readOfWrite = new SessionColumn(source.length);

  for (const steps of eachSession(sessions)) {
    past.clear();
    readOfWrite.clear();

    for (const read of steps) {
      if (isWrite[read] === 1) continue;
      const returned = source[read] ?? initialValue;
      const readKey = key[read] ?? 0;
      past.exploreDownTo(rivals.firstPosition(read));

      // A write that this read may have seen needs no further check. The others stay for the next read of the key.
      const unseen: number[] = [];
      for (let write = past.takeWrite(readKey); write >= 0; write = past.takeWrite(readKey)) {
        if (write === returned || readOfWrite.get(write) >= 0) continue;
        if (endsBefore(graph.steps, read, write)) unseen.push(write);
        if (!age.isOlder(returned, write)) continue;

        const earlierReads = earlierReadsIfAllMiss(age, read, write);
        if (earlierReads !== null) yield missedWrite(graph, age, write, read, earlierReads);
      }
      for (const write of unseen) past.offerWrite(write);

      past.add(graph.shownBy(read));
      if (returned >= 0) readOfWrite.set(returned, read);
    }
  }
}

/**
 * Whether the clock shows that a read of a register cannot have seen a write, not even as an overwritten one.
 * A list needs no clock, because it shows all appends that the read has seen.
 */
function endsBefore({ facts: { history, transactionOf } }: SessionSteps, read: number, write: number): boolean {
  if (history.time === "none" || history.model === "list-append") return false;
  return (history.returnNs[transactionOf[read] ?? 0] ?? 0) < (history.callNs[transactionOf[write] ?? 0] ?? 0);
}

/** The session's reads of the key before `read` that could have seen `write`. Null if one of them does not miss it. */
function earlierReadsIfAllMiss(age: Age, read: number, write: number): readonly number[] | null {
  const { previousRead, source } = age.steps;
  const reads: number[] = [];
  for (let earlier = previousRead[read] ?? -1; earlier >= 0; earlier = previousRead[earlier] ?? -1) {
    if (endsBefore(age.steps, earlier, write)) break;
    const returned = source[earlier] ?? initialValue;
    if (returned === source[reads.at(-1) ?? read]) continue;
    if (!age.isOlder(returned, write)) return null;
    reads.push(earlier);
  }
  return followsReadWithoutSource(age.steps, read, write) ? null : reads;
}

/** Whether the session has read the key without a known source, and so may have seen `write`, before `read`. */
function followsReadWithoutSource(steps: SessionSteps, read: number, write: number): boolean {
  const { history, transactionOf, previousInSession } = steps.facts;
  const mayHaveSeen = (step: number): boolean =>
    step < read && history.isWrite[step] === 0 && history.key[step] === history.key[read];

  let transaction = transactionOf[read] ?? -1;
  for (; transaction >= 0; transaction = previousInSession[transaction] ?? -1) {
    const reads = stepsIn(history, transaction).filter(mayHaveSeen);
    if (reads.some((step) => endsBefore(steps, step, write))) return false;
    if (reads.some((step) => steps.source[step] === noSource)) return true;
  }
  return false;
}

/**
 * Finds the reads that break causal consistency. A read must see its causal past, which is all that its session has
 * written or read, and all that those writes depend on. It must not miss a write of that past. And the session must not
 * return to a write that was in the past of an earlier read, if that read returned another one.
 *
 * If no read does either, each session has an order of each key's writes that explains its reads: first the past of its
 * first read with the source last, then what the next read adds to that past with its source last, and so on.
 */
export function* readsAgainstCausality(graph: CausalGraph, age: Age, budget: Budget): Generator<Breach> {
  const { facts, sessions, source, nextRead } = graph.steps;
  const { isWrite, key } = facts.history;
  const past = new SessionPast(graph, budget);
  const rivals = new Rivals(graph, age);

  for (const steps of eachSession(sessions)) {
    past.clear();
    let lastWrite = -1;

    for (const step of steps) {
      if (isWrite[step] === 1) {
        past.add(step);
        lastWrite = step;
        continue;
      }

      const returned = source[step] ?? initialValue;
      const missed = missedInPast(past, age, step, rivals.firstPosition(step));
      if (missed >= 0) yield missedWrite(graph, age, missed, step, [], lastWrite);

      const next = nextRead[step] ?? -1;
      const returnedNext = source[next] ?? initialValue;
      if (returned >= 0 && returnedNext >= 0 && returnedNext !== returned && past.has(returnedNext)) {
        const starts = [graph.firstParent[step] ?? -1, lastWrite];
        const prove = () => ({ chain: [returned, step, next], support: graph.chain(returnedNext, step, starts) });
        yield { kind: "returned value", key: key[step] ?? 0, prove };
      }

      past.add(graph.shownBy(step));
    }
  }
}

/**
 * Returns a write of the past that the read misses, or -1. The writes that earlier reads of the key have been compared
 * with are left out, because missing one of them means returning to a replaced write. Only the one with the highest
 * rank stays, for a read that returns the initial value or a write with a lower rank.
 */
function missedInPast(past: SessionPast, age: Age, read: number, firstRivalPosition: number): number {
  const { facts, source } = age.steps;
  const key = facts.history.key[read] ?? 0;
  const returned = source[read] ?? initialValue;
  const positionOf = (write: number): number => age.graph?.position[write] ?? 0;
  past.exploreDownTo(firstRivalPosition);

  let highest = -1;
  for (let write = past.takeWrite(key); write >= 0; write = past.takeWrite(key)) {
    if (age.isShownOlder(returned, write)) return write;
    // If the source is new to the session, no write of the past depends on it, and that saves a search.
    const mayDepend = positionOf(write) >= firstRivalPosition && past.has(returned);
    if (mayDepend && age.isOlder(returned, write)) return write;
    highest = age.higherRanked(highest, write);
  }
  if (highest >= 0) past.offerWrite(highest);
  return -1;
}

/** `lastWrite` is the session's latest write before the read, if the read must see its dependencies too. */
function missedWrite(
  graph: CausalGraph,
  age: Age,
  write: number,
  read: number,
  earlierReads: readonly number[],
  lastWrite = -1,
): Breach {
  const { facts, source } = graph.steps;
  const proofOfMiss = (missingRead: number) => age.proof(source[missingRead] ?? initialValue, write);
  const prove = () => ({
    chain: graph.chain(write, read, [graph.firstParent[read] ?? -1, lastWrite]),
    support: [...proofOfMiss(read), ...earlierReads, ...earlierReads.flatMap(proofOfMiss)],
  });
  return { kind: "missed write", key: facts.history.key[read] ?? 0, prove };
}

/**
 * A rival that follows a write this many times more closely than a read follows the rival is tested by itself. If it is
 * concurrent with the write, the read needs no search of the long stretch in between. That matters on a key that is
 * seldom written, where the winner of two concurrent writes stays the right answer for a long time.
 */
const closenessOfRivals = 64;

/** The rivals of a write are the writes of its key that may be newer. A read can miss only rivals of its source. */
class Rivals {
  readonly #writes: Groups;
  /** By index in `#writes`: the highest rank of the key's writes up to there. */
  readonly #highestRank: Float64Array;
  /** By write: the index in `#writes` of the first later write that may depend on it. */
  readonly #firstDependent: Int32Array;
  /** By write: 1 if that later write is known to depend on it. */
  readonly #isConfirmed: Uint8Array;

  constructor(
    private readonly graph: CausalGraph,
    private readonly age: Age,
  ) {
    const { rank, facts } = graph.steps;
    this.#writes = graph.writesByKey();
    const { first, items } = this.#writes;
    this.#highestRank = new Float64Array(items.length);
    this.#firstDependent = emptyColumn(rank.length);
    this.#isConfirmed = new Uint8Array(rank.length);

    for (let key = 0; key < facts.history.keyCount; key++) {
      let highest = -Infinity;
      for (let index = first[key] ?? 0; index < (first[key + 1] ?? 0); index++) {
        const write = items[index] ?? 0;
        if ((rank[write] ?? NaN) > highest) highest = rank[write] ?? NaN;
        this.#highestRank[index] = highest;
        this.#firstDependent[write] = index + 1;
      }
    }
  }

  /** A position before which the read misses no write, or Infinity if it misses none at all. */
  firstPosition(read: number): number {
    const { facts, source } = this.graph.steps;
    const key = facts.history.key[read] ?? 0;
    const start = this.#writes.first[key] ?? 0;
    const end = this.#writes.first[key + 1] ?? 0;
    const returned = source[read] ?? initialValue;

    const index = returned < 0 ? start : this.#firstOutranking(returned, start, this.#skipConcurrent(read, end));
    return index === end ? Infinity : this.#positionAt(index);
  }

  #positionAt(index: number): number {
    return this.graph.position[this.#writes.items[index] ?? 0] ?? 0;
  }

  /** The index of the first write that may depend on the read's source, or `end`. */
  #skipConcurrent(read: number, end: number): number {
    const { position, steps } = this.graph;
    const write = steps.source[read] ?? 0;

    let index = this.#firstDependent[write] ?? end;
    while (index < end && this.#isConfirmed[write] === 0) {
      const rivalPosition = this.#positionAt(index);
      const distanceToRival = rivalPosition - (position[write] ?? 0);
      if (closenessOfRivals * distanceToRival > (position[read] ?? 0) - rivalPosition) break;

      if (this.age.isOlder(write, this.#writes.items[index] ?? 0)) this.#isConfirmed[write] = 1;
      else index += 1;
    }
    this.#firstDependent[write] = index;
    return index;
  }

  /** The first index from `start` to before `end` whose write has a higher rank than `write`, or else `end`. */
  #firstOutranking(write: number, start: number, end: number): number {
    const rank = this.graph.steps.rank[write] ?? NaN;
    const isOutrankedAt = (index: number): boolean => (this.#highestRank[index] ?? NaN) > rank;
    if (!isOutrankedAt(end - 1)) return end;
    return start + countWhile(end - start, (offset) => !isOutrankedAt(start + offset));
  }
}
