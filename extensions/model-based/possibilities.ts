// Computes what one happening makes of the states in which an object may be. possible-states.ts explains the idea.
import { runToCompletion } from "../../checker/index.js";
import type { JsonValue } from "../../cluster/index.js";
import { isSameJson } from "../../history/index.js";
import type { Work } from "./in-slices.js";
import type { Crash, ObjectModel, ObjectRequest } from "./model.js";
import { calling, frozenJson, resultsOfStep, statesAfterCrash } from "./step.js";

export interface Possibility {
  readonly state: unknown;
  /** The pending writes that have not taken effect on the way to this state. */
  readonly left: readonly ObjectRequest[];
  /** The settled writes that have not either. */
  readonly unseen: readonly ObjectRequest[];
}

export interface Answer {
  readonly type: "answered";
  readonly request: ObjectRequest;
  readonly seen: JsonValue;
}

export interface Crashed {
  readonly type: "crashed";
  readonly crash: Crash;
  /** False if the crash may also have happened at another moment, so that the object may be unchanged. */
  readonly isCertain: boolean;
}

export type Happening =
  | Answer
  | Crashed
  | { readonly type: "unanswered"; readonly request: ObjectRequest }
  | { readonly type: "settled" }
  /** Each sequence has happened in its own order, and they may have interleaved in any way. */
  | { readonly type: "concurrent"; readonly sequences: readonly (readonly Happening[])[] };

export interface Limits {
  /** How many possibilities there may be at one moment. */
  readonly possibilities: number;
  /** How many may be made in all. */
  readonly steps: number;
}

export class TooManyStates extends Error {
  constructor(message = "unanswered writes or crashes have left too many states possible") {
    super(message);
  }
}

/** Whether `requests` has each of `others` at least as often. A request that was repeated is the same object. */
function hasAll(requests: readonly ObjectRequest[], others: readonly ObjectRequest[]): boolean {
  const countIn = (list: readonly ObjectRequest[], wanted: ObjectRequest): number =>
    list.filter((request) => request === wanted).length;
  return others.every((other) => countIn(requests, other) >= countIn(others, other));
}

/** The methods throw TooManyStates, and whatever the model throws. */
export class Transitions {
  #stepCount = 0;

  constructor(
    private readonly model: ObjectModel,
    private readonly limits: Limits,
  ) {}

  initial(): readonly Possibility[] {
    return [{ state: calling("`initial`", () => frozenJson(this.model.initial)), left: [], unseen: [] }];
  }

  /** The result is empty if no possibility explains the answers among the happenings. */
  after(possibilities: readonly Possibility[], happening: Happening): readonly Possibility[] {
    return runToCompletion(this.follow(possibilities, happening));
  }

  /** Does the work of `after` step by step, for a search that may take seconds. */
  *follow(possibilities: readonly Possibility[], happening: Happening): Work<readonly Possibility[]> {
    if (happening.type === "concurrent") return yield* this.#afterInterleavings(possibilities, happening.sequences);

    const successors: Possibility[] = [];
    for (const possibility of possibilities) {
      successors.push(...this.#successorsOf(possibility, happening));
      yield;
    }
    return yield* this.#reachableFrom(successors);
  }

  #successorsOf(possibility: Possibility, happening: Exclude<Happening, { type: "concurrent" }>): Possibility[] {
    const { state, left, unseen } = possibility;

    switch (happening.type) {
      case "answered":
        return resultsOfStep(this.model, state, happening.request, happening.seen)
          .filter(({ output }) => isSameJson(output, happening.seen))
          .map((result) => ({ state: result.state, left, unseen }));
      case "crashed":
        return [...(happening.isCertain ? [] : [state]), ...statesAfterCrash(this.model, state, happening.crash)].map(
          (recovered) => ({ state: recovered, left, unseen }),
        );
      case "unanswered":
        return [{ state, left: [...left, happening.request], unseen }];
      case "settled":
        return [{ state, left: [], unseen: [...unseen, ...left] }];
    }
  }

  /** Interleavings that have come equally far in each sequence share their possibilities, so there are few to compute. */
  *#afterInterleavings(
    start: readonly Possibility[],
    sequences: readonly (readonly Happening[])[],
    counts: readonly number[] = sequences.map(({ length }) => length),
    byCounts = new Map([[sequences.map(() => 0).join(), start]]),
  ): Work<readonly Possibility[]> {
    const known = byCounts.get(counts.join());
    if (known !== undefined) return known;

    const ways: (readonly Possibility[])[] = [];
    for (const [index, count] of counts.entries()) {
      const last = sequences[index]?.[count - 1];
      if (last === undefined) continue;

      const before = yield* this.#afterInterleavings(start, sequences, counts.with(index, count - 1), byCounts);
      ways.push(yield* this.follow(before, last));
    }

    const reached = ways.length === 1 ? ways.flat() : yield* this.#reachableFrom(ways.flat());
    byCounts.set(counts.join(), reached);
    return reached;
  }

  /** Adds what the pending writes can make of these possibilities, in any order. */
  *#reachableFrom(seeds: readonly Possibility[]): Work<readonly Possibility[]> {
    if (seeds.length === 1 && seeds[0]?.left.length === 0) return seeds;

    const reached: Possibility[] = [];
    const reachedByState = new Map<string, readonly Possibility[]>();
    const add = (possibility: Possibility): void => {
      this.#stepCount += 1;
      if (this.#stepCount > this.limits.steps) throw new TooManyStates();

      const text = JSON.stringify(possibility.state);
      const alike = reachedByState.get(text) ?? [];
      // The same state with more writes left allows all that this one does.
      if (alike.some(({ left }) => hasAll(left, possibility.left))) return;
      if (reached.length === this.limits.possibilities) throw new TooManyStates();

      reachedByState.set(text, [...alike, possibility]);
      reached.push(possibility);
    };

    for (const seed of seeds.toSorted((first, second) => second.left.length - first.left.length)) {
      add(seed);
      yield;
    }

    // This loop also visits the possibilities that it adds.
    for (const { state, left, unseen } of reached) {
      for (const request of new Set(left)) {
        const rest = left.toSpliced(left.indexOf(request), 1);
        for (const next of resultsOfStep(this.model, state, request, undefined))
          add({ state: next.state, left: rest, unseen });
      }
      yield;
    }
    return reached;
  }
}
