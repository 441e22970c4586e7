// Builds the graph of dependencies for a history that shows the order of each key's writes, its versions. versions.ts
// explains that order, and the unseen appends: those that committed, but that no read shows.
//
// A ww edge leads from the writer of a version to the writer of the next, a wr edge from a writer to its readers, and
// an rw edge from a reader to the writer of the next version. To save memory, the graph holds only the kinds of its
// edges. `cycleOf` finds the steps behind the few edges of a cycle again.
import type { Cycle, Edge } from "../common/engine.js";
import { lastValueOf, roles, stepsIn } from "../common/facts.js";
import { addRealTime, addSessions, Graph, kinds } from "../common/graph.js";
import type { Hop } from "../common/paths.js";
import { writerAt, type Versions } from "./versions.js";

/**
 * The first of the helper vertices to which rw edges lead. A helper stands for no transaction, and only saves edges
 * (see common/graph.ts). The graph has one vertex for each transaction, then as many helpers for real time, and then
 * one helper for each key. The helper of a key has edges to the key's unseen appends, so a reader that misses them all
 * needs only one edge.
 */
export function firstRwHelperOf({ facts }: Versions): number {
  return 2 * facts.history.count;
}

export function graphOf(versions: Versions): Graph {
  const { facts, versionIndex } = versions;
  const { count, keyCount, time } = facts.history;
  const graph = new Graph(count, firstRwHelperOf(versions) + keyCount, 4 * count + 2 * versionIndex.length);
  if (time !== "none") addRealTime(graph, facts, count);
  addSessions(graph, facts);
  addReads(graph, versions);
  for (let key = 0; key < keyCount; key++) addWrites(graph, versions, key);
  return graph;
}

/** Adds the ww edges of a key, and the edges from the key's helper to its unseen appends. */
function addWrites(graph: Graph, versions: Versions, key: number): void {
  const first = versions.firstWrite[key] ?? 0;
  const unseen = versions.firstUnseen[key] ?? 0;
  for (let index = first, end = versions.firstWrite[key + 1] ?? 0; index < end; index++) {
    // The unseen appends have no order among themselves, so each follows only the last write that was seen.
    const before = Math.min(index, unseen) - 1;
    if (before >= first) graph.add(writerAt(versions, before), writerAt(versions, index), kinds.ww);
    if (index >= unseen) graph.add(firstRwHelperOf(versions) + key, writerAt(versions, index), kinds.continuation);
  }
}

/**
 * Adds the wr and rw edges. A read after a write of the same key in its own transaction gets none, because the ww edges
 * of that write already lead to the same transactions.
 */
function addReads(graph: Graph, versions: Versions): void {
  const { facts, firstWrite, firstUnseen, versionIndex } = versions;
  const { role, transactionOf, history } = facts;
  // The steps are visited backwards. So `lastWriter[key]` is the reader itself if that goes on to write the key.
  const lastWriter = new Int32Array(history.keyCount).fill(-1);
  // By key: 1 once a reader has got direct edges to its unseen appends.
  const isUpdated = new Uint8Array(history.keyCount);
  for (let step = versionIndex.length - 1; step >= 0; step--) {
    const missed = versionIndex[step] ?? -1;
    const key = history.key[step] ?? 0;
    const transaction = transactionOf[step] ?? 0;
    if (role[step] === roles.finalWrite) lastWriter[key] = transaction;
    if (missed < 0 || (role[step] !== roles.externalRead && role[step] !== roles.repeatedRead)) continue;

    if (missed > (firstWrite[key] ?? 0)) graph.add(writerAt(versions, missed - 1), transaction, kinds.wr);
    if (missed < (firstUnseen[key] ?? 0)) graph.add(transaction, writerAt(versions, missed), kinds.rw);
    else if (lastWriter[key] !== transaction) graph.add(transaction, firstRwHelperOf(versions) + key, kinds.rw);
    else if (isUpdated[key] === 0) {
      // This reader makes one of the unseen appends itself, so the helper would lead back to it: a false cycle. It gets
      // direct edges instead. A second such reader of the key gets none, because two of them are an anomaly that
      // common/facts.ts has found, and that already breaks every level that counts rw edges.
      isUpdated[key] = 1;
      for (let index = missed; index < (firstWrite[key + 1] ?? 0); index++)
        graph.add(transaction, writerAt(versions, index), kinds.rw);
    }
  }
}

/**
 * Finds a step of each transaction such that the two make an edge of this kind from `from` to `to`, or returns null.
 * Other versions may lie between those of the two steps.
 */
