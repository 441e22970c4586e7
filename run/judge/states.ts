// Counts how much a run has done, and keeps the memory of crash points that the runs of one system share.
//
// A state is a short text for something that happened, such as a crash point that a node came to, or a fault at that
// point (nemesis/faults/points/memory.ts). A memory is a file that counts how many runs have reached each state.
import { dirname } from "node:path";
import * as v from "valibot";
import type { Verdict } from "../../checker/index.js";
import type { RunRecord } from "../run-record.js";
import { DamagedFile, orDamage, readStored } from "../stored-runs/damage.js";
import { makeFolder, writeJson } from "../stored-runs/results-folder.js";

const maxStatesInMemory = 20_000;

/** How much a run has done. The summary of many runs adds these numbers up. */
export type Sizes = {
  /** The operations with any outcome. */
  readonly operations: number;
  /** The operations with the outcome `ok`. */
  readonly completed: number;
  /** The faults, without the skipped ones. */
  readonly faults: number;
  /** The faults that found no target. */
  readonly skipped_faults: number;
  /** The length of the history, by the clock of the nodes. */
  readonly simulated_ms: number;
};

export const sizeNames = [
  "operations",
  "completed",
  "faults",
  "skipped_faults",
  "simulated_ms",
] as const satisfies readonly (keyof Sizes)[];

export function sizesOf({ counts }: Verdict, { faults, skippedFaults, endedNs }: RunRecord): Sizes {
  const { operations, ok: completed } = counts;
  return { operations, completed, faults, skipped_faults: skippedFaults, simulated_ms: endedNs / 1e6 };
}

/**
 * How often earlier runs have reached each state. A missing or damaged file gives an empty map and no error, since the
 * only harm is that some faults are tried again.
 */
export function readMemory(file: string): Map<string, number> {
  const stored = orDamage(() => readStored(file, v.record(v.string(), v.number())) as Record<string, number>);
  return new Map(stored instanceof DamagedFile ? [] : Object.entries(stored));
}

/**
 * Counts each of these states once more. The file is read again first, because other runs write it too. If it is full,
 * the states that were reached longest ago make room.
 */
export function remember(file: string, states: readonly string[]): void {
  const counts = readMemory(file);
  for (const state of states) {
    const count = counts.get(state) ?? 0;
    // Deleting first moves the state to the end of the map.
    counts.delete(state);
    counts.set(state, count + 1);
  }

  makeFolder(dirname(file));
  writeJson(file, Object.fromEntries([...counts].slice(-maxStatesInMemory)), { durable: false });
}

/** Removes the states that `isOutdated` accepts from a file. */
export function forgetStates(file: string, isOutdated: (state: string) => boolean): void {
  const counts = readMemory(file);
  const kept = [...counts].filter(([state]) => !isOutdated(state));
  if (kept.length < counts.size) writeJson(file, Object.fromEntries(kept), { durable: false });
}

/** The states of a single node have this prefix in the file. */
const singleNodePrefix = "single node, ";

/**
 * The part of a file of states that is for clusters of this size. Peers hide most of what one node loses, so a fault that
 * a group has survived is still untried on a single node.
 */
export function memoryFor(file: string, nodeCount: number) {
  const isSingleNode = nodeCount === 1;
  const prefix = isSingleNode ? singleNodePrefix : "";
  return {
    read(): Map<string, number> {
      const own = [...readMemory(file)].filter(([state]) => state.startsWith(singleNodePrefix) === isSingleNode);
      return new Map(own.map(([state, count]) => [state.slice(prefix.length), count]));
    },
    add: (states: readonly string[]): void =>
      remember(
        file,
        states.map((state) => prefix + state),
      ),
  };
}
