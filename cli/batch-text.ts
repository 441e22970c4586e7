// Prints the summary of a campaign or a hunt, and writes it to files. `minos merge` uses this too.
import { shortSummary, writeSummary, type Summary, type SummaryContext, type SummaryLine } from "../campaign/index.js";
import { folded, labelled } from "./labelled.js";
import type { Terminal } from "./terminal.js";

/** Lays lines out for the terminal. A text may have several lines of its own, as the stack of an error does. */
export const laidOut = (lines: readonly SummaryLine[]): readonly string[] =>
  lines.flatMap(({ label, text, isVerbatim }) => {
    if (isVerbatim === true) return labelled(label, text);
    return text.split("\n").flatMap((part, index) => folded(index === 0 ? label : "", part));
  });

/** Prints the summary. With a `directory`, it also writes the summary's files there. */
export function printSummary(
  summary: Summary,
  directory: string | null,
  terminal: Terminal,
  context: SummaryContext = {},
): void {
  let page: string | undefined;
  try {
    if (directory !== null) page = writeSummary(summary, directory);
  } finally {
    // The finds are printed even if the disk is too full for the files.
    const paragraphs = shortSummary(summary, { ...context, page }).map((lines) => laidOut(lines).join("\n"));
    // The empty line sets the summary apart from the progress, so it goes to the same stream.
    terminal.err("");
    terminal.out(paragraphs.join("\n\n"));
  }
}
