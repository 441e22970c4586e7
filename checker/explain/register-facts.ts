// Facts about a register's history that need no search: by when an operation certainly took effect, and which values
// were possible. classify.ts builds its claims from them. Answers are trusted, and an indeterminate operation may
// happen once, at any time after its call.
//
// Values are the numbers of engines/register/normalise.ts, where 0 is the initial value. A parameter `until` is a time:
// only operations that were called by then count.
import type { Operation } from "../../history/index.js";
import { canonical, fieldOf } from "../common/values.js";
import { isWrite, observedValue, type RegisterOperation } from "../engines/register/normalise.js";
import { statusIn } from "../engines/register/fields.js";

/** A value's writers in order of call, and its observers in order of return. */
interface ValueUses {
  readonly writers: RegisterOperation[];
  readonly observers: RegisterOperation[];
}

/** Proof that an operation took effect. */
export interface Effect {
  /** The time by which the operation had taken effect. */
  readonly byNs: number;
  /** The operation whose answer proves it: the operation itself, or one that saw its effect. */
  readonly shownBy: RegisterOperation;
}

/**
 * The register's value just after an operation: the one that it wrote or read. Null for the kind `not`, a refused cas
 * that does not report what it found.
 */
export const valueAfter = (operation: RegisterOperation): number | null =>
  isWrite(operation) ? operation.value : observedValue(operation);

/** The canonical JSON of the value that a put or cas writes, or would have written. Null for other functions. */
export function wouldWrite({ function: name, input }: Operation): string | null {
  if (name === "put") return canonical(input);
  return name === "cas" ? canonical(fieldOf(input, "new") ?? null) : null;
}

/** `effectOf` recurses through at most this many operations, each of which saw the value of the one before. */
const maxChainDepth = 500;

export class RegisterFacts {
  readonly #uses = new Map<number, ValueUses>();
  readonly #effects = new Map<RegisterOperation, Effect | null>();

  /** `normal` holds normalised operations, and `originals` the operations that their positions refer to. */
  constructor(
    readonly normal: readonly RegisterOperation[],
    readonly originals: readonly Operation[],
  ) {
    for (const operation of normal) {
      if (isWrite(operation) || this.#writesAgain(operation)) this.#usesOf(operation.value).writers.push(operation);
      const seen = observedValue(operation);
      if (seen !== null) this.#usesOf(seen).observers.push(operation);
    }

    for (const { writers, observers } of this.#uses.values()) {
      writers.sort((one, other) => one.call - other.call);
      observers.sort((one, other) => one.return - other.return);
    }
  }

  /** A put that reports its own value as previous is normalised to a read, but still writes. */
  #writesAgain({ kind, position }: RegisterOperation): boolean {
    return kind === "read" && this.originals[position]?.function === "put";
  }

  /** Whether the operation is a get, or a cas that found another value. */
  isReadOnly(normalised: RegisterOperation): boolean {
    const operation = this.originals[normalised.position];
    if (isWrite(normalised) || operation === undefined) return false;
    return operation.function === "get" || (operation.function === "cas" && statusIn(operation.output) !== "ok");
  }

