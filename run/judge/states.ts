// How much a run has done: its sizes, and the states that it has reached. A memory keeps those across runs.
import { dirname, join } from "node:path";
import * as v from "valibot";
import type { Verdict } from "../../checker/index.js";
import { logFile } from "../../cluster/index.js";
import type { Executed } from "../execute/execution.js";
import { readLines } from "../read-lines.js";
import { DamagedFile, orDamage, readStored } from "../stored-runs/damage.js";
import { makeFolder, storedNodes, writeJson, type RunDirectory } from "../stored-runs/results-folder.js";

const max = { words: 8, lineLength: 1_000, logBytes: 8 * 2 ** 20, kinds: 1_000, remembered: 20_000 } as const;
/** The message of a line in JSON or logfmt. */
const message = /\b(?:msg|message)(?:": ?|=)"((?:[^"\\]|\\.)*)/;
/** A word of prose. Numbers, paths, quoted names and random ids have other characters, mix their cases, or are hex. */
const plainWord = /(?<=^|[\s[(])(?![a-f]+\b|[A-F]+\b)(?:[A-Za-z][a-z]{1,15}|[A-Z]{2,12})(?=[\]):,.;!]*(?:\s|$))/g;

/** The first plain words of a log line's message. An indented line continues another one, and has none. */
export function kindOfLine(line: string): string {
  const start = /^\s/.test(line) ? "" : line.slice(0, max.lineLength);
  return ((message.exec(start)?.[1] ?? start).match(plainWord) ?? []).slice(0, max.words).join(" ");
}

/** A state for each kind of line in the nodes' logs. */
export async function statesOfLogs(directory: RunDirectory): Promise<readonly string[]> {
  const kinds = new Set<string>();
  for (const node of storedNodes(directory))
    for await (const { text, endByte } of readLines(join(directory.path, "nodes", node, logFile), 0)) {
      if (endByte > max.logBytes || kinds.size >= max.kinds) break;
      kinds.add(kindOfLine(text));
    }
  return [...kinds].flatMap((kind) => (kind === "" ? [] : `log: ${kind}`));
}

/** `operations` have any outcome, `completed` ones are `ok`. A skipped fault found no target. */
export const sizeNames = ["operations", "completed", "faults", "skipped_faults", "simulated_ms"] as const;
export type Sizes = Readonly<Record<(typeof sizeNames)[number], number>>;

export function sizesOf({ counts }: Verdict, { faults, skippedFaults, endedNs }: Executed): Sizes {
  const { operations, ok: completed } = counts;
  return { operations, completed, faults, skipped_faults: skippedFaults, simulated_ms: endedNs / 1e6 };
}

/** How often earlier runs had each entry. A missing or damaged file has none, which costs only some repeated faults. */
export function readMemory(file: string): Map<string, number> {
  const stored = orDamage(() => readStored(file, v.record(v.string(), v.number())) as Record<string, number>);
  return new Map(stored instanceof DamagedFile ? [] : Object.entries(stored));
}

/** Adds to what the file has by now, since other runs write it too. The entries that came longest ago make room. */
export function remember(file: string, entries: readonly string[]): void {
  const counts = readMemory(file);
  for (const entry of entries) {
    const count = counts.get(entry) ?? 0;
    counts.delete(entry);
    counts.set(entry, count + 1);
  }
  makeFolder(dirname(file));
  writeJson(file, Object.fromEntries([...counts].slice(-max.remembered)), { durable: false });
}
