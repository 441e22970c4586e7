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
// happened, and all further answers must show it too. Keeping the writes of all audits pending would leave too many states.
// So if no single audit explains the answer, a search lets two of those writes take effect, then three, and so on.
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

/** Settled writes that may have taken effect late, with the states that this leaves possible. */
interface Explanation {
  readonly late: readonly ObjectRequest[];
  readonly replayed: PossibleStates;
}

/** Each operation takes a step from every state, on the event loop that also sends the workload. */
const maxPossibilities = 500;
/** A replay has the pending writes of two trials at once, and happens only before a violation is reported. */
const maxPossibilitiesOfReplay = 2_000;

/** The search for the late writes of several audits takes this many of the latest writes, and lets them land within so many operations. */
const searchLimits = { writes: 16, operations: 100, states: 1_000 };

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
  /** Only in a search: copies of settled writes that are pending again, each with its original. */
  readonly #revived = new Map<ObjectRequest, ObjectRequest>();
  /** Only in a search: how many of those may take effect. */
  #maxLanded = 0;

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
   * Accepts a series of answers if they are all right, in their order, once the writes that audits have settled may have
   * taken effect later. Otherwise this changes nothing, and returns false.
   */
  acceptLateWrites(answers: readonly Answer[]): boolean {
    const explanations = this.#explanationsOf(answers);
    if (explanations.length === 0) return false;

    this.#late = [...new Set([...this.#late, ...explanations.flatMap(({ late }) => late)])];
    this.#past.push(...answers.map((answer) => ({ type: "answered" as const, ...answer })));
    this.#possibilities = this.#reachableFrom(explanations.flatMap(({ replayed }) => replayed.#possibilities));
    return true;
  }

  /** Whether `acceptLateWrites` would accept this answer by itself. */
  isExplainedByLateWrite(request: ObjectRequest, seen: JsonValue): boolean {
    return this.#explanationsOf([{ request, seen }]).length > 0;
  }

  #explanationsOf(answers: readonly Answer[]): readonly Explanation[] {
    const replay = (late: readonly ObjectRequest[]): Explanation => ({ late, replayed: this.#replayedKeeping(late) });
    const fits = ({ replayed }: Explanation): boolean => replayed.#acceptAll(answers);

    const settled = this.#past.flatMap((happening) => (happening.type === "settled" ? [happening.requests] : []));
    const ofEachAudit = settled.filter((late) => late.length > 0).map(replay);
    const unseen = new Set(ofEachAudit.flatMap(({ replayed }) => replayed.pending));
    const explanations = ofEachAudit.filter(fits);
    if (explanations.length > 0 || ofEachAudit.length < 2) return explanations;

    let candidates = [...unseen].slice(-searchLimits.writes);
    let count = 2;
    while (count <= candidates.length) {
      const choices = orElse(null, () => this.#searchLateWrites(candidates, count, answers));
      if (choices === null) {
        // The search has had too many states. It goes on with the later half of the writes, which is more likely to land.
        candidates = candidates.slice(Math.ceil(candidates.length / 2));
        continue;
      }

      // The search may apply a write that has already taken effect, so a replay must confirm its result.
      const explanation = choices.values().take(searchLimits.writes).map(replay).find(fits);
      if (explanation !== undefined) return [explanation];
      count += 1;
    }
    return [];
  }

  /** The choices of at most `count` of these settled writes that may explain the answers. */
  #searchLateWrites(
    candidates: readonly ObjectRequest[],
    count: number,
    answers: readonly Answer[],
  ): readonly (readonly ObjectRequest[])[] {
    const search = new PossibleStates(this.model, searchLimits.states);
    search.#maxLanded = count;
    const firstIndex = this.#past.length - searchLimits.operations;
    const waiting: ObjectRequest[] = [];

    for (const [index, happening] of this.#past.entries()) {
      search.#repeat(happening, [...this.#late, ...search.#revived.keys()]);
      if (happening.type === "settled")
        waiting.push(...happening.requests.filter((write) => candidates.includes(write)));
      if (index >= firstIndex) for (const write of waiting.splice(0)) search.#revive(write);
    }
    return search.#acceptAll(answers) ? search.#possibilities.map(({ left }) => search.#landedBefore(left)) : [];
  }

  #revive(write: ObjectRequest): void {
    if (this.#revived.values().some((original) => original === write)) return;

    const copy = { ...write };
    this.#revived.set(copy, write);
    this.addPending(copy);
  }

  /** The originals of the revived writes that are not among those `left`. */
  #landedBefore(left: readonly ObjectRequest[]): readonly ObjectRequest[] {
    return [...this.#revived].flatMap(([copy, original]) => (left.includes(copy) ? [] : [original]));
  }

  #acceptAll(answers: readonly Answer[]): boolean {
    return answers.every(({ request, seen }) => this.accept(request, seen));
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
      const mayLand = this.#landedBefore(left).length < this.#maxLanded;
      for (const request of new Set(left)) {
        if (!mayLand && this.#revived.has(request)) continue;

        const rest = left.toSpliced(left.indexOf(request), 1);
        for (const next of resultsOfStep(this.model, state, request, undefined)) add({ state: next.state, left: rest });
      }
    }
    return reached;
  }
}