export function conflictOf(
  { facts: { history }, versionIndex }: Versions,
  from: number,
  to: number,
  kind: Edge["kind"],
): Edge | null {
  // The two letters of the kind say whether the step of `from` and the step of `to` read or write.
  const stepsOf = (transaction: number, action: string | undefined): number[] =>
    stepsIn(history, transaction).filter(
      (step) => versionIndex[step] !== -1 && history.isWrite[step] === Number(action === "w"),
    );
  const later = Map.groupBy(stepsOf(to, kind[1]), (step) => history.key[step]);
  // The range in which the `versionIndex` of the step of `to`, minus that of the step of `from`, must lie. A read's
  // index is that of the first write that it misses. So an rw edge needs a difference of at least 0. A read of a
  // register returns the write at a difference of exactly 1, and a read of a list also shows all earlier appends.
  const min = kind === "rw" ? 0 : 1;
  const max = kind === "wr" && history.model === "rw-register" ? 1 : Infinity;

  for (const fromStep of stepsOf(from, kind[0])) {
    for (const toStep of later.get(history.key[fromStep]) ?? []) {
      const distance = (versionIndex[toStep] ?? 0) - (versionIndex[fromStep] ?? 0);
      if (distance >= min && distance <= max) return { from, to, kind, fromStep, toStep };
    }
  }
  return null;
}

/**
 * Finds the steps behind a hop, which is one dependency of a path. If two transactions conflict in several ways, wr is
 * preferred, because it needs no further read as proof. rw comes last, because a cycle with more rw edges has a milder
 * class of anomaly. With `isWriteCycle`, wr is not tried, so that a cycle of the class G0 keeps that class.
 */
export function edgeOf(versions: Versions, { from, to, kind }: Omit<Hop, "edge">, isWriteCycle = false): Edge {
  if (kind >= kinds.process)
    return { from, to, kind: kind === kinds.process ? "process" : "realtime", fromStep: -1, toStep: -1 };
  const edge =
    (isWriteCycle ? null : conflictOf(versions, from, to, "wr")) ??
    conflictOf(versions, from, to, "ww") ??
    conflictOf(versions, from, to, "rw");
  if (edge === null)
    throw new Error("the checker expected two dependent transactions to have conflicting steps, but found none");
  return edge;
}

export function cycleOf(versions: Versions, hops: readonly Hop[]): Cycle {
  const isWriteCycle = hops.every(({ kind }) => kind !== kinds.wr && kind !== kinds.rw);
  const edges = hops.map((hop) => edgeOf(versions, hop, isWriteCycle));
  return withProof(versions, withShortcuts(versions, edges));
}

/**
 * Shortens a cycle by leaving out transactions that only wrote a version between two others. For example, ww and then
 * wr become one wr edge if the reader also shows the first write. The class of the cycle stays the same.
 */
function withShortcuts(versions: Versions, cycle: readonly Edge[]): readonly Edge[] {
  const isSingle = cycle.filter(({ kind }) => kind === "rw").length === 1;
  const join = (first: Edge | undefined, second: Edge | undefined): Edge | null => {
    if (first === undefined || second === undefined || first.from === second.to) return null;
    if (first.kind === "ww" && (second.kind === "ww" || second.kind === "wr"))
      return conflictOf(versions, first.from, second.to, second.kind);
    return isSingle && first.kind === "rw" && second.kind === "ww"
      ? conflictOf(versions, first.from, second.to, "rw")
      : null;
  };

  const edges: Edge[] = [];
  for (let edge of cycle) {
    let joined = join(edges.at(-1), edge);
    while (joined !== null) {
      edges.pop();
      edge = joined;
      joined = join(edges.at(-1), edge);
    }
    edges.push(edge);
  }

  // The last edge and the first are neighbours too.
  let closing = join(edges.at(-1), edges[0]);
  while (closing !== null) {
    edges[0] = closing;
    edges.pop();
    closing = join(edges.at(-1), edges[0]);
  }
  return edges;
}

/**
 * Makes a `Cycle` of these edges. For lists, its support has a read for each ww edge that shows the order of the two
 * appends: the first read of the later append, or the key's longest read if no read shows that append.
 */
export function withProof({ facts: { history, firstReadOf, longestRead } }: Versions, edges: readonly Edge[]): Cycle {
  if (history.model === "rw-register") return { edges, support: [] };
  const firstRead = (write: number): number => firstReadOf[lastValueOf(history, write)] ?? -1;
  const support = edges
    .filter(({ kind, fromStep }) => kind === "ww" && firstRead(fromStep) >= 0)
    .map(({ toStep }) => (firstRead(toStep) >= 0 ? firstRead(toStep) : (longestRead[history.key[toStep] ?? 0] ?? 0)));
  return { edges, support };
}
