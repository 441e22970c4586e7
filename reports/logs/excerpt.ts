// Writes the folded log around a violation as plain lines, for `minos logs` and for the Markdown of a bug report.
import type { DecodedReport } from "../decode-report.js";
import type { Span } from "../viewer/src/faults.js";
import { count, seconds } from "../viewer/src/format.js";
import { folded, logEntriesOf, type FoldedEntry, type LogEntry } from "./entries.js";

/** The folded lines and events within a span. `nodes` limits the lines to those of some nodes. */
export function foldedLogOf(
  { run, logs }: DecodedReport,
  { fromNs, toNs }: Span,
  nodes: readonly string[] = logs.nodes,
): readonly FoldedEntry[] {
  const entries = logEntriesOf(run, logs).filter(({ timeNs }) => timeNs >= fromNs && timeNs <= toNs);
  return folded(withShortTraces(entries.filter(({ type, node }) => type !== "line" || nodes.includes(node ?? ""))));
}

/** Matches a frame in a stack trace of Java or JavaScript, or the line that stands for omitted ones. */
const stackFrame = /^\s+(?:at \S|\.\.\. \d+ )/;
/** The first frames say where an error was raised. The others would fill the excerpt, and push out the lines that matter. */
const maxFrames = 3;

/** Keeps only the first frames of each stack trace. */
export function withShortTraces(entries: readonly LogEntry[]): readonly LogEntry[] {
  const depthByNode = new Map<string | null, number>();

  return entries.filter(({ type, node, text }) => {
    if (type !== "line") return true;
    const depth = stackFrame.test(text) ? (depthByNode.get(node) ?? 0) + 1 : 0;
    depthByNode.set(node, depth);
    return depth <= maxFrames;
  });
}

/** What follows the text of an entry that stands for several, as in ` [× 60, until 8.936 s]`. Otherwise "". */
export function repeatsText({ repeats }: FoldedEntry): string {
  const last = repeats.at(-1);
  return last === undefined ? "" : ` [× ${count(repeats.length + 1)}, until ${seconds(last.timeNs)}]`;
}
