// What all checks of registers start from: the accesses, which are the reads and writes that other transactions can
// notice, and the graph of the dependencies that hold whatever the order of each key's writes was.
//
// A version is the value that the final write of a committed transaction gives to a key. A version is named by the
// number of that write's step. (A step is one read or write of a transaction; see common/facts.ts.)
import { indicesBelow } from "../../../../history/index.js";
import { lastValueOf, roles, type Facts } from "../common/facts.js";
import { addRealTime, addSessions } from "../common/graph.js";
import type { LevelRule } from "../common/levels.js";
import { ProofGraph } from "./proof-graph.js";

/** What a level requires. To explain an anomaly, core.ts also tries combinations that belong to no named level. */
export type Requirement = Omit<LevelRule, "implies">;

export interface Accesses extends Facts {
  /** The final writes of committed transactions, as ascending steps. Each makes a version. */
  readonly writes: Int32Array;
  /** The steps of the reads that return a version or the initial value, before their transaction writes the key. */
  readonly reads: Int32Array;
  /** By step of a read: the write that it shows, or -1 for the initial value. */
  readonly shownWrite: Int32Array;
}

export function accessesOf(facts: Facts): Accesses {
  const { history, role, committed, transactionOf, writeOf } = facts;
  const writes = new Int32Array(role.length);
  const reads = new Int32Array(role.length);
  const shownWrite = new Int32Array(role.length);
  const isVersion = (step: number): boolean =>
    role[step] === roles.finalWrite && committed[transactionOf[step] ?? 0] === 1;
  let writeCount = 0;
  let readCount = 0;

  for (let step = 0; step < role.length; step++) {
    if (isVersion(step)) writes[writeCount++] = step;
    if (history.isWrite[step] === 1) continue;
    const value = lastValueOf(history, step);
    const write = value < 0 ? -1 : (writeOf[value] ?? -1);
    shownWrite[step] = write;
    if (value >= 0 && !isVersion(write)) continue;
    if (role[step] !== roles.ownRead) reads[readCount++] = step;
  }
  return {
    ...facts,
    writes: writes.subarray(0, writeCount),
    reads: reads.subarray(0, readCount),
    shownWrite,
  };
}

/** Numbers that are sorted into groups. Group g has the `items` from index `first[g]` to before `first[g + 1]`. */
export interface Groups {
  readonly first: Int32Array;
  readonly items: Int32Array;
}

/** Sorts numbers into groups by a stable counting sort. `groupOf[item]` is the group of an item. */
export function groupsOf(unsorted: Int32Array, groupOf: Int32Array | Uint8Array, groupCount: number): Groups {
  const first = new Int32Array(groupCount + 1);
  const items = new Int32Array(unsorted.length);
  for (let index = 0; index < unsorted.length; index++) {
    const group = groupOf[unsorted[index] ?? 0] ?? 0;
    first[group] = (first[group] ?? 0) + 1;
  }
  for (let group = 0; group < groupCount; group++) first[group + 1] = (first[group + 1] ?? 0) + (first[group] ?? 0);

  for (let index = unsorted.length - 1; index >= 0; index--) {
    const group = groupOf[unsorted[index] ?? 0] ?? 0;
    const slot = (first[group] ?? 0) - 1;
    first[group] = slot;
    items[slot] = unsorted[index] ?? 0;
  }
  return { first, items };
}

/** Binary search: the last index from `from` to before `to` whose number is below `limit`, or else `from - 1`. */
export function lastBelow(ascending: Int32Array, from: number, to: number, limit: number): number {
  while (from < to) {
    const middle = (from + to) >> 1;
    if ((ascending[middle] ?? 0) < limit) from = middle + 1;
    else to = middle;
  }
  return from - 1;
}

/** The database's version number of a write, or NaN. */
export function versionNumberOf({ history }: Facts, write: number): number {
  return history.version?.[lastValueOf(history, write)] ?? NaN;
}

