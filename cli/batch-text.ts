// Prints the summary of a campaign or a hunt, and writes it to files. `minos merge` uses this too.
import { join, resolve } from "node:path";
import { shortSummary, summaryPage, type Summary, type SummaryContext, type SummaryLine } from "../campaign/index.js";
import { makeFolder, writeJson, writeText } from "../run/index.js";
import { folded, labelled } from "./labelled.js";
import type { Terminal } from "./terminal.js";

/** Lays lines out for the terminal. A text may have several lines of its own, as the stack of an error does. */
export const laidOut = (lines: readonly SummaryLine[]): readonly string[] =>
  lines.flatMap(({ label, text, isVerbatim }) => {
    if (isVerbatim === true) return labelled(label, text);
    return text.split("\n").flatMap((part, index) => folded(index === 0 ? label : "", part));
  });

/** Writes `summary.json` and `summary.html`, and returns the path of the page. */
export function writeSummary(summary: Summary, directory: string, context: SummaryContext = {}): string {
  const page = resolve(directory, "summary.html");
  makeFolder(directory);
  writeJson(join(directory, "summary.json"), summary);
  writeText(page, summaryPage(summary, directory, context));
  return page;
}

/** Prints the summary. With a `directory`, it also writes the summary's files there. */
export function printSummary(
  summary: Summary,
  directory: string | null,
  terminal: Terminal,
  context: SummaryContext = {},
): void {
  let page: string | undefined;
  try {
    if (directory !== null) page = writeSummary(summary, directory, context);
  } finally {
    // The finds are printed even if the disk is too full for the files.
    const paragraphs = shortSummary(summary, { ...context, page }).map((lines) => laidOut(lines).join("\n"));
    // The empty line sets the summary apart from the progress, so it goes to the same stream.
    terminal.err("");
    terminal.out(paragraphs.join("\n\n"));
  }
}
