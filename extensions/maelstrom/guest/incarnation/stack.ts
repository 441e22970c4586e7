// Formats the stack traces of a simulated program (a "guest") so that they show only its own files. Programs put stack
// traces into their messages. The frames of Minos differ between the hunt that finds a bug and the later replay of that
// run. With those frames, the replay would send other messages, and would not be the same run.
import type { SourceMap } from "node:module";

/** Each file that a guest has loaded, with its source map if it was translated. */
export const guestSources = new Map<string, SourceMap | null>();

/** The line of a stack trace for one frame, or "" if the frame is not in a file of the guest. */
function lineOf(site: NodeJS.CallSite): string {
  const file = site.getFileName() ?? "";
  const map = guestSources.get(file);
  if (map === undefined) return "";

  const line = site.getLineNumber() ?? 1;
  const column = site.getColumnNumber() ?? 1;
  const entry = map?.findEntry(line - 1, column - 1);
  const isMapped = entry !== undefined && "originalLine" in entry;
  const location = isMapped
    ? `${file}:${entry.originalLine + 1}:${entry.originalColumn + 1}`
    : `${file}:${line}:${column}`;

  const name = site.getFunctionName();
  const frame = name ? `${name} (${location})` : location;
  return `\n    at ${frame}`;
}

/** Serves as `Error.prepareStackTrace` while code of a guest runs (turn.ts). */
export const guestStack = (error: Error, sites: NodeJS.CallSite[]): string =>
  Error.prototype.toString.call(error) + sites.map(lineOf).join("");
