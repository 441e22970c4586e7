// Selects the entries of the log that a reader has asked for.
import { folded, type FoldedEntry, type LogEntry } from "../../../logs/entries.js";
import { logLevels, type LogLevel } from "../../../logs/line.js";
import type { Span } from "../faults.js";

export interface LogFilter extends Span {
  /** Each of its words must be in an entry, in upper or lower case. */
  readonly query: string;
  /** The nodes whose lines are shown. An empty list means all of them. */
  readonly nodes: readonly string[];
  /** The least severe level that is shown. */
  readonly level: LogLevel;
}

/**
 * The faults and the other events give the lines their meaning, so the filters for nodes and levels leave them alone.
 * A search does apply to them, because its few hits would otherwise drown among them.
 */
export function filtered(entries: readonly LogEntry[], filter: LogFilter): readonly LogEntry[] {
  const { fromNs, toNs, query, nodes, level } = filter;
  const shownLevels = new Set(logLevels.slice(logLevels.indexOf(level)));
  const words = query.split(/\s+/).filter(Boolean);
  // A pattern that ignores case is much faster than a copy of each line in lower case.
  const patterns = words.map((word) => new RegExp(RegExp.escape(word), "i"));

  const isShownLine = (entry: LogEntry): boolean =>
    shownLevels.has(entry.level) && (nodes.length === 0 || nodes.includes(entry.node ?? ""));
  return entries.filter(
    (entry) =>
      entry.timeNs >= fromNs &&
      entry.timeNs <= toNs &&
      (entry.type !== "line" || isShownLine(entry)) &&
      patterns.every((pattern) => pattern.test(entry.text)),
  );
}

/**
 * The rows for the entries that a filter has selected. The hits of a search are never folded: the reader is often after
 * the numbers in which they differ, and the events that would keep their folds apart in time are not among them.
 */
export function rowsOf(matches: readonly LogEntry[], { query }: LogFilter): readonly FoldedEntry[] {
  return query.trim() === "" ? folded(matches) : matches.map((entry) => ({ ...entry, repeats: [] }));
}
