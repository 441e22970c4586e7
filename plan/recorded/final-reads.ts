// Finds the final reads in the history of another tool. A system that only promises to converge may answer with stale
// data at any time, and must be right only in the *final reads*, after all faults have ended and it has had time to
// recover. Minos' own runs mark these reads as the phase `final-read`, but the files of other tools have no phases. So
// this file takes as the final reads
//
// 1. the reads that are marked with `:final? true`, if there are any;
// 2. otherwise each process's last read after the last write, if the system had time to recover before it;
// 3. otherwise those last reads anyway. A write that they lack may then just be late, so the verdict is only unknown.
import {
  composeResults,
  resultsOf,
  lastWriteNs,
  recoveryNs,
  unhealedFault,
  unknownReason,
  type Checker,
} from "../../checker/index.js";
import { historyDocument, itemAt, type HistoryDocument, type Operation } from "../../history/index.js";

const unmarkedWarning =
  "no read is marked as final with :final? true, so only the last read of each process had to be right";
const advice = "end all faults, wait, and then read each node; in history.edn, mark these reads with :final? true";

/** What the judge needs for a history whose final reads were inferred. */
export interface WithFinalReads {
  /** The history, in which each call has a phase and a node. */
  readonly document: HistoryDocument;
  /** The nodes that got a final read. This and `checker` are absent if there is no final read. */
  readonly nodes?: string[];
  readonly checker?: Checker;
}

/**
 * Marks the final reads of a history. The checkers want a final read from each node, so an operation that names no node
 * gets its process as its node.
 */
export function withFinalReads(original: HistoryDocument, checker: Checker): WithFinalReads {
  const { packed } = original;
  const markedReads = [
    ...packed.where((index) => packed.function(index) === "get" && packed.phase(index) === "final-read"),
  ];
  const { lastReads, quietSinceNs } = findLastReads(original);
  const readsAfterRecovery = lastReads.filter(({ callNs }) => callNs - quietSinceNs >= recoveryNs);
  /** The reads that are surely final (cases 1 and 2 above). */
  const certainReads = markedReads.length > 0 ? markedReads : readsAfterRecovery;
  const finalReads = certainReads.length > 0 ? certainReads : lastReads;

  const finalCalls = new Set(finalReads.map(({ callEvent }) => callEvent));
  const withPhases = packed.mapped((event, index) => {
    if (event.type !== "invoke") return event;
    const phase = finalCalls.has(index) ? "final-read" : "load";
    return { ...event, node: event.node ?? `process ${event.process}`, phase } as const;
  });
  const warnings = [...original.warnings];
  if (markedReads.length === 0 && finalReads.length > 0) warnings.push(unmarkedWarning);
  const document = historyDocument(original, { packed: withPhases, warnings });

  const nodes = [...new Set(finalReads.map(({ node, process }) => node ?? `process ${process}`))];
  if (nodes.length === 0) return { document };

  const noWait = `no read is marked as final, and the file does not show a wait of ${recoveryNs / 1e9} s before it`;
  const whyTooEarly = unhealedFault(packed.others) ?? (certainReads.length > 0 ? null : noWait);
  return { document, nodes, checker: whyTooEarly === null ? checker : allowingDelay(checker, whyTooEarly) };
}

/**
 * For each key, finds each process's last read that began after the key's last write. `quietSinceNs` is the time of the
 * last write of any key or of the last event of the nemesis, whichever is later.
 */
function findLastReads({ packed }: HistoryDocument): { lastReads: Operation[]; quietSinceNs: number } {
  // `others` are the events that belong to no operation. In the file of another tool, those of type `runner` are the
  // events of its nemesis.
  let quietSinceNs = packed.others.findLast((event) => event.type === "runner")?.time ?? 0;
  const lastReads: Operation[] = [];

  for (const { operations } of packed.byKey()) {
    const writtenNs = lastWriteNs(operations);
    quietSinceNs = Math.max(quietSinceNs, writtenNs);

    const lastIndexByProcess = new Map<Operation["process"], number>();
    for (const index of operations.indices) {
      const isReadAfterWrites = packed.function(index) === "get" && packed.callNs(index) > writtenNs;
      if (isReadAfterWrites) lastIndexByProcess.set(itemAt(packed, index).process, index);
    }
    for (const index of lastIndexByProcess.values()) lastReads.push(itemAt(packed, index));
  }
  return { lastReads, quietSinceNs };
}

/** Wraps a checker, so that a violation which more time might have repaired makes the verdict unknown instead. */
const allowingDelay = (checker: Checker, whyTooEarly: string): Checker => ({
  ...checker,
  check(run) {
    const reason = { ...unknownReason("final-reads-missing", `a last read lacks a write, but ${whyTooEarly}`), advice };
    const asUnknown = { valid: "unknown", violations: [], unknown: [reason] } as const;
    const results = resultsOf(checker, run).map((result) =>
      result.valid === false && result.isBoundByTime ? { ...result, ...asUnknown } : result,
    );
    return composeResults(results);
  },
});
