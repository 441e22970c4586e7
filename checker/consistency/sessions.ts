// Groups one key's operations into sessions, one per process. The weaker models ignore real time
// between sessions.
import type { Operation } from "../../history/index.js";
import { addTo, grouped } from "../common/values.js";
import {
  isWrite,
  observedValue,
  type NormalisedRegister,
  type RegisterOperation,
} from "../engines/register/normalise.js";

/** The virtual write of the initial value. */
export const initialWrite = -1;

/** An operation that happened. Operations are identified by their position in the input. */
export interface Step {
  readonly at: number;
  /** It wrote the value, so that others may have seen it. */
  readonly writes: boolean;
  /** The write whose value it saw; null when it saw none, or when it is left open which. */
  readonly sees: number | null;
}

export interface Sessions {
  /** By process, in the order of that process. */
  readonly sessions: readonly (readonly Step[])[];
  /** Maps each unknown write that happened to an operation that saw its value. */
  readonly provedBy: ReadonlyMap<number, number>;
}

export type Reading =
  /**
   * `known` holds only what is certain. `guess` is one possible completion, or null.
   * They are the same object if everything is certain.
   */
  | { readonly known: Sessions; readonly guess: Sessions | null }
  /**
   * An operation saw a value that was never written, which no model explains.
   * If it is indeterminate, the witness includes the operations that prove it happened.
   */
  | { readonly witness: readonly number[] };

/** The most writes that guessing examines. */
const maxGuessing = 5_000_000;

/**
 * Finds the write that each operation saw.
 * This is certain if the value has one source: a single write, or the initial value. Such a write
 * happened even if it is indeterminate. Otherwise the guess is the last write called before the
 * answer.
 */
export function readSessions({ operations }: NormalisedRegister, given: readonly Operation[]): Reading {
  const writers = grouped(operations.filter(isWrite), ({ value }) => value);
  const happened = new Set<RegisterOperation>();
  const known = new Map<RegisterOperation, number>();
  const provedBy = new Map<number, number>();
  const open: RegisterOperation[] = [];
  const waiting = operations.filter(({ required }) => required);
  for (let one = waiting.pop(); one !== undefined; one = waiting.pop()) {
    if (happened.has(one)) continue;
    happened.add(one);
    const value = seenBy(one);
    if (value === null) continue;
    if (value === "something") {
      open.push(one);
      continue;
    }
    const candidates = writers.get(value) ?? [];
    const [only] = candidates;
    if (candidates.length > 1 || (value === 0 && only !== undefined)) open.push(one);
    else if (only === undefined && value !== 0) return { witness: withProofs([one.position], provedBy) };
    else {
      known.set(one, only?.position ?? initialWrite);
      if (only === undefined || only.required || provedBy.has(only.position)) continue;
      provedBy.set(only.position, one.position);
      waiting.push(only);
    }
  }
  const certain: Sessions = { sessions: bySession(happened, given, (one) => known.get(one) ?? null), provedBy };
  if (open.length === 0) return { known: certain, guess: certain };
  const guessed = guess(open, happened, writers);
  if (guessed === null) return { known: certain, guess: null };
  const sees = (one: RegisterOperation) => known.get(one) ?? guessed.get(one) ?? null;
  return { known: certain, guess: { sessions: bySession(happened, given, sees), provedBy } };
}

type Writers = ReadonlyMap<number, readonly RegisterOperation[]>;

/** Guesses a write for each ambiguous operation, and adds it to `happened`. Null on failure. */
function guess(
  open: RegisterOperation[],
  happened: Set<RegisterOperation>,
  writers: Writers,
): Map<RegisterOperation, number> | null {
  const guessed = new Map<RegisterOperation, number>();
  const answered = [...writers.values()].flat().filter(({ required }) => required);
  let examined = 0;
  // The list grows during the loop.
  for (const one of open) {
    const value = seenBy(one);
    const not = value === "something" ? one.value : null;
    const candidates = value === "something" ? answered : (writers.get(value ?? 0) ?? []);
    examined += candidates.length;
    if (examined > maxGuessing) return null;
    const others = candidates.filter((write) => write !== one && write.value !== not);
    const begun = others.filter(({ call }) => call <= one.return);
    // The last one that was called before the answer, or else any.
    const source = begun.reduce(
      (last, next) => (next.call > last.call ? next : last),
      begun[0] ?? others.at(-1) ?? one,
    );
    const canBeInitial = not === null ? value === 0 : not !== 0;
    if (source === one && !canBeInitial) return null;
    guessed.set(one, source === one ? initialWrite : source.position);
    if (happened.has(source)) continue;
    // An unknown cas that happened needs a writer of its own expected value.
    happened.add(source);
    if (source.kind === "cas") open.push(source);
  }
  return guessed;
}

/** Adds the operations that prove that a witness's unknown operations happened. */
export function withProofs(witness: Iterable<number>, provedBy: Sessions["provedBy"]): readonly number[] {
  const all = new Set(witness);
  all.delete(initialWrite);
  // The set grows during the loop, because a proof may need a proof. Each chain ends at an answer.
  for (const at of all) {
    const proof = provedBy.get(at);
    if (proof !== undefined) all.add(proof);
  }
  return [...all].sort((one, other) => one - other);
}

/** The value that an operation saw. `something` if it only excludes a value. */
function seenBy(operation: RegisterOperation): number | "something" | null {
  return operation.kind === "not" ? "something" : observedValue(operation);
}

function bySession(
  happened: ReadonlySet<RegisterOperation>,
  given: readonly Operation[],
  sees: (operation: RegisterOperation) => number | null,
): readonly (readonly Step[])[] {
  const sessions = new Map<number, Step[]>();
  // They were collected backwards, so reversing nearly sorts a recorded history.
  const inOrder = [...happened].reverse();
  inOrder.sort((one, other) => one.call - other.call || one.position - other.position);
  for (const one of inOrder) {
    const process = given[one.position]?.process ?? -1;
    addTo(sessions, process, { at: one.position, writes: isWrite(one), sees: sees(one) });
  }
  return [...sessions.values()];
}
