// Reduces an inconsistent key to its "core": the few operations that contradict each other.
//
// The search starts from a small inconsistent set, which is an engine's conflict or the last operations before the
// violation. It then removes operations for as long as the rest is inconsistent, as delta debugging does.
// core-search.ts tests each candidate. Its "context" says what the writes outside the core may do: happen within their
// own intervals ("own-window"), or at any time ("any-time"). A core under "any-time" is self-contained, because it must
// include the writes of the values that it reads.
import { observedValue, type RegisterOperation, type NormalisedRegister } from "../engines/register/normalise.js";
import type { ViolationCertificate } from "../common/verdict.js";
import { timeLeftMs } from "../common/deadline.js";
import { isInconsistentCore, WriteIndex } from "./core-search.js";

export interface Core {
  /** Positions in the list of operations given, ascending. */
  readonly positions: readonly number[];
  /** What the operations outside the core were allowed to do. */
  readonly context: ViolationCertificate["context"];
  /** Removing any one operation makes the rest consistent. False if the budget ran out. */
  readonly minimal: boolean;
}

/**
 * A self-contained core is preferred to the smallest core if it has at most this many operations, and at most two more
 * than the smallest.
 */
const readableSize = 8;
const configurationsPerTest = 60_000;

/**
 * Removes items while the rest is still a core: first in chunks of half the list, and then in ever smaller chunks.
 * Stops when no single item can go, or at the deadline. `isCore` must also hold for every superset of a core.
 */
export function minimise<Item>(
  items: readonly Item[],
  isCore: (items: readonly Item[]) => boolean,
  deadlineMs: number,
): { readonly items: readonly Item[]; readonly minimal: boolean } {
  let core = items;
  let size = Math.ceil(items.length / 2);
  for (;;) {
    let removed = false;
    let start = 0;
    while (start < core.length) {
      if (performance.now() > deadlineMs) return { items: core, minimal: false };
      const rest = [...core.slice(0, start), ...core.slice(start + size)];
      if (isCore(rest)) {
        core = rest;
        removed = true;
      } else start += size;
    }

    if (size === 1 && !removed) return { items: core, minimal: true };
    size = Math.max(1, Math.floor(size / 2));
  }
}

/**
 * Finds the core of a register history that becomes inconsistent at the time `violatedAt`.
 * `hint` holds positions of operations known to conflict. Returns null if the budget runs out.
 */
export function coreOfRegister(
  { operations }: NormalisedRegister,
  violatedAt: number,
  timeMs: number,
  hint: readonly number[],
): Core | null {
  const deadlineMs = performance.now() + Math.min(timeMs, timeLeftMs());
  const all = new WriteIndex(operations);

  const isOwnWindowCore = (items: readonly RegisterOperation[]): boolean =>
    isInconsistentCore(items, all, "own-window", 5 * configurationsPerTest);
  const start =
    coreFromConflict(hint, all, isOwnWindowCore) ??
    coreAmongLatest(operations, violatedAt, deadlineMs, isOwnWindowCore);
  if (start === null) return null;
  const smallest = minimise(start, isOwnWindowCore, deadlineMs);

  // A core that includes the writes of the values that it reads is easier to follow, if it stays small.
  const isAnyTimeCore = (items: readonly RegisterOperation[]): boolean =>
    isInconsistentCore(items, all, "any-time", configurationsPerTest);
  const withWrites = [...new Set([...smallest.items, ...writesSeenBy(smallest.items, all)])];
  if (smallest.minimal && withWrites.length <= 5 * readableSize && isAnyTimeCore(withWrites)) {
    const selfContained = minimise(withWrites, isAnyTimeCore, deadlineMs);
    const isReadable = selfContained.items.length <= Math.min(readableSize, smallest.items.length + 2);
    if (selfContained.minimal && isReadable && selfContained.items.every(({ call }) => call <= violatedAt))
      return coreOf(selfContained.items, "any-time", true);
  }
  return coreOf(smallest.items, "own-window", smallest.minimal);
}

/** A conflict is grown at most this many times. Each time follows a chain of cas one step backwards. */
const maxChainLength = 64;

/**
 * Starts from the conflict that an engine has named, and adds the writes of the values that it sees, until it is a
 * core. Returns null if it never becomes one.
 */
function coreFromConflict(
  hint: readonly number[],
  writeIndex: WriteIndex,
  isCore: (items: readonly RegisterOperation[]) => boolean,
): readonly RegisterOperation[] | null {
  const positions = new Set(hint);
  let core: readonly RegisterOperation[] = writeIndex.operations.filter(({ position }) => positions.has(position));
  for (let length = 0; length < maxChainLength; length++) {
    if (isCore(core)) return core;
    const grown = [...new Set([...core, ...writesSeenBy(core, writeIndex)])];
    if (grown.length === core.length) return null;
    core = grown;
  }
  return null;
}

/** Looks for a core among the last 4, 8, 16, … operations before the violation, because most violations are local. */
function coreAmongLatest(
  all: readonly RegisterOperation[],
  violatedAt: number,
  deadlineMs: number,
  isCore: (items: readonly RegisterOperation[]) => boolean,
): readonly RegisterOperation[] | null {
  const operations = all.filter(({ call }) => call <= violatedAt);
  const answered = operations.filter((operation) => operation.required && operation.return <= violatedAt);
  answered.sort((left, right) => right.return - left.return || right.call - left.call);
  // Outside the core, a write may take effect any number of times. So the core may also need the writes that had not
  // returned yet, to limit each of them to one effect.
  const unknown = operations.filter((operation) => !operation.required || operation.return > violatedAt);
  unknown.sort((left, right) => right.call - left.call);

  for (let size = 4; performance.now() < deadlineMs; size *= 2) {
    const core = answered.slice(0, size);
    if (isCore(core)) return core;
    const withUnknown = [...core, ...unknown.slice(0, size)];
    if (unknown.length > 0 && isCore(withUnknown)) return withUnknown;
    if (size >= answered.length && size >= unknown.length) return null;
  }
  return null;
}

/** Every write of a value that an operation of the core reads or expects. */
function writesSeenBy(core: readonly RegisterOperation[], writeIndex: WriteIndex): readonly RegisterOperation[] {
  const observed = new Set(core.flatMap((operation) => observedValue(operation) ?? []));
  return [...observed].flatMap((value) => writeIndex.writersOf(value));
}

function coreOf(items: readonly RegisterOperation[], context: Core["context"], minimal: boolean): Core {
  return { positions: items.map(({ position }) => position).sort((left, right) => left - right), context, minimal };
}
