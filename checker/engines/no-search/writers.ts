// The first step of the engine without a search: finds the write of each value, the cas that replaced it, and the
// indeterminate writes that must have happened because their value was seen.
// A "row" is one operation, and values are numbered, with 0 for the initial value (../register/columns.ts).
import { casKind, notKind, readKind, writeKind, type RegisterColumns } from "../register/columns.js";
import type { Scratch } from "../../common/scratch.js";
import { violation, type NoSearchAnswer } from "./answer.js";

export interface Writers {
  /**
   * For each value, the row of its first writer, or -1. A value that several rows write is never observed, because the
   * engine rejects such a history. The entry of the initial value is always -1.
   */
  readonly writer: Int32Array;
  /** For each value, the row of the cas that replaces it, or -1. */
  readonly next: Int32Array;
  /** Maps the row of each indeterminate write that must have happened to a row that returned and proves it. */
  readonly evidence: ReadonlyMap<number, number>;
  /** How many cas happened. */
  readonly casCount: number;
}

/** Returns the writers, or the engine's answer if this step already decides it. */
export function findWriters(columns: RegisterColumns, scratch: Scratch): Writers | NoSearchAnswer {
  const { writer, reason } = uniqueWriters(columns, scratch);
  if (reason !== null) return { kind: "not-applicable", reason };

  const evidence = requireSeen(columns, writer);
  if (!(evidence instanceof Map)) return evidence;

  const next = scratch.int32(columns.values.size).fill(-1);
  let casCount = 0;
  for (let row = 0; row < columns.count; row++) {
    if (columns.kind[row] !== casKind || !hasHappened(columns, evidence, row)) continue;
    casCount += 1;
    const expected = columns.expected[row] ?? 0;
    const rival = next[expected] ?? -1;
    if (rival !== -1) return violation(columns, evidence, "fork", [rival, row]);
    next[expected] = row;
  }
  return { writer, next, evidence, casCount };
}

/** Whether a row certainly took effect: it returned, or another row saw its value. */
export function hasHappened(columns: RegisterColumns, evidence: ReadonlyMap<number, number>, row: number): boolean {
  return columns.return[row] !== Infinity || evidence.has(row);
}

/**
 * Finds the writer of each value. If an observed value is written twice, `reason` says why the engine does not apply.
 */
function uniqueWriters(columns: RegisterColumns, scratch: Scratch) {
  const { count, kind, value, expected, values } = columns;
  const writer = scratch.int32(values.size).fill(-1);
  const observed = scratch.uint8(values.size).fill(0);
  const isRewritten = scratch.uint8(values.size).fill(0);
  let reason: string | null = null;
  for (let row = 0; row < count; row++) {
    const rowKind = kind[row];
    const rowValue = value[row] ?? 0;
    if (rowKind === readKind || rowKind === notKind) {
      observed[rowValue] = 1;
      continue;
    }
    if (rowKind === casKind) observed[expected[row] ?? 0] = 1;
    if (rowValue === 0) {
      isRewritten[0] = 1;
      if (rowKind === casKind) reason = "a cas writes the initial value";
    } else if (writer[rowValue] === -1) writer[rowValue] = row;
    else isRewritten[rowValue] = 1;
  }

  for (let number = 0; number < values.size && reason === null; number++)
    if (isRewritten[number] === 1 && observed[number] === 1)
      reason =
        number === 0
          ? "the initial value is written again, and an operation observes it"
          : "an operation observes a value that is written twice";
  return { writer, reason };
}

/**
 * Checks that every value has a writer if a read returned it or a successful cas expected it.
 * Returns `Writers.evidence`, or a violation if a writer is missing.
 */
function requireSeen(columns: RegisterColumns, writer: Int32Array): Map<number, number> | NoSearchAnswer {
  const { count, kind, value, expected } = columns;
  const evidence = new Map<number, number>();
  for (let row = 0; row < count; row++) {
    const rowKind = kind[row];
    if (rowKind === writeKind || rowKind === notKind || columns.return[row] === Infinity) continue;

    let seen = (rowKind === readKind ? value[row] : expected[row]) ?? 0;
    // If the writer is an indeterminate cas, then its expected value was seen too, so follow the writers backwards.
    while (seen !== 0) {
      const writerRow = writer[seen] ?? -1;
      if (writerRow === -1) return violation(columns, evidence, "nowhere", [row]);
      if (hasHappened(columns, evidence, writerRow)) break;
      evidence.set(writerRow, row);
      if (kind[writerRow] !== casKind) break;
      seen = expected[writerRow] ?? 0;
    }
  }
  return evidence;
}
