// Configurations of the live sweep, and sets of them in which no member dominates another.
//
// One configuration represents many. An open blind write may be hidden just before another blind
// write that took effect after its call, or it may still come. It stays `free` until an operation
// observes it.
import type { ValueKey } from "./operation.js";

export const bitsPerWord = 32;

export interface Configuration<State> {
  readonly state: State;
  /** Equal for equal states. */
  readonly identity: ValueKey;
  /** Bit sets over the slots of open operations: linearized, and hidden or still to come. */
  readonly done: number[];
  readonly free: number[];
  /** Operations of unknown outcome used up: kind, count, kind, count, …, kinds ascending. */
  used: readonly number[];
  /** The last step was an unknown operation, so the next step must observe its value. */
  readonly owing: boolean;
  superseded: boolean;
}

export class Frontier<State> {
  readonly #buckets = new Map<ValueKey, Configuration<State>[]>();
  #size = 0;

  /** `reads`: the slots of open reads. */
  constructor(
    readonly reads: readonly number[],
    readonly standIns: StandIns,
  ) {}

  get size(): number {
    return this.#size;
  }

  /** Adds a configuration and removes those it dominates. False if a member dominates it. */
  add(newcomer: Configuration<State>): boolean {
    const bucket = this.#buckets.get(newcomer.identity);
    if (bucket === undefined) {
      this.#buckets.set(newcomer.identity, [newcomer]);
      this.#size += 1;
      return true;
    }
    for (const member of bucket) if (this.#dominates(member, newcomer)) return false;
    let kept = 0;
    for (const member of bucket) {
      if (this.#dominates(newcomer, member)) member.superseded = true;
      else bucket[kept++] = member;
    }
    this.#size += kept + 1 - bucket.length;
    bucket.length = kept;
    bucket.push(newcomer);
    return true;
  }

  list(): Configuration<State>[] {
    const all: Configuration<State>[] = [];
    for (const bucket of this.#buckets.values()) for (const member of bucket) all.push(member);
    return all;
  }

  /** Whatever `worse` can still do, `better` can do too. Both have the same state. */
  #dominates(better: Configuration<State>, worse: Configuration<State>): boolean {
    if (better.owing && !worse.owing) return false;
    const { done, free } = better;
    for (let word = 0; word < done.length; word++) {
      const reads = this.reads[word] ?? 0;
      const betterDone = done[word] ?? 0;
      const worseDone = worse.done[word] ?? 0;
      if ((worseDone & ~betterDone & reads) !== 0) return false;
      if ((betterDone & ~worseDone & ~reads) !== 0) return false;
      // A write that is certainly pending in `better` must be pending in `worse` too.
      const pendingBetter = ~(betterDone | (free[word] ?? 0));
      if ((pendingBetter & (worseDone | (worse.free[word] ?? 0)) & ~reads) !== 0) return false;
    }
    return usesNoMore(better.used, worse.used, this.standIns);
  }
}

/** Maps a kind of unknown cas to the kind of unknown plain write that leaves the same value. */
export type StandIns = ReadonlyMap<number, number>;

/**
 * Whether `less` has as many unknown operations left as `more`.
 * A saved plain write makes up for a spent cas to the same value, because it works wherever the cas
 * does.
 */
function usesNoMore(less: readonly number[], more: readonly number[], standIns: StandIns): boolean {
  let spare: Map<number, number> | null = null;
  let at = 0;
  for (let index = 0; index < less.length; index += 2) {
    const kind = less[index] ?? -1;
    while (at < more.length && (more[at] ?? -1) < kind) at += 2;
    const lacking = (less[index + 1] ?? 0) - (more[at] === kind ? (more[at + 1] ?? 0) : 0);
    if (lacking <= 0) continue;
    const write = standIns.get(kind);
    if (write === undefined) return false;
    spare ??= new Map();
    const left = (spare.get(write) ?? countUsed(more, write) - countUsed(less, write)) - lacking;
    if (left < 0) return false;
    spare.set(write, left);
  }
  return true;
}

export function countUsed(used: readonly number[], kind: number): number {
  for (let index = 0; index < used.length; index += 2) if (used[index] === kind) return used[index + 1] ?? 0;
  return 0;
}

/** Copies `used` and changes the count of one kind. */
export function addUsed(used: readonly number[], kind: number, change: number): readonly number[] {
  const sum: number[] = [];
  let entered = false;
  for (let index = 0; index < used.length; index += 2) {
    const other = used[index] ?? -1;
    let count = used[index + 1] ?? 0;
    if (!entered && other >= kind) {
      entered = true;
      if (other === kind) count += change;
      else sum.push(kind, change);
    }
    if (count > 0) sum.push(other, count);
  }
  if (!entered) sum.push(kind, change);
  return sum;
}
