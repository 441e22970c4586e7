// Finds the final reads of a key, which must show that its replicas have converged.
//
// A final read begins after the last acknowledged write has ended, and the history marks it with the phase
// "final-read". Final reads that differ are a violation only if the replicas had enough time. A run of Minos records in
// a runner event whether they had. In a history from another tool, a marked read is trusted to come late enough, and so
// is a read that begins at least `recoveryNs` after the last write.
import { runnerEvents, type Operation, type Sequence } from "../../history/index.js";
import { unhealedFault } from "../common/events.js";
import type { Recorded } from "../common/judge-input.js";
import type { Sequences } from "../common/packed-run.js";
import { canonical } from "../common/values.js";

/** A history, and the facts about its run that the consistency models below linearizability need. */
export type WeakerInput = Sequences &
  Pick<Recorded, "initial" | "budget" | "clock" | "isUnsettled" | "onlyLeaderServes">;

/**
 * How long replicas get to converge in a history from another tool. The value is the time for which Maelstrom waits
 * before its final reads.
 */
export const recoveryNs = 10e9;

export interface FinalReads {
  /** The last final reads through each node, reduced to one read per value. Several mean that the replicas differ. */
  readonly finals: readonly Operation[];
  /** Whether the replicas had enough time to converge, so that a wrong final read is a violation. */
  readonly isOverdue: boolean;
}

/**
 * Finds the final reads of a key whose last acknowledged write ended at `writtenNs`. With `mayGuess`, a history from
 * another tool needs no marks: the reads that begin at least `recoveryNs` after that write are final. If there are
 * none, all reads after the write are.
 */
export type FinalReadFinder = (operations: Sequence<Operation>, writtenNs: number, mayGuess: boolean) => FinalReads;

/** Reads the events of the history once, and returns the finder for all of its keys. */
export function finalReadsIn({ events, others, isUnsettled, onlyLeaderServes }: WeakerInput): FinalReadFinder {
  const runnerNotes = others.filter((event) => event.type === "runner");
  const convergence = runnerEvents(runnerNotes, "convergence").at(-1)?.detail.outcome;
  const isMinosRun = others.some(({ type }) => type === "phase");
  const isHealed = unhealedFault(runnerNotes) === null;

  /**
   * Identifies the replica that answered a read. If only the leader serves reads, all count as one replica. If a
   * history from another tool names no nodes, each process counts as a replica.
   */
  const replicaOf = ({ node, process }: Operation): string | number => {
    if (onlyLeaderServes) return 0;
    return node ?? (isMinosRun ? 0 : process);
  };
  const isMarked = ({ callEvent }: Operation) => Reflect.get(Object(events.at(callEvent)), "phase") === "final-read";

  return (operations, writtenNs, mayGuess) => {
    const mustConverge = convergence !== "off" && isUnsettled !== true;
    const gets = mustConverge ? getsAfter(operations, writtenNs) : [];
    const finalFromNs =
      mayGuess && !isMinosRun ? Math.max(writtenNs, runnerNotes.at(-1)?.time ?? 0) + recoveryNs : Infinity;
    const marked = gets.filter((read) => read.callNs >= finalFromNs || isMarked(read));
    const candidates = marked.length > 0 || finalFromNs === Infinity ? marked : gets;

    // Of each replica, keep the read that was called last, and the reads that overlap it.
    const lastCallNs = new Map(candidates.map((read) => [replicaOf(read), read.callNs]));
    const isLast = (read: Operation) => (read.returnNs ?? 0) >= (lastCallNs.get(replicaOf(read)) ?? 0);
    const lastReads = candidates.filter((read) => read.outcome === "ok" && isLast(read));
    const byValue = new Map(lastReads.map((read) => [canonical(read.output), read]));

    // Two final reads may also differ because an indeterminate write took effect between them. A run of Minos rules
    // that out by reading again. In any other history, a difference that such a write can explain is no violation.
    const isPendingWrite = ({ function: name, outcome, input }: Operation) =>
      name !== "get" && outcome === "info" && byValue.has(canonical(input));
    const mayChange = byValue.size > 1 && [...operations].some(isPendingWrite);
    const isOverdue = isMinosRun ? convergence === "missed" : marked.length > 0 && isHealed && !mayChange;
    return { finals: [...byValue.values()], isOverdue };
  };
}

/** The gets that were called after `timeNs`. `operations` and the result are in order of call. */
function getsAfter(operations: Sequence<Operation>, timeNs: number): readonly Operation[] {
  const gets: Operation[] = [];
  for (let index = operations.length - 1; index >= 0; index--) {
    const operation = operations.at(index);
    if (operation === undefined || operation.callNs <= timeNs) break;
    if (operation.function === "get") gets.push(operation);
  }
  return gets.reverse();
}
