// Computes what one happening makes of the states in which an object may be. possible-states.ts explains the idea.
import type { JsonValue } from "../../cluster/index.js";
import { isSameJson } from "../../history/index.js";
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
  afterAll(possibilities: readonly Possibility[], happenings: readonly Happening[]): readonly Possibility[] {
    return happenings.reduce((before, happening) => this.after(before, happening), possibilities);
  }

  after(possibilities: readonly Possibility[], happening: Happening): readonly Possibility[] {
    if (happening.type === "concurrent") return this.#afterInterleavings(possibilities, happening.sequences);
    return this.#reachableFrom(possibilities.flatMap((possibility) => this.#successorsOf(possibility, happening)));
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
  #afterInterleavings(
    start: readonly Possibility[],
    sequences: readonly (readonly Happening[])[],
  ): readonly Possibility[] {
    const byCounts = new Map([[sequences.map(() => 0).join(), start]]);

    const afterFirst = (counts: readonly number[]): readonly Possibility[] =>
      byCounts.getOrInsertComputed(counts.join(), () => {
        const ways = counts.flatMap((count, index) => {
          const last = sequences[index]?.[count - 1];
          return last === undefined ? [] : [this.after(afterFirst(counts.with(index, count - 1)), last)];
        });
        return ways.length === 1 ? ways.flat() : this.#reachableFrom(ways.flat());
      });
    return afterFirst(sequences.map(({ length }) => length));
  }

  /** Adds what the pending writes can make of these possibilities, in any order. */
  #reachableFrom(seeds: readonly Possibility[]): readonly Possibility[] {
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

    for (const seed of seeds.toSorted((first, second) => second.left.length - first.left.length)) add(seed);

    // This loop also visits the possibilities that it adds.
    for (const { state, left, unseen } of reached) {
      for (const request of new Set(left)) {
        const rest = left.toSpliced(left.indexOf(request), 1);
        for (const next of resultsOfStep(this.model, state, request, undefined))
          add({ state: next.state, left: rest, unseen });
      }
    }
    return reached;
  }
}
