// Finds each value's writer, the cas that replaced it, and the unknown operations that happened.
import { casKind, notKind, readKind, writeKind, type RegisterColumns } from "../register/columns.js";
import type { Scratch } from "../../common/scratch.js";
import { violation, type NoSearchAnswer } from "./answer.js";

export interface Writers {
  /**
   * By value: the row of its first writer, or -1.
   * A value has several writers only if it is never observed. The initial value counts as written.
   */
  readonly writer: Int32Array;
  /** By value: the row of the cas that takes it away; -1 when none does. */
  readonly next: Int32Array;
  /** Maps each unknown write that must have happened to the answered row that proves it. */
  readonly evidence: ReadonlyMap<number, number>;
  /** How many cas happened. */
  readonly casCount: number;
}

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

export function hasHappened(columns: RegisterColumns, evidence: ReadonlyMap<number, number>, row: number): boolean {
  return columns.return[row] !== Infinity || evidence.has(row);
}

/** Finds the writer of each value. Gives a reason if an observed value is written twice. */
function uniqueWriters(columns: RegisterColumns, scratch: Scratch) {
  const { count, kind, value, expected, values } = columns;
  const writer = scratch.int32(values.size).fill(-1);
  const observed = scratch.uint8(values.size).fill(0);
  const loose = scratch.uint8(values.size).fill(0);
  let reason: string | null = null;
  for (let row = 0; row < count; row++) {
    const what = kind[row];
    const own = value[row] ?? 0;
    if (what === readKind || what === notKind) {
      observed[own] = 1;
      continue;
    }
    if (what === casKind) observed[expected[row] ?? 0] = 1;
    if (own === 0) {
      loose[0] = 1;
      if (what === casKind) reason = "a cas writes the initial value";
    } else if (writer[own] === -1) writer[own] = row;
    else loose[own] = 1;
  }
  for (let own = 0; own < values.size && reason === null; own++)
    if (loose[own] === 1 && observed[own] === 1)
      reason =
        own === 0 ? "the initial value is written again and looked at" : "a value that is looked at is written twice";
  return { writer, reason };
}

/** Requires a writer for every value that was read, or that a successful cas expected. */
function requireSeen(columns: RegisterColumns, writer: Int32Array): Map<number, number> | NoSearchAnswer {
  const { count, kind, value, expected } = columns;
  const evidence = new Map<number, number>();
  for (let row = 0; row < count; row++) {
    const what = kind[row];
    if (what === writeKind || what === notKind || columns.return[row] === Infinity) continue;
    let seen = (what === readKind ? value[row] : expected[row]) ?? 0;
    // Each turn proves one more indeterminate operation, or ends.
    while (seen !== 0) {
      const by = writer[seen] ?? -1;
      if (by === -1) return violation(columns, evidence, "nowhere", [row]);
      if (hasHappened(columns, evidence, by)) break;
      evidence.set(by, row);
      if (kind[by] !== casKind) break;
      seen = expected[by] ?? 0;
    }
  }
  return evidence;
}
