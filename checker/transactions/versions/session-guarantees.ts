// Checks the four session guarantees of Terry and others (1994), where the order of versions is known.
//
// Each guarantee compares two steps (reads or writes) of one client on one key. The later step must not read or make a
// version that is older than the one of the earlier step:
//
//   guarantee             earlier   later
//   read-your-writes      write     read
//   monotonic-reads       read      read
//   monotonic-writes      write     write
//   writes-follow-reads   read      write
import type { IsolationLevel } from "../../common/isolation.js";
import { edgeOfSteps, type Cycle } from "../common/engine.js";
import { emptyColumn } from "../common/facts.js";
import { withProof } from "./dependencies.js";
import type { Versions } from "./versions.js";

/**
 * Returns the cycle of a step that falls behind a step of the client's earlier transaction, or null if there is none.
 * No indeterminate transaction may count as committed.
 */
export function brokenGuarantee(versions: Versions, level: IsolationLevel): Cycle | null {
  const { versionIndex } = versions;
  const { history, committed, previousInSession } = versions.facts;
  const { count, keyCount, firstStep, isWrite, key } = history;
  // The value that `isWrite` must have for the earlier step, and for the later one.
  const earlierWrites = Number(level === "read-your-writes" || level === "monotonic-writes");
  const laterWrites = Number(level === "monotonic-writes" || level === "writes-follow-reads");
  // A read's `versionIndex` is that of the first write that it misses. So a read that shows a write has an index that
  // exceeds the write's by at least 1. For the other guarantees, the two indices may be equal.
  const minDistance = Number(level === "read-your-writes");
  const isDone = new Uint8Array(count);

  // A session is the transactions of one client. Each session is walked backwards, and is named by its last
  // transaction. By key, `lowest` has the step with the oldest version among the later steps that were passed so far,
  // and `sessionOf` has the session to which that step belongs.
  const lowest = emptyColumn(keyCount);
  const sessionOf = emptyColumn(keyCount);
  const lowestVersionIndex = (session: number, step: number): number =>
    sessionOf[key[step] ?? 0] === session ? (versionIndex[lowest[key[step] ?? 0] ?? 0] ?? 0) : Infinity;

  for (let session = count - 1; session >= 0; session--) {
    if (committed[session] === 0 || isDone[session] === 1) continue;
    for (let transaction = session; transaction >= 0; transaction = previousInSession[transaction] ?? -1) {
      isDone[transaction] = 1;
      const end = firstStep[transaction + 1] ?? 0;
      for (let step = firstStep[transaction] ?? 0; step < end; step++)
        if (
          isWrite[step] === earlierWrites &&
          lowestVersionIndex(session, step) < (versionIndex[step] ?? -1) + minDistance
        )
          return cycleThrough(versions, step, lowest[key[step] ?? 0] ?? 0);

      for (let step = firstStep[transaction] ?? 0; step < end; step++) {
        if (
          isWrite[step] !== laterWrites ||
          versionIndex[step] === -1 ||
          lowestVersionIndex(session, step) < (versionIndex[step] ?? 0)
        )
          continue;
        lowest[key[step] ?? 0] = step;
        sessionOf[key[step] ?? 0] = session;
      }
    }
  }
  return null;
}

/** The cycle that shows how the step `later` falls behind the step `earlier` of the same client. */
function cycleThrough(versions: Versions, earlier: number, later: number): Cycle {
  const { isWrite, model } = versions.facts.history;
  // The cycle runs through a write that `earlier` is or shows, and that `later` misses or precedes. The edges that
  // would lead from a transaction to itself are dropped.
  const shown =
    model === "list-append" && isWrite[later] === 1
      ? later
      : versions.writes[(versions.versionIndex[earlier] ?? 0) - 1];
  const write = isWrite[earlier] === 1 ? earlier : (shown ?? 0);
  const edges = [
    edgeOfSteps(versions.facts, "wr", write, earlier),
    { ...edgeOfSteps(versions.facts, "process", earlier, later), fromStep: -1, toStep: -1 },
    edgeOfSteps(versions.facts, isWrite[later] === 1 ? "ww" : "rw", later, write),
  ].filter(({ from, to }) => from !== to);
  return { edges, support: [earlier, later, ...withProof(versions, edges).support] };
}
