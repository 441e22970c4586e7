// Groups the operations on one register into sessions (history/session.ts), and finds the write that each operation
// saw. The models below linearizability need no more than that, because they ignore real time between sessions.
//
// Values are the numbers that engines/register/normalise.ts gives them, and 0 is the initial value.
import { sessionOf, type Operation } from "../../../history/index.js";
import { isWrite, observedValue, type NormalisedRegister, type RegisterOperation } from "../../../checker/index.js";

/** Stands for the write of the initial value, where the position of a write is expected. */
export const initialWrite = -1;

/** An operation that happened. Operations are identified by their position in the input. */
export interface SessionStep {
  /** The position of this operation. */
  readonly position: number;
  /** Whether the operation wrote a value. */
  readonly writes: boolean;
  /** Whether the operation got no answer, so that it precedes no later step of its session. */
  readonly isIndeterminate: boolean;
  /** The position of the write whose value the operation saw. Null if it saw none, or if several writes fit. */
  readonly sees: number | null;
}

export interface Sessions {
  /** The steps of each session, in order of call. */
  readonly sessions: readonly (readonly SessionStep[])[];
  /** Maps each indeterminate write that must have happened to an operation that saw its value. */
  readonly provedBy: ReadonlyMap<number, number>;
}

/** The result of `readSessions`. */
export type Reading =
  /**
   * `known` holds only what is certain. `guess` also has a guessed write for each operation that several writes could
   * explain, or is null if guessing failed. They are the same object if everything is certain.
   */
  | { readonly known: Sessions; readonly guess: Sessions | null }
  /**
   * An operation saw a value that was never written, which no model explains. `witness` holds its position, and, if it
   * is indeterminate, the positions of the operations that prove that it happened.
   */
  | { readonly witness: readonly number[] };

/** Guessing gives up after it has examined this many candidate writes, because it can take quadratic time. */
const maxGuessing = 5_000_000;

/**
 * Finds the write that each operation saw. This is certain if the value has one source: a single write, or the initial
 * value. Such a write happened even if it is indeterminate. If the value has several sources, the guess is the last of
 * its writes that was called before the operation returned.
 * `originals` is the list from which the register was normalised, which tells the session of each operation.
 */
export function readSessions({ operations }: NormalisedRegister, originals: readonly Operation[]): Reading {
  const writers = Map.groupBy(operations.filter(isWrite), ({ value }) => value);
  const happened = new Set<RegisterOperation>();
  const known = new Map<RegisterOperation, number>();
  const provedBy = new Map<number, number>();
  const ambiguous: RegisterOperation[] = [];

  // Start from the operations that returned. Each indeterminate write that one of them saw joins the list.
  const waiting = operations.filter(({ required }) => required);
  for (let operation = waiting.pop(); operation !== undefined; operation = waiting.pop()) {
    if (happened.has(operation)) continue;
    happened.add(operation);

    const value = valueSeenBy(operation);
    if (value === null) continue;
    if (value === "something") {
      ambiguous.push(operation);
      continue;
    }

    const candidates = writers.get(value) ?? [];
    const [writer] = candidates;
    if (candidates.length > 1 || (value === 0 && writer !== undefined)) ambiguous.push(operation);
    else if (writer === undefined && value !== 0) return { witness: withProofs([operation.position], provedBy) };
    else {
      known.set(operation, writer?.position ?? initialWrite);
      if (writer === undefined || writer.required || provedBy.has(writer.position)) continue;
      provedBy.set(writer.position, operation.position);
      waiting.push(writer);
    }
  }

  const certain: Sessions = {
    sessions: bySession(happened, originals, (operation) => known.get(operation) ?? null),
    provedBy,
  };
  if (ambiguous.length === 0) return { known: certain, guess: certain };

  const guessed = guessWriters(ambiguous, happened, writers);
  if (guessed === null) return { known: certain, guess: null };
  const sees = (operation: RegisterOperation) => known.get(operation) ?? guessed.get(operation) ?? null;
  return { known: certain, guess: { sessions: bySession(happened, originals, sees), provedBy } };
}

/** The writes of each value, by its number. */
type Writers = ReadonlyMap<number, readonly RegisterOperation[]>;

/**
 * Guesses the write that each ambiguous operation saw, and adds that write to `happened`.
 * Returns null if no write fits an operation, or if there are too many candidates.
 */
function guessWriters(
  ambiguous: RegisterOperation[],
  happened: Set<RegisterOperation>,
  writers: Writers,
): Map<RegisterOperation, number> | null {
  const guessed = new Map<RegisterOperation, number>();
  const acknowledgedWrites = [...writers.values()].flat().filter(({ required }) => required);
  let examined = 0;

  // The loop also visits the operations that it appends to `ambiguous`.
  for (const operation of ambiguous) {
    const value = valueSeenBy(operation);
    // A refused cas saw any value but the one that it expected.
    const excluded = value === "something" ? operation.value : null;
    const candidates = value === "something" ? acknowledgedWrites : (writers.get(value ?? 0) ?? []);
    examined += candidates.length;
    if (examined > maxGuessing) return null;

    const others = candidates.filter((write) => write !== operation && write.value !== excluded);
    const begun = others.filter(({ call }) => call <= operation.return);
    // Take the last write that was called before the operation returned, or else any write. If there is no write at
    // all, `source` is the operation itself, which serves as a marker for "none".
    const source = begun.reduce(
      (last, next) => (next.call > last.call ? next : last),
      begun[0] ?? others.at(-1) ?? operation,
    );

    const canBeInitial = excluded === null ? value === 0 : excluded !== 0;
    if (source === operation && !canBeInitial) return null;
    guessed.set(operation, source === operation ? initialWrite : source.position);
    if (happened.has(source)) continue;
    // The guess says that this write happened. If it is an indeterminate cas, its expected value needs a write too.
    happened.add(source);
    if (source.kind === "cas") ambiguous.push(source);
  }
  return guessed;
}

/**
 * Completes a witness, a set of positions that contradict each other: for each indeterminate write among them, it adds
 * the operation that proves that the write happened. Returns the positions in ascending order.
 */
export function withProofs(witness: Iterable<number>, provedBy: Sessions["provedBy"]): readonly number[] {
  const all = new Set(witness);
  all.delete(initialWrite);
  // The loop also visits the positions that it adds, because the proof may itself be an indeterminate cas.
  for (const position of all) {
    const proof = provedBy.get(position);
    if (proof !== undefined) all.add(proof);
  }
  return [...all].sort((one, other) => one - other);
}

/** The value that an operation saw, or null for a put. A refused cas that does not report the value saw `something`. */
function valueSeenBy(operation: RegisterOperation): number | "something" | null {
  return operation.kind === "not" ? "something" : observedValue(operation);
}

function bySession(
  happened: ReadonlySet<RegisterOperation>,
  originals: readonly Operation[],
  sees: (operation: RegisterOperation) => number | null,
): readonly (readonly SessionStep[])[] {
  const sessions = new Map<number, SessionStep[]>();
  // `happened` was filled roughly from the last operation to the first. Reversed, it is nearly sorted, which makes the
  // sort fast.
  const inOrder = [...happened].reverse();
  inOrder.sort((one, other) => one.call - other.call || one.position - other.position);
  for (const operation of inOrder) {
    const { position } = operation;
    const original = originals[position];
    if (original === undefined) continue;

    const isIndeterminate = original.outcome === "info";
    sessions.getOrInsert(sessionOf(original), []).push({
      position,
      writes: isWrite(operation),
      isIndeterminate,
      sees: sees(operation),
    });
  }
  return [...sessions.values()];
}
