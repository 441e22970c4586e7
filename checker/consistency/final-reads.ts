// Finds the final reads of a key, which must show that its replicas have converged.
//
// A final read begins after the last acknowledged write has ended, and the history marks it with the phase
// "final-read". Final reads that differ are a violation only if the replicas had enough time. A run of Minos notes that
// in a runner event. For a history from another tool, the marks or the quiet time before the reads decide.
import { runnerEvents, type Operation, type Sequence } from "../../history/index.js";
import { unhealedFault } from "../common/events.js";
import type { Recorded } from "../common/judge-input.js";
import type { Sequences } from "../common/packed-run.js";
import { canonical } from "../common/values.js";

export type WeakerInput = Sequences &
  Pick<Recorded, "initial" | "budget" | "clock" | "isUnsettled" | "onlyLeaderServes">;

/** Maelstrom lets the nodes converge for this long before its final reads. */
export const recoveryNs = 10e9;

export interface FinalReads {
  /** Of the last final reads through each node, one for each value. Several reads mean that the replicas differ. */
  readonly finals: readonly Operation[];
  /** Whether the time to converge was over. */
  readonly isOverdue: boolean;
}

/**
 * Finds the final reads of a key whose last acknowledged write ended at `writtenNs`.
 * With `mayGuess`, the reads after that write count as final in a file that marks none.
 */
export type FinalReadFinder = (operations: Sequence<Operation>, writtenNs: number, mayGuess: boolean) => FinalReads;

/** Reads the events of the history once, and returns the finder for all of its keys. */
export function finalReadsIn({ events, others, isUnsettled, onlyLeaderServes }: WeakerInput): FinalReadFinder {
  const notes = others.filter((event) => event.type === "runner");
  const noted = runnerEvents(notes, "convergence").at(-1)?.detail.outcome;
  const isOfRun = others.some(({ type }) => type === "phase");
  const isHealed = unhealedFault(notes) === null;

  /** The replica that answered a read. Without nodes, each process of a file counts as a replica. */
  const replicaOf = ({ node, process }: Operation): string | number => {
    if (onlyLeaderServes) return 0;
    return node ?? (isOfRun ? 0 : process);
  };
  const isMarked = ({ callEvent }: Operation) => Reflect.get(Object(events.at(callEvent)), "phase") === "final-read";

  return (operations, writtenNs, mayGuess) => {
    const mustConverge = noted !== "off" && isUnsettled !== true;
    const gets = mustConverge ? getsAfter(operations, writtenNs) : [];
    const quietNs = mayGuess && !isOfRun ? Math.max(writtenNs, notes.at(-1)?.time ?? 0) + recoveryNs : Infinity;
    const marked = gets.filter((read) => read.callNs >= quietNs || isMarked(read));
    const candidates = marked.length > 0 || quietNs === Infinity ? marked : gets;

    const lastCallNs = new Map(candidates.map((read) => [replicaOf(read), read.callNs]));
    const isLast = (read: Operation) => (read.returnNs ?? 0) >= (lastCallNs.get(replicaOf(read)) ?? 0);
    const lastReads = candidates.filter((read) => read.outcome === "ok" && isLast(read));
    const byValue = new Map(lastReads.map((read) => [canonical(read.output), read]));

    // An indeterminate write may take effect between two reads. A run rules that out by reading again.
    const isPendingWrite = ({ function: name, outcome, input }: Operation) =>
      name !== "get" && outcome === "info" && byValue.has(canonical(input));
    const mayChange = byValue.size > 1 && [...operations].some(isPendingWrite);
    const isOverdue = isOfRun ? noted === "missed" : marked.length > 0 && isHealed && !mayChange;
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
