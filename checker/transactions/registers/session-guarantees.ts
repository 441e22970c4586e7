// Decides the four session guarantees, such as read-your-writes, for registers whose order of versions is unknown.
//
// A version is a value that a committed transaction left in a key; see accesses.ts. The vertices of the graph here are
// versions, not transactions. A path from one version to another demands that the first is not later than the second.
// A guarantee is broken if these demands contradict each other, so that no order of a key's versions satisfies it.
// It holds if the demands can be met even when each write also comes after its client's earlier reads and writes of the
// key. Between these two cases, the decision is unknown.
import type { IsolationLevel } from "../../common/isolation.js";
import { groupBy } from "../../common/values.js";
import { emptyColumn } from "../common/facts.js";
import { componentsOf, topologicalOrder } from "../common/graph.js";
import { groupsOf, lastBelow, pairsByVersionNumber, sessionsFrom, type Accesses } from "./accesses.js";
import { ProofGraph, type Decision } from "./proof-graph.js";

/** Decides one session guarantee. In `accesses`, no indeterminate transaction may count as committed. */
export function decideGuarantee(accesses: Accesses, level: IsolationLevel): Decision {
  const { writes } = accesses;
  const reads = new Int32Array([...accesses.reads, ...accesses.ownReads]).sort();
  // Each guarantee compares two steps of one client on one key. The version of a step from `later` must not be older
  // than that of a preceding step from `earlier`.
  const earlier = level === "read-your-writes" || level === "monotonic-writes" ? writes : reads;
  const later = level === "monotonic-writes" || level === "writes-follow-reads" ? writes : reads;

  const graph = graphOfVersions(accesses, earlier, later);
  const inAnyOrder = decideGraph(graph, later === reads);
  if (inAnyOrder.holds === false) return inAnyOrder;

  followClients(accesses, graph);
  if (decideGraph(graph, true).holds === true) return inAnyOrder;
  return {
    holds: "unknown",
    code: "not-applicable",
    reason:
      "a client's reads and writes of a key are out of order, but the history does not show whether a read or a write is at fault",
  };
}

/** Puts each write after the versions of its key that its client read or wrote before. */
function followClients(accesses: Accesses, graph: ProofGraph): void {
  const { history, reads, writes, shownWrite, transactionOf } = accesses;
  const steps = [...new Int32Array([...reads, ...writes]).sort()];
  for (const session of groupBy(steps, (step) => history.process[transactionOf[step] ?? 0]).values())
    for (const ofKey of groupBy(session, (step) => history.key[step]).values()) {
      // The client's last write of the key, and the versions that it has read since.
      let known: number[] = [];
      for (const step of ofKey) {
        if (history.isWrite[step] === 1) {
          for (const version of known) graph.link(version, step);
          known = [step];
        } else if (shownWrite[step] !== -1) known.push(shownWrite[step] ?? 0);
      }
    }
}

/** Looks for a contradiction. With `mayRepeat`, the later step may have the same version as the earlier one. */
function decideGraph(graph: ProofGraph, mayRepeat: boolean): Decision {
  if (!mayRepeat) return topologicalOrder(graph) === null ? graph.refutedByCycle() : { holds: true, order: null };

  // A client may read the same version twice, which makes a harmless cycle through one version and helper vertices (see
  // `graphOfVersions`). So a contradiction needs a strongly connected component with two versions. For each component,
  // `member` has the first version that was found in it.
  const { componentOf, sizes } = componentsOf(graph);
  const member = emptyColumn(sizes.length);
  for (let version = 0; version < graph.firstHelper; version++) {
    if (componentOf[version] === -1) continue;
    const earlierMember = member[componentOf[version] ?? 0] ?? -1;
    if (earlierMember >= 0)
      return graph.refutedBy(() => ({
        steps: [],
        edges: [...(graph.path(version, earlierMember) ?? []), ...(graph.path(earlierMember, version) ?? [])],
      }));
    member[componentOf[version] ?? 0] = version;
  }
  return { holds: true, order: null };
}

/**
 * The graph of what a guarantee demands. Its vertices are the steps, of which the writes stand for their versions, then
 * the initial values of the keys, and then one helper vertex for each of the `earlier` steps. Such a helper follows the
 * version of its step, and the previous helper of the same session and key. So a single edge from it puts a `later`
 * step after all that came before.
 */
function graphOfVersions(accesses: Accesses, earlier: Int32Array, later: Int32Array): ProofGraph {
  const { history, transactionOf, shownWrite, writes, previousInSession } = accesses;
  const { count, keyCount, key, isWrite } = history;
  const initialOf = (step: number): number => shownWrite.length + (key[step] ?? 0);
  const versionOf = (step: number): number => {
    if (isWrite[step] === 1) return step;
    return shownWrite[step] === -1 ? initialOf(step) : (shownWrite[step] ?? 0);
  };
  const firstHelper = shownWrite.length + keyCount;
  const graph = new ProofGraph(firstHelper, firstHelper + earlier.length, 2 * shownWrite.length);
  for (const write of writes) graph.link(initialOf(write), write);
  for (const [earlierWrite, laterWrite] of pairsByVersionNumber(accesses))
    graph.link(earlierWrite, laterWrite, earlierWrite, laterWrite);

  const sessions = sessionsFrom(previousInSession);
  const sessionOf = transactionOf.map((transaction) => sessions[transaction] ?? 0);
  const { first, items } = groupsOf(earlier, sessionOf, count);

  // By key: the index in `items` of the latest earlier step. An index below `start` belongs to another session.
  const latest = emptyColumn(keyCount);
  let index = 0;
  for (const step of groupsOf(later, sessionOf, count).items) {
    const start = first[sessionOf[step] ?? 0] ?? 0;
    const firstStepOfTransaction = history.firstStep[transactionOf[step] ?? 0] ?? 0;
    const end = lastBelow(items, start, first[(sessionOf[step] ?? 0) + 1] ?? 0, firstStepOfTransaction);
    for (index = Math.max(index, start); index <= end; index++) {
      const past = items[index] ?? 0;
      const before = latest[key[past] ?? 0] ?? -1;
      graph.link(versionOf(past), firstHelper + index, past);
      if (before >= start) graph.link(firstHelper + before, firstHelper + index);
      latest[key[past] ?? 0] = index;
    }
    const before = latest[key[step] ?? 0] ?? -1;
    if (before >= start) graph.link(firstHelper + before, versionOf(step), step);
  }
  return graph;
}
