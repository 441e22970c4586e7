// A system that only converges must give the right answer at the end. The files of other tools have no
// phases, so this finds their final reads.
import {
  composeResults,
  resultsOf,
  lastWriteNs,
  recoveryNs,
  unhealedFault,
  unknownReason,
  type Checker,
} from "../../checker/index.js";
import { historyDocument, itemAt, type HistoryDocument } from "../../history/index.js";

const unmarked = "no read is marked as final with :final? true, so only the last read of each process had to be right";
const advice = "end all faults, wait, and then read each node; in history.edn, mark these reads with :final? true";

/** Turns the violations that a delay explains into unknown. */
const allowingDelay = (checker: Checker, why: string): Checker => ({
  ...checker,
  check(run) {
    const parts = resultsOf(checker, run);
    const reason = { ...unknownReason("final-reads-missing", `a last read lacks a write, but ${why}`), advice };
    const asUnknown = { valid: "unknown", violations: [], unknown: [reason] } as const;
    return composeResults(
      parts.map((one) => (one.valid === false && one.isBoundByTime ? { ...one, ...asUnknown } : one)),
    );
  },
});

/** Marks the final reads, and names a node for each operation. `nodes` are those that have one. */
export function withFinalReads(document: HistoryDocument, checker: Checker) {
  const { packed } = document;
  const events = packed.others;
  const marked = [...packed.where((at) => packed.function(at) === "get" && packed.phase(at) === "final-read")];
  // Without marks, each process's last read after the last write may be final. Those after a wait certainly are.
  let quietNs = events.findLast((event) => event.type === "runner")?.time ?? 0;
  const last = packed.byKey().flatMap(({ operations: own }) => {
    const writtenNs = lastWriteNs(own);
    quietNs = Math.max(quietNs, writtenNs);
    const late = [...own.places].filter((at) => packed.function(at) === "get" && packed.callNs(at) > writtenNs);
    const lastOfProcess = new Map(late.map((at) => [itemAt(packed, at).process, at]));
    return [...lastOfProcess.values()].map((at) => itemAt(packed, at));
  });
  const certain = marked.length > 0 ? marked : last.filter(({ callNs }) => callNs - quietNs >= recoveryNs);
  const final = certain.length > 0 ? certain : last;
  const calls = new Set(final.map(({ callEvent }) => callEvent));
  const named = packed.mapped((event, at) => {
    if (event.type !== "invoke") return event;
    const phase = calls.has(at) ? "final-read" : "load";
    return { ...event, node: event.node ?? `process ${event.process}`, phase } as const;
  });
  const warnings = [...document.warnings, ...(marked.length === 0 && final.length > 0 ? [unmarked] : [])];
  const nodes = [...new Set(final.map(({ node, process }) => node ?? `process ${process}`))];
  const whole = historyDocument(document, { packed: named, warnings });
  if (nodes.length === 0) return { document: whole };
  const early = `no read is marked as final, and the file does not show a wait of ${recoveryNs / 1e9} s before it`;
  const why = unhealedFault(events) ?? (certain.length > 0 ? null : early);
  return { document: whole, nodes, checker: why === null ? checker : allowingDelay(checker, why) };
}
