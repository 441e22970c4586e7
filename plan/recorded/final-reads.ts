// A system that only converges must give the right answer at the end. The files of other tools have no
// phases, so this finds their final reads.
import { isCalledIn } from "../../checker/index.js";
import { operationsOf, type HistoryDocument } from "../../history/index.js";

const unmarked = "no read is marked as final with :final? true, so only the last read had to be right";

/** Marks the final reads, and names a node for each operation. `nodes` are those that have one. */
export function withFinalReads(document: HistoryDocument): {
  readonly document: HistoryDocument;
  readonly nodes?: readonly string[];
} {
  const { events, operations } = document;
  const writes = operations.filter(({ function: name, outcome }) => name !== "get" && outcome === "ok");
  const lastWriteNs = writes.reduce((last, { returnNs }) => Math.max(last, returnNs ?? last), -Infinity);
  const reads = operations.filter(({ function: name }) => name === "get");
  const marked = reads.filter((read) => isCalledIn(events, read, "final-read"));
  const last = reads.filter(({ outcome }) => outcome === "ok").slice(-1);
  const final = (marked.length > 0 ? marked : last).filter(({ callNs }) => callNs > lastWriteNs);
  const calls = new Set(final.map(({ callEvent }) => callEvent));
  const named = events.map((event, at) => {
    if (event.type !== "invoke") return event;
    return {
      ...event,
      node: event.node ?? `process ${event.process}`,
      phase: calls.has(at) ? "final-read" : "load",
    } as const;
  });
  const warnings = [...document.warnings, ...(marked.length === 0 && final.length > 0 ? [unmarked] : [])];
  const nodes = [...new Set(final.map(({ node, process }) => node ?? `process ${process}`))];
  const whole = { ...document, events: named, operations: operationsOf(named), warnings };
  return nodes.length === 0 ? { document: whole } : { document: whole, nodes };
}
