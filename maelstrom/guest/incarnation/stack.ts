// A guest's stack traces show only its own files. The frames of Minos differ between a hunt and its
// replay, and programs put stack traces into messages.
import type { SourceMap } from "node:module";

/** Each file that a guest has loaded, with its source map if it was translated. */
export const guestSources = new Map<string, SourceMap | null>();

function lineOf(site: NodeJS.CallSite): string {
  const file = site.getFileName() ?? "";
  const map = guestSources.get(file);
  if (map === undefined) return "";
  const line = site.getLineNumber() ?? 1;
  const column = site.getColumnNumber() ?? 1;
  const entry = map?.findEntry(line - 1, column - 1);
  const isMapped = entry !== undefined && "originalLine" in entry;
  const place = isMapped
    ? `${file}:${entry.originalLine + 1}:${entry.originalColumn + 1}`
    : `${file}:${line}:${column}`;
  const name = site.getFunctionName();
  return `\n    at ${name ? `${name} (${place})` : place}`;
}

export const guestStack = (error: Error, sites: NodeJS.CallSite[]): string =>
  Error.prototype.toString.call(error) + sites.map(lineOf).join("");
