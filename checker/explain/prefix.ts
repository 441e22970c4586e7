// Finds the earliest return after which the history of a register has no linearization. That moment is when the
// violation became certain. A prefix of a consistent history is consistent, so the moment can be found by a binary
// search over prefixes. The engine's answer usually points close to it, so the search starts there, and takes growing
// steps outwards ("galloping"). A "position" is an index into the key's list of operations.
import { countWhile } from "../../common/index.js";
import { withinBudget, type Budget } from "../common/budget.js";
import type { EngineAnswer } from "../engines/engine.js";
import { judgeWithoutSearch } from "../engines/no-search/index.js";
import { bytesPerOperation, emptyColumns, kindNames } from "../engines/register/columns.js";
import { tighten, type NormalisedRegister, type RegisterOperation } from "../engines/register/normalise.js";
import { searchRegister } from "../engines/register/sweep.js";
import { withScratch } from "../common/scratch.js";

/** Where a search got stuck, and the conflicting operations if they are known. */
export interface Inconsistency {
  /** The position of the operation that could not be linearized, or -1 if there is no particular one. */
  readonly stuck: number;
  /** The positions of operations that contradict each other. Empty if the engine names none. */
  readonly conflict: readonly number[];
}

/**
 * The history as it was at a given time. A write that had not returned by then becomes indeterminate. A read that had
 * not returned is dropped, and so is a cas that was refused later, because it cannot have written.
 */
function knownAt(operations: readonly RegisterOperation[], time: number): RegisterOperation[] {
  const known: RegisterOperation[] = [];
  for (const operation of operations) {
    if (operation.call > time) continue;
    if (operation.return <= time || !operation.required) known.push(operation);
    else if (operation.kind === "write" || operation.kind === "cas")
      known.push({ ...operation, return: Infinity, required: false });
  }
  return known;
}

/** Finds what makes a history inconsistent. Null if it is consistent or the budget runs out. */
export function findInconsistency(normal: NormalisedRegister, budget: Budget): Inconsistency | null {
  return withinBudget(() => {
    const quick = withoutSearch(normal, budget);
    if (quick !== "search") return quick;

    const tight = tighten(normal);
    if (!("values" in tight)) return { stuck: tight.operations.at(-1) ?? -1, conflict: [] };
    const answer = searchRegister(tight, budget);
    return answer.valid ? null : { stuck: answer.stuck ?? -1, conflict: [] };
  });
}

/**
 * Tries the engine that needs no search. Returns "search" if it does not apply, and null if the history is consistent.
 */
function withoutSearch({ operations, values }: NormalisedRegister, budget: Budget): Inconsistency | null | "search" {
  return withScratch(bytesPerOperation * operations.length, (scratch) => {
    const columns = emptyColumns(operations.length, { size: values.length, strings: () => [...values] }, scratch);
    for (const [row, operation] of operations.entries()) {
      columns.position[row] = row;
      columns.kind[row] = kindNames.indexOf(operation.kind);
      columns.value[row] = operation.value;
      columns.expected[row] = operation.expected;
      columns.call[row] = operation.call;
      columns.return[row] = operation.return;
    }

    const answer = judgeWithoutSearch(columns, scratch, budget);
    if (answer.kind === "linearizable") return null;
    if (answer.kind === "not-applicable") return "search";
    const rows = [...answer.conflict.operations, ...answer.conflict.unknown];
    return inconsistencyAmong(rows.flatMap((row) => operations[row] ?? []));
  });
}

/** Describes a conflict of these operations. The one that returned last counts as stuck. */
function inconsistencyAmong(members: readonly RegisterOperation[]): Inconsistency {
  const answered = members.filter(({ required }) => required);
  const last = answered.toSorted((one, other) => other.return - one.return)[0];
  return { stuck: last?.position ?? -1, conflict: members.map(({ position }) => position) };
}

/** Turns an engine's negative answer into an `Inconsistency`. */
export function inconsistencyOf(
  { operations }: NormalisedRegister,
  { stuck, conflict }: EngineAnswer & { readonly valid: false },
): Inconsistency {
  if (conflict === undefined) return { stuck: stuck ?? -1, conflict: [] };
  const positions = new Set([...conflict.operations, ...conflict.unknown]);
  return inconsistencyAmong(operations.filter(({ position }) => positions.has(position)));
}

/**
 * Finds the operation whose return made the history inconsistent. Returns null if the budget runs out.
 * `known` is what is known about the whole history, and `newBudget` gives the budget for each search.
 */
export function firstContradiction(
  normal: NormalisedRegister,
  known: Inconsistency,
  newBudget: () => Budget,
): { readonly operation: RegisterOperation; readonly inconsistency: Inconsistency } | null {
  // If the engine names a conflict, the history is inconsistent once the last operation of the conflict has returned.
  // If the history is consistent just before that return, it is the one sought. Otherwise the loop goes on with the
  // inconsistency of that earlier history.
  let inconsistency = known;
  while (inconsistency.conflict.length > 0) {
    const stuck = normal.operations.find(({ position }) => position === inconsistency.stuck);
    if (stuck === undefined) break;
    const earlier = findInconsistency(knownBefore(normal, stuck.return), newBudget());
    const operation =
      normal.operations.find((candidate) => candidate.required && candidate.return === stuck.return) ?? stuck;
    if (earlier === null) return { operation, inconsistency };
    inconsistency = earlier;
  }
  return firstByGalloping(normal, inconsistency.stuck, newBudget);
}

/** The history as it was known at the last return before a given time. */
function knownBefore(normal: NormalisedRegister, time: number): NormalisedRegister {
  let latest = -Infinity;
  for (const operation of normal.operations)
    if (operation.required && operation.return < time) latest = Math.max(latest, operation.return);
  return { ...normal, operations: knownAt(normal.operations, latest) };
}

/**
 * Searches the returns by galloping. It starts at the operation at `startPosition`, which is usually the one sought.
 */
function firstByGalloping(normal: NormalisedRegister, startPosition: number, newBudget: () => Budget) {
  const returns = normal.operations
    .filter(({ required }) => required)
    .sort((left, right) => left.return - right.return);

  let inconsistency: Inconsistency | null = null;
  const isInconsistentAt = (index: number): boolean => {
    const operations = knownAt(normal.operations, returns[index]?.return ?? Infinity);
    const found = findInconsistency({ ...normal, operations }, newBudget());
    if (found !== null) inconsistency = found;
    return found !== null;
  };

  const last = returns.length - 1;
  const found = returns.findIndex(({ position }) => position === startPosition);
  let high = found === -1 ? last : found;
  let step = 1;
  let low = 0;
  // Gallop forwards to an inconsistent prefix, then backwards to a consistent one, and bisect between the two.
  while (!isInconsistentAt(high)) {
    if (high >= last) return null;
    low = high + 1;
    high = Math.min(last, high + step);
    step *= 4;
  }

  for (step = 1; low < high; step *= 4) {
    const probe = Math.max(low, high - step);
    if (!isInconsistentAt(probe)) {
      low = probe + 1;
      break;
    }
    high = probe;
  }

  const operation = returns[low + countWhile(high - low, (offset) => !isInconsistentAt(low + offset))];
  return operation === undefined || inconsistency === null ? null : { operation, inconsistency };
}
