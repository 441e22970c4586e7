// A system that only converges must give the right answer at the end. The files of other tools have no
// phases, so this finds their final reads.
import {
  grouped,
  isCalledIn,
  lastWriteNs,
  show,
  unknownReason,
  type Checker,
  type UnknownReason,
} from "../../checker/index.js";
import { canonical, operationsOf, type HistoryDocument, type Operation } from "../../history/index.js";

const unmarked = "no read is marked as final with :final? true, so only the last read had to be right";

/** The elements of a set come in any order. */
const answerOf = ({ outcome, output }: Operation): string =>
  `${outcome} ${canonical(Array.isArray(output) ? output.map(canonical).sort() : output)}`;

/** Without marks, each process's last read after the last write may have been final. They must all agree. */
function disagreement(late: readonly Operation[], { placeOf }: HistoryDocument): UnknownReason[] {
  const candidates = [...new Map(late.map((read) => [read.process, read])).values()];
  const last = late.at(-1);
  const other = last && candidates.find((read) => answerOf(read) !== answerOf(last));
  if (last === undefined || other === undefined) return [];
  const [one, two] = [other, last].map(
    (read) => `line ${placeOf(read.callEvent).line} (${read.outcome === "ok" ? show(read.output) : "no answer"})`,
  );
  const sentence = `the reads on ${one} and ${two} follow the last write and disagree, and the file does not say which reads are final`;
  const advice = "check a history.edn whose final reads have :final? true; a text file cannot mark them";
  return [{ ...unknownReason("final-reads-missing", sentence), advice }];
}

/** Marks the final reads, and names a node for each operation. `nodes` are those that have one. */
export function withFinalReads(document: HistoryDocument): {
  readonly document: HistoryDocument;
  readonly nodes?: readonly string[];
  readonly others?: readonly Checker[];
} {
  const { events, operations } = document;
  const marked = new Set(operations.filter((one) => one.function === "get" && isCalledIn(events, one, "final-read")));
  const lateOfKeys = [...grouped(operations, ({ key }) => canonical(key)).values()].map((own) => {
    const writtenNs = lastWriteNs(own);
    return own.filter(({ function: name, callNs }) => name === "get" && callNs > writtenNs);
  });
  const final = marked.size > 0 ? [...marked] : lateOfKeys.flatMap((late) => late.slice(-1));
  const unknown = marked.size > 0 ? [] : lateOfKeys.flatMap((late) => disagreement(late, document));
  const others: Checker[] =
    unknown.length === 0 ? [] : [{ name: "final-reads", check: () => ({ valid: "unknown", unknown }) }];
  const calls = new Set(final.map(({ callEvent }) => callEvent));
  const named = events.map((event, at) => {
    if (event.type !== "invoke") return event;
    return {
      ...event,
      node: event.node ?? `process ${event.process}`,
      phase: calls.has(at) ? "final-read" : "load",
    } as const;
  });
  const warnings = [...document.warnings, ...(marked.size === 0 && final.length > 0 ? [unmarked] : [])];
  const nodes = [...new Set(final.map(({ node, process }) => node ?? `process ${process}`))];
  const whole = { ...document, events: named, operations: operationsOf(named), warnings };
  return nodes.length === 0 ? { document: whole } : { document: whole, nodes, others };
}
