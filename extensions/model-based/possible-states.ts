// Keeps all states in which one object may be.
//
// An object has a single writer, so it has one state for as long as every write is answered. A write without an answer is
// pending: it may take effect once, at any later moment, or never. Each answer then rules some states out:
//
//   add 1   ok             [1]
//   add 2   no answer      [1]  [1 2]
//   add 3   ok             [1 3]  [1 2 3]  [1 3 2]
//   list    [1 2 3]        [1 2 3]
//
// The states would multiply with each trial, so an audit settles the pending writes: they have happened by then, or
// never will. No system promises that. So before an answer counts as wrong, `acceptLateWrites` goes through the
// object's past again, and keeps the writes of each audit pending in turn. If that explains the answer, the late write has
// happened, and all further answers must show it too.
import type { JsonValue } from "../../cluster/index.js";
import { orElse } from "../../common/index.js";
import { canonical, isSameJson } from "../../history/index.js";
import type { ObjectModel, ObjectRequest } from "./model.js";
import { calling, frozenJson, operationOf, resultsOfStep } from "./step.js";

interface Possibility {
  readonly state: unknown;
  /** The pending writes that have not taken effect on the way to this state. */
  readonly left: readonly ObjectRequest[];
}

export interface Answer {
  readonly request: ObjectRequest;
  readonly seen: JsonValue;
}

type Happening =
  | ({ readonly type: "answered" } & Answer)
  | { readonly type: "unanswered"; readonly request: ObjectRequest }
  | { readonly type: "settled"; readonly requests: readonly ObjectRequest[] };

/** Each operation takes a step from every state, on the event loop that also sends the workload. */
const maxPossibilities = 500;
/** A replay has the pending writes of two trials at once, and happens only before a violation is reported. */
const maxPossibilitiesOfReplay = 2_000;

export class TooManyStates extends Error {
  constructor() {
    super("unanswered writes have left too many states possible");
  }
}

/** Whether `requests` has each of `others` at least as often. A request that was repeated is the same object. */
function hasAll(requests: readonly ObjectRequest[], others: readonly ObjectRequest[]): boolean {
  const countIn = (list: readonly ObjectRequest[], wanted: ObjectRequest): number =>
    list.filter((request) => request === wanted).length;
  return others.every((other) => countIn(requests, other) >= countIn(others, other));
}

/** The methods throw TooManyStates, and whatever the model throws. */
export class PossibleStates {
  #possibilities: readonly Possibility[];
  readonly #past: Happening[] = [];
  /** The settled writes that may have taken effect late, as an answer has shown. No replay of the past settles them. */
  #late: readonly ObjectRequest[] = [];

  constructor(
    private readonly model: ObjectModel,
    private readonly limit = maxPossibilities,
  ) {
    this.#possibilities = [{ state: calling("`initial`", () => frozenJson(model.initial)), left: [] }];
  }

  /** The states, beginning with the one that needs the fewest pending writes. */
  get states(): readonly unknown[] {
    return this.#possibilities.map(({ state }) => state);
  }

