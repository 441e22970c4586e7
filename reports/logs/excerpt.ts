// Writes the folded log around a violation as plain lines, for `minos logs` and for the Markdown of a bug report.
import type { DecodedReport } from "../decode-report.js";
import type { Span } from "../viewer/src/faults.js";
import { count, seconds } from "../viewer/src/format.js";
import { folded, logEntriesOf, type FoldedEntry } from "./entries.js";

/** The folded lines and events within a span. `nodes` limits the lines to those of some nodes. */
export function foldedLogOf(
  { run, logs }: DecodedReport,
  { fromNs, toNs }: Span,
  nodes: readonly string[] = logs.nodes,
): readonly FoldedEntry[] {
  const entries = logEntriesOf(run, logs).filter(({ timeNs }) => timeNs >= fromNs && timeNs <= toNs);
  return folded(entries.filter(({ type, node }) => type !== "line" || nodes.includes(node ?? "")));
}

/** What follows the text of an entry that stands for several, as in ` [× 60, until 8.936 s]`. Otherwise "". */
export function repeatsText({ repeats }: FoldedEntry): string {
  const last = repeats.at(-1);
  return last === undefined ? "" : ` [× ${count(repeats.length + 1)}, until ${seconds(last.timeNs)}]`;
}
