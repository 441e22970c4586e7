// What can be shown of one register's history without a search: by when an operation surely took effect, and which values can have been
// there. Answers are believed; what nobody answered may have happened at any time from its call on, once.
import type { Operation } from "../../history/index.js";
import { getOrCreate } from "../common/values.js";
import { isWrite, lookedAt, type RegisterOperation } from "../engines/register/normalise.js";
import { statusIn } from "../engines/register/fields.js";

/** Who wrote a value, in order of call, and who saw it, in order of return. */
interface Sightings {
  readonly writers: RegisterOperation[];
  readonly observers: RegisterOperation[];
}

/** Proof that an operation took effect. */
export interface Effect {
  readonly byNs: number;
  /** An answered operation: itself, or one that saw what came of it. */
  readonly shownBy: RegisterOperation;
}

/** So many operations of unknown outcome, each of which saw the effect of the one before, are followed. */
const deepest = 500;

export class RegisterFacts {
  readonly #sightings = new Map<number, Sightings>();
  readonly #effects = new Map<RegisterOperation, Effect | null>();

  /** `given`: the operations that the positions of `normal` refer to. */
  constructor(
    readonly normal: readonly RegisterOperation[],
    readonly given: readonly Operation[],
  ) {
    for (const one of normal) {
      if (isWrite(one) || this.#writesAgain(one)) this.#of(one.value).writers.push(one);
      const seen = lookedAt(one);
      if (seen !== null) this.#of(seen).observers.push(one);
    }
    for (const { writers, observers } of this.#sightings.values()) {
      writers.sort((one, other) => one.call - other.call);
      observers.sort((one, other) => one.return - other.return);
    }
  }

  /** A put that says that it replaced its own value counts as a read of it. */
  #writesAgain({ kind, position }: RegisterOperation): boolean {
    return kind === "read" && this.given[position]?.function === "put";
  }

  /** A get, or a comparison that failed. */
  onlyLooked(one: RegisterOperation): boolean {
    const operation = this.given[one.position];
    if (isWrite(one) || operation === undefined) return false;
    return operation.function === "get" || (operation.function === "cas" && statusIn(operation.output) !== "ok");
  }

  #of(value: number): Sightings {
    return getOrCreate(this.#sightings, value, () => ({ writers: [], observers: [] }));
  }

  /** Those that had begun by a time, in order of call. */
  writersOf(value: number, until = Infinity): readonly RegisterOperation[] {
    const { writers } = this.#of(value);
    const later = writers.findIndex(({ call }) => call > until);
    return later === -1 ? writers : writers.slice(0, later);
  }

  /** Those that say that the value was there, or only act where it is; in order of return. */
  observersOf(value: number): readonly RegisterOperation[] {
    return this.#of(value).observers;
  }

  /** The one that can have written a value seen by then; null where there are several, or the value was there at first. */
  onlyWriterOf(value: number, until: number): RegisterOperation | null {
    const [first, second] = this.#of(value).writers;
    if (value === 0 || first === undefined || first.call > until) return null;
    return second === undefined || second.call > until ? first : null;
  }

  /**
   * By when it surely took effect, and who shows it: it had returned, or somebody had seen what only it can have led to. Null: nobody
   * knows that it did.
   */
  effectOf(operation: RegisterOperation, depth = 0): Effect | null {
    const known = this.#effects.get(operation);
    if (known !== undefined) return known;
    let effect: Effect | null = operation.required ? { byNs: operation.return, shownBy: operation } : null;
    if (depth > deepest) return effect;
    // Whoever asks on the way round a circle is told this.
    this.#effects.set(operation, effect);
    const { writers, observers } = this.#of(operation.value);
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

  doneBy(operation: RegisterOperation): number {
    return this.effectOf(operation)?.byNs ?? Infinity;
  }

  /** Whether it writes only where it finds what it expects. A put that tells what it replaced writes in any case. */
  isConditional({ kind, position }: RegisterOperation): boolean {
    return kind === "cas" && this.given[position]?.function === "cas";
  }

  /** Can operations begun by then, but for this one, have left the value there, in whatever order? */
  canBeLeft(value: number, until: number, without: RegisterOperation | null = null): boolean {
    const mayHappen = (one: RegisterOperation): boolean => one !== without && one.call <= until;
    return this.#leads(0, value, mayHappen, (one) => this.isConditional(one));
  }

  /**
   * Can the value have come of this operation's own only? Puts that told what they replaced are believed here. False also where neither
   * it nor anything else leads there.
   */
  comesOfItself(operation: RegisterOperation, value: number, until: number): boolean {
    if (!isWrite(operation) || this.isConditional(operation)) return false;
    const others = (one: RegisterOperation): boolean => one !== operation && one.call <= until;
    const isConditional = ({ kind }: RegisterOperation): boolean => kind === "cas";
    return !this.#leads(0, value, others, isConditional) && this.#leads(operation.value, value, others, isConditional);
  }

  /** Can the value have been there again after `after` took effect, by anything begun by then but for this one? */
  canFollow(value: number, after: RegisterOperation, until: number, without: RegisterOperation | null = null): boolean {
    const state = isWrite(after) ? after.value : lookedAt(after);
    if (state === null) return true;
    const mayCome = (one: RegisterOperation): boolean =>
      one !== after && one !== without && one.call <= until && !this.isBefore(one, after);
    return this.#leads(state, value, mayCome, (one) => this.isConditional(one));
  }

  /** Can anything begun by then have taken the value away after `since`, which left or saw it, took effect; null: since the beginning? */
  canLeave(value: number, since: RegisterOperation | null, until: number): boolean {
    return this.normal.some(
      (one) =>
        isWrite(one) &&
        one !== since &&
        one.call <= until &&
        one.value !== value &&
        (!this.isConditional(one) || one.expected === value) &&
        (since === null || !this.isBefore(one, since)),
    );
  }

  /** Whether one operation surely took effect before another one did. */
  isBefore(one: RegisterOperation, other: RegisterOperation): boolean {
    if (one === other) return false;
    if (lookedAt(other) === one.value && this.onlyWriterOf(one.value, other.return) === one) return true;
    return this.doneBy(one) < other.call;
  }

  /** From the value asked about back to the state at first. */
  #leads(
    state: number,
    value: number,
    mayHappen: (one: RegisterOperation) => boolean,
    isConditional: (one: RegisterOperation) => boolean,
  ): boolean {
    const asked = new Set([value]);
    for (const one of asked) {
      if (one === state) return true;
      for (const writer of this.#of(one).writers) {
        if (!mayHappen(writer)) continue;
        if (!isConditional(writer)) return true;
        asked.add(writer.expected);
      }
    }
    return false;
  }
}