/** The pairs of writes that are neighbours by their version numbers, the earlier one first. */
export function* pairsByVersionNumber(accesses: Accesses): Generator<readonly [number, number]> {
  if (accesses.history.version === null) return;
  const number = (write: number): number => versionNumberOf(accesses, write);
  const numberedWrites = [...accesses.writes].filter((write) => !Number.isNaN(number(write)));
  numberedWrites.sort((one, other) => number(one) - number(other));
  for (const writes of Map.groupBy(numberedWrites, (write) => accesses.history.key[write]).values()) {
    let before: readonly number[] = [];
    for (const equals of Map.groupBy(writes, number).values()) {
      for (const earlier of before) for (const later of equals) yield [earlier, later];
      before = equals;
    }
  }
}

/**
 * By transaction: the vertex at which it reads (`snapshot`) and the one at which it writes (`commit`).
 * The two differ only at the levels of snapshot isolation. `count` is the number of all these vertices.
 */
export interface Vertices {
  readonly count: number;
  readonly snapshot: Int32Array;
  readonly commit: Int32Array;
}

function oneVertexEach({ history: { count } }: Facts): Vertices {
  const identity = indicesBelow(count);
  return { count, snapshot: identity, commit: identity };
}

/**
 * The graph of the dependencies that the history shows directly: wr edges, session order, real time and version
 * numbers, as far as the requirement counts them. The graph has `helpers` spare vertices after those of the
 * transactions. They stand for no transaction, and the caller may use them to save edges (see common/graph.ts).
 */
export function knownGraph(
  accesses: Accesses,
  { forbids, precedence }: Requirement,
  vertices = oneVertexEach(accesses),
  helpers = 0,
): ProofGraph {
  const { reads, shownWrite, transactionOf } = accesses;
  const { count } = accesses.history;
  const { snapshot, commit } = vertices;
  const firstMoment = vertices.count + helpers;
  const moments = precedence === "realtime" ? count : 0;
  const graph = new ProofGraph(vertices.count, firstMoment + moments, 2 * (reads.length + count));
  const linkSteps = (from: number, to: number): void =>
    graph.link(commit[transactionOf[from] ?? 0] ?? 0, snapshot[transactionOf[to] ?? 0] ?? 0, from, to);
  // `addSessions` and `addRealTime` give transactions by their numbers, which are translated into vertices here. The
  // numbers from `count` on are the helper vertices for real time, and stay as they are.
  const add = (from: number, to: number): void =>
    graph.link(from < count ? (commit[from] ?? 0) : from, to < count ? (snapshot[to] ?? 0) : to);

  // A transaction's snapshot precedes its commit.
  if (vertices.count > count) snapshot.forEach((vertex, transaction) => graph.link(vertex, commit[transaction] ?? 0));
  // The wr edges. A level that forbids only G0 has none.
  for (let index = 0, end = forbids === "G0" ? 0 : reads.length; index < end; index++) {
    const read = reads[index] ?? 0;
    if (shownWrite[read] !== -1) linkSteps(shownWrite[read] ?? 0, read);
  }
  if (precedence !== "none") addSessions({ add }, accesses);
  if (precedence === "realtime") addRealTime({ add }, accesses, firstMoment);
  for (const [earlier, later] of pairsByVersionNumber(accesses)) linkSteps(earlier, later);
  return graph;
}

/**
 * By transaction: the first transaction of its session, which serves as the session's name. `previous` is
 * `Facts.previousInSession`. An indeterminate transaction may take effect after later ones of its client. So if the
 * client goes on, that transaction becomes a session of its own, and each session stays totally ordered.
 */
export function sessionsFrom(previous: Int32Array): Int32Array {
  const sessions = indicesBelow(previous.length);
  // By transaction: the last transaction that has it as its predecessor, or 0 if there is none.
  const next = new Int32Array(previous.length);
  for (let transaction = 0; transaction < previous.length; transaction++)
    if (previous[transaction] !== -1) next[previous[transaction] ?? 0] = transaction;
  for (let transaction = 0; transaction < previous.length; transaction++)
    if (next[transaction] !== 0) sessions[next[transaction] ?? 0] = sessions[transaction] ?? 0;
  return sessions;
}