  get pending(): readonly ObjectRequest[] {
    return [...new Set(this.#possibilities.flatMap(({ left }) => left))];
  }

  /** The distinct answers that the request may get now. */
  expected(request: ObjectRequest, seen: JsonValue): readonly JsonValue[] {
    const results = this.states.flatMap((state) => resultsOfStep(this.model, state, request, seen));
    return [...new Map(results.map(({ output }) => [canonical(output), output])).values()];
  }

  allows(request: ObjectRequest, seen: JsonValue): boolean {
    return this.expected(request, seen).some((output) => isSameJson(output, seen));
  }

  /** Keeps the states that explain the answer. If none does, this changes nothing, and returns false. */
  accept(request: ObjectRequest, seen: JsonValue): boolean {
    const fitting = this.#possibilities.flatMap(({ state, left }) =>
      resultsOfStep(this.model, state, request, seen)
        .filter(({ output }) => isSameJson(output, seen))
        .map((result) => ({ state: result.state, left })),
    );
    if (fitting.length === 0) return false;

    this.#past.push({ type: "answered", request, seen });
    this.#possibilities = this.#reachableFrom(fitting);
    return true;
  }

  addPending(request: ObjectRequest): void {
    this.#past.push({ type: "unanswered", request });
    this.#changePending((left) => [...left, request]);
  }

  /** From now on, none of the pending writes but those in `kept` takes effect. Each may still have done so already. */
  settle(kept: readonly ObjectRequest[] = []): void {
    this.#past.push({ type: "settled", requests: this.pending });
    this.#changePending((left) => left.filter((request) => kept.includes(request)));
  }

  /**
   * Accepts a series of answers if they are all right, in their order, once the writes that one audit has settled may have
   * taken effect after it. Otherwise this changes nothing, and returns false.
   */
  acceptLateWrites(answers: readonly Answer[]): boolean {
    const settled = this.#past.flatMap((happening) => (happening.type === "settled" ? [happening.requests] : []));
    const explanations = settled
      .filter((late) => late.length > 0)
      .map((late) => ({ late, replayed: this.#replayedKeeping(late) }))
      .filter(({ replayed }) => answers.every(({ request, seen }) => replayed.accept(request, seen)));
    if (explanations.length === 0) return false;

    this.#late = [...new Set([...this.#late, ...explanations.flatMap(({ late }) => late)])];
    this.#past.push(...answers.map((answer) => ({ type: "answered" as const, ...answer })));
    this.#possibilities = this.#reachableFrom(explanations.flatMap(({ replayed }) => replayed.#possibilities));
    return true;
  }

  /** Whether `acceptLateWrites` would accept this answer by itself. */
  isExplainedByLateWrite(request: ObjectRequest, seen: JsonValue): boolean {
    const audits = this.#past.filter((happening) => happening.type === "settled");
    return audits.some(({ requests }) => requests.length > 0 && this.#replayedKeeping(requests).accept(request, seen));
  }

  /**
   * The fewest acknowledged writes, counted from the latest, without which a wrong answer would be right. Null if no earlier state
   * gives that answer. It is null too if at least half of them do, because an answer such as "not found" points to no moment.
   */
  writesUndoneBy(request: ObjectRequest, seen: JsonValue): number | null {
    const replayed = new PossibleStates(this.model, maxPossibilitiesOfReplay);
    // The request was not drawn for the earlier states, so the model may throw there without having a mistake.
    const isRight = (): boolean => orElse(false, () => replayed.allows(request, seen));

    const wasRightBeforeWrite: boolean[] = [];
    for (const happening of this.#past) {
      const isWrite = happening.type === "answered" && operationOf(this.model, happening.request).kind === "write";
      if (isWrite) wasRightBeforeWrite.push(isRight());
      replayed.#repeat(happening, this.#late);
    }

    const rightCount = wasRightBeforeWrite.filter(Boolean).length;
    if (rightCount === 0 || rightCount >= wasRightBeforeWrite.length / 2) return null;
    return wasRightBeforeWrite.length - wasRightBeforeWrite.lastIndexOf(true);
  }

  #replayedKeeping(late: readonly ObjectRequest[]): PossibleStates {
    const replayed = new PossibleStates(this.model, maxPossibilitiesOfReplay);
    const kept = [...this.#late, ...late];
    for (const happening of this.#past) replayed.#repeat(happening, kept);
    return replayed;
  }

  #repeat(happening: Happening, late: readonly ObjectRequest[]): void {
    if (happening.type === "answered") this.accept(happening.request, happening.seen);
    else if (happening.type === "unanswered") this.addPending(happening.request);
    else this.settle(late);
  }

  #changePending(change: (left: readonly ObjectRequest[]) => readonly ObjectRequest[]): void {
    const changed = this.#possibilities.map(({ state, left }) => ({ state, left: change(left) }));
    this.#possibilities = this.#reachableFrom(changed);
  }

  /** Adds what the pending writes can make of these possibilities, in any order. */
  #reachableFrom(seeds: readonly Possibility[]): readonly Possibility[] {
    if (seeds.length === 1 && seeds[0]?.left.length === 0) return seeds;

    const reached: Possibility[] = [];
    const reachedByState = new Map<string, readonly Possibility[]>();
    const add = (possibility: Possibility): void => {
      const text = JSON.stringify(possibility.state);
      const alike = reachedByState.get(text) ?? [];
      // The same state with more writes left allows all that this one does.
      if (alike.some(({ left }) => hasAll(left, possibility.left))) return;
      if (reached.length === this.limit) throw new TooManyStates();

      reachedByState.set(text, [...alike, possibility]);
      reached.push(possibility);
    };

    for (const seed of seeds.toSorted((first, second) => second.left.length - first.left.length)) add(seed);

    // This loop also visits the possibilities that it adds.
    for (const { state, left } of reached) {
      for (const request of new Set(left)) {
        const rest = left.toSpliced(left.indexOf(request), 1);
        for (const next of resultsOfStep(this.model, state, request, undefined)) add({ state: next.state, left: rest });
      }
    }
    return reached;
  }
}
