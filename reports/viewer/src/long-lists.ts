// Shortens a long list in the answer of a violation's operation to the items that the violation is about. Those are
// the inputs of its other operations. If the id 17 was submitted once and listed twice, the listing becomes:
//
//   [… 96 others, 17, … 3 others, 17 (again), … 2 others]
import { plural } from "./format.js";
import type { Run } from "./run.js";

/** A list with no more items than this is shown whole. */
const maxWholeLength = 10;
/** A list that the report has truncated may lack the items that matter, so only this many characters of it are shown. */
const previewLength = 40;

type Item = string | number;
const isItem = (value: unknown): value is Item => typeof value === "string" || typeof value === "number";

function parsed(json: string | null): unknown {
  try {
    return JSON.parse(json ?? "null");
  } catch {
    // The report has truncated this long value, so it is not valid JSON.
    return null;
  }
}

/** `wanted` are the items that stay. A client may list the number 7 as "7", so items are compared as text. */
function abridged(items: readonly Item[], wanted: ReadonlySet<string>): string {
  const parts: string[] = [];
  const seen = new Set<string>();
  let nextIndex = 0;
  const skipTo = (index: number): void => {
    if (index > nextIndex) parts.push(`… ${plural(index - nextIndex, "other")}`);
    nextIndex = index + 1;
  };

  for (const [index, item] of items.entries()) {
    if (!wanted.has(String(item))) continue;
    skipTo(index);
    parts.push(`${JSON.stringify(item)}${seen.has(String(item)) ? " (again)" : ""}`);
    seen.add(String(item));
  }
  skipTo(items.length);

  const missing = [...wanted].filter((item) => !seen.has(item));
  return `[${parts.join(", ")}]${missing.length === 0 ? "" : ` without ${missing.join(", ")}`}`;
}

/** The output of an operation, which is JSON text, or a shorter text if it is a long list in a violation. */
export function abridgedOutput({ operations, cores }: Run, row: number, output: string): string {
  const ownCores = output.startsWith("[") ? cores.filter((core) => core.has(row)) : [];
  const otherRows = ownCores.flatMap((core) => [...core.keys()]).filter((other) => other !== row);
  if (otherRows.length === 0) return output;

  const items = parsed(output);
  if (items === null) return `${output.slice(0, previewLength)}… (a long list, which history.jsonl has whole)`;
  if (!Array.isArray(items) || items.length <= maxWholeLength || !items.every(isItem)) return output;

  // If another operation has no such input, as a second read has none, any part of the list may matter.
  const inputs = otherRows.map((other) => parsed(operations.input(other)));
  const isOnOneKey = otherRows.every((other) => operations.key[other] === operations.key[row]);
  return isOnOneKey && inputs.every(isItem) ? abridged(items, new Set(inputs.map(String))) : output;
}