  #usesOf(value: number): ValueUses {
    return this.#uses.getOrInsertComputed(value, () => ({ writers: [], observers: [] }));
  }

  /** The value's writers that had begun by a given time, in order of call. */
  writersOf(value: number, until = Infinity): readonly RegisterOperation[] {
    const { writers } = this.#usesOf(value);
    const later = writers.findIndex(({ call }) => call > until);
    return later === -1 ? writers : writers.slice(0, later);
  }

  /** The operations that read or expect the value, in order of return. */
  observersOf(value: number): readonly RegisterOperation[] {
    return this.#usesOf(value).observers;
  }

  /** The value's writer, if exactly one had begun by `until`. Otherwise null, and always null for the initial value. */
  onlyWriterOf(value: number, until: number): RegisterOperation | null {
    const [first, second] = this.#usesOf(value).writers;
    if (value === 0 || first === undefined || first.call > until) return null;
    return second === undefined || second.call > until ? first : null;
  }

  /**
   * Finds the earliest time by which an operation certainly took effect, or returns null if it may never have. The
   * proof is its own return, or the effect of an operation that saw a value which only this one can have written.
   */
  effectOf(operation: RegisterOperation, depth = 0): Effect | null {
    const known = this.#effects.get(operation);
    if (known !== undefined) return known;

    let effect: Effect | null = operation.required ? { byNs: operation.return, shownBy: operation } : null;
    if (depth > maxChainDepth) return effect;
    // Operations may have seen each other's values in a cycle. This provisional result then ends the recursion.
    this.#effects.set(operation, effect);

    const { writers, observers } = this.#usesOf(operation.value);
    if (!isWrite(operation) || operation.value === 0 || writers[0] !== operation) return effect;
    for (const observer of observers) {
      if (observer === operation || observer.call >= (effect?.byNs ?? Infinity)) continue;
      const seen = this.effectOf(observer, depth + 1);
      if (seen === null || seen.byNs >= (effect?.byNs ?? Infinity)) continue;
      if (this.onlyWriterOf(operation.value, seen.byNs) === operation) effect = seen;
    }
    this.#effects.set(operation, effect);
    return effect;
  }

  /** The time by which the operation certainly took effect, or Infinity if nothing proves that it did. */
  doneBy(operation: RegisterOperation): number {
    return this.effectOf(operation)?.byNs ?? Infinity;
  }

  /** Whether the client sent a cas. A put that reports the previous value is normalised to a cas, but always writes. */
  isConditional({ kind, position }: RegisterOperation): boolean {
    return kind === "cas" && this.originals[position]?.function === "cas";
  }

  /** Whether some order of the operations begun by `until`, except `without`, can leave the value in the register. */
  canBeLeft(value: number, until: number, without: RegisterOperation | null = null): boolean {
    const mayHappen = (write: RegisterOperation): boolean => write !== without && write.call <= until;
    return this.#canLeadTo(0, value, mayHappen, (write) => this.isConditional(write));
  }

  /**
   * Whether `operation` is a put that reports `value` as previous, although only its own write can have led to that
   * value. For this question, every put that reports a previous value is taken to write only when that value is there.
   */
  comesOfItself(operation: RegisterOperation, value: number, until: number): boolean {
    if (!isWrite(operation) || this.isConditional(operation)) return false;
    const isOtherWrite = (write: RegisterOperation): boolean => write !== operation && write.call <= until;
    const isConditional = ({ kind }: RegisterOperation): boolean => kind === "cas";
    return (
      !this.#canLeadTo(0, value, isOtherWrite, isConditional) &&
      this.#canLeadTo(operation.value, value, isOtherWrite, isConditional)
    );
  }

  /** Whether the operations begun by `until`, except `without`, can lead to the value after the operation `after`. */
  canFollow(value: number, after: RegisterOperation, until: number, without: RegisterOperation | null = null): boolean {
    const state = valueAfter(after);
    if (state === null) return true;
    const mayCome = (write: RegisterOperation): boolean =>
      write !== after && write !== without && write.call <= until && !this.isBefore(write, after);
    return this.#canLeadTo(state, value, mayCome, (write) => this.isConditional(write));
  }

  /**
   * Whether an operation begun by `until` can replace the value after the operation `since`, or at all if that is null.
   */
  canLeave(value: number, since: RegisterOperation | null, until: number): boolean {
    return this.normal.some(
      (operation) =>
        isWrite(operation) &&
        operation !== since &&
        operation.call <= until &&
        operation.value !== value &&
        (!this.isConditional(operation) || operation.expected === value) &&
        (since === null || !this.isBefore(operation, since)),
    );
  }

  /** Whether one operation surely took effect before another one did. */
  isBefore(earlier: RegisterOperation, later: RegisterOperation): boolean {
    if (earlier === later) return false;
    if (observedValue(later) === earlier.value && this.onlyWriterOf(earlier.value, later.return) === earlier)
      return true;
    return this.doneBy(earlier) < later.call;
  }

  /**
   * Whether the writes that `mayHappen` can lead from the value `state` to `value`. The search runs backwards: a write
   * that `isConditional` makes its expected value a further target, which the loop then visits too.
   */
  #canLeadTo(
    state: number,
    value: number,
    mayHappen: (operation: RegisterOperation) => boolean,
    isConditional: (operation: RegisterOperation) => boolean,
  ): boolean {
    const targets = new Set([value]);
    for (const target of targets) {
      if (target === state) return true;
      for (const writer of this.#usesOf(target).writers) {
        if (!mayHappen(writer)) continue;
        if (!isConditional(writer)) return true;
        targets.add(writer.expected);
      }
    }
    return false;
  }
}
