// Prepares the history of another tool for the checkers of Maelstrom's eventually consistent sets and counters. These
// checkers expect what a run of Minos has: a node for each call, and the phase `final-read` on the final reads. So this
// file asks the rule of final reads (checker/common/final-reads.ts) which reads those are, and adds both. If the rule
// has a doubt about them, a write that they lack makes the verdict unknown.
import {
  composeResults,
  FinalReadRule,
  marksFinalReads,
  reasonOfDoubt,
  resultsOf,
  lastWriteNs,
  type Checker,
  type Doubt,
} from "../../checker/index.js";
import { filter, historyDocument, type HistoryDocument } from "../../history/index.js";

const unmarkedWarning = "no read is marked as final, so only the last read of each replica had to be right";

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
  const hasMarks = marksFinalReads({ operations: packed, events: packed.events });
  const { reads, doubt } = finalReadsOfAllKeys(original, hasMarks);

  const finalCalls = new Set(reads.map(({ callEvent }) => callEvent));
  const withPhases = packed.mapped((event, index) => {
    if (event.type !== "invoke") return event;
    const phase = finalCalls.has(index) ? "final-read" : "load";
    return { ...event, node: event.node ?? `process ${event.process}`, phase } as const;
  });
  const warnings = [...original.warnings];
  if (!hasMarks && reads.length > 0) warnings.push(unmarkedWarning);
  const document = historyDocument(original, { packed: withPhases, warnings });

  const nodes = [...new Set(reads.map(({ node, process }) => node ?? `process ${process}`))];
  if (nodes.length === 0) return { document };
  return { document, nodes, checker: doubt === null ? checker : allowingDelay(checker, doubt) };
}

/**
 * One checker judges all keys, so their reads share one doubt. If some keys have final reads, the last reads of the
 * others are therefore left out, and the checker reports those keys as not read.
 */
function finalReadsOfAllKeys({ packed, format }: HistoryDocument, hasMarks: boolean) {
  const rule = new FinalReadRule({ others: packed.others, format, hasMarks });
  const lastWriteOfAnyKeyNs = lastWriteNs(packed);

  const ofKeys = packed.byKey().map(({ operations }) => {
    const writtenNs = lastWriteNs(operations);
    // A marked read that came too early stays in the list, so that the checker misses the final read of its node.
    const isMarked = (index: number): boolean => packed.phase(index) === "final-read";
    const reads = [
      ...filter(
        operations,
        ({ function: name, callNs, index }) => name === "get" && (callNs > writtenNs || isMarked(index)),
      ),
    ].map((read) => ({ ...read, isMarked: isMarked(read.index) }));
    return rule.choose(reads, lastWriteOfAnyKeyNs, true);
  });

  const withCertainReads = ofKeys.filter(({ areFinal }) => areFinal);
  const counted = withCertainReads.length > 0 ? withCertainReads : ofKeys;
  return { reads: counted.flatMap(({ reads }) => reads), doubt: counted[0]?.doubt ?? null };
}

/** Wraps a checker, so that a violation which more time might have repaired makes the verdict unknown instead. */
const allowingDelay = (checker: Checker, doubt: Doubt): Checker => ({
  ...checker,
  check(run) {
    const reason = reasonOfDoubt(doubt, "a last read lacks a write");
    const asUnknown = { valid: "unknown", violations: [], unknown: [reason] } as const;
    const results = resultsOf(checker, run).map((result) =>
      result.valid === false && result.isBoundByTime ? { ...result, ...asUnknown } : result,
    );
    return composeResults(results);
  },
});
