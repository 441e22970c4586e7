// Keeps all states in which one object may be.
//
// An object has a single writer, so it has one state for as long as every write is answered. A write without an answer is
// pending: it may take effect once, at any later moment, or never. A crash leaves the states that the model allows. Each
// answer then rules some states out:
//
//   add 1   ok             [1]
//   add 2   no answer      [1]  [1 2]
//   add 3   ok             [1 3]  [1 2 3]  [1 3 2]
//   list    [1 2 3]        [1 2 3]
//
// The states would multiply with each trial, so an audit settles the pending writes: they have happened by then, or
// never will. No system promises that. So before an answer counts as wrong, `acceptLateWrites` goes through the
// object's past again, and settles nothing. If that explains the answer, a late write has happened, and all further
// answers must show it too. If that search meets its limits, nobody knows, and the object is given up. That is rare,
// because a program replaces its object before that has many unseen writes.
import type { JsonValue } from "../../cluster/index.js";
import { orElse } from "../../common/index.js";
import { canonical, isSameJson } from "../../history/index.js";
import { inSlices, type Work } from "./in-slices.js";
import type { ObjectModel, ObjectRequest } from "./model.js";
import { TooManyStates, Transitions, type Happening, type Limits, type Possibility } from "./possibilities.js";
import { operationOf, resultsOfStep } from "./step.js";

/** Each operation takes a step from every state, on the event loop that also sends the workload. */
const limitsOfRun: Limits = { possibilities: 500, steps: Infinity };
/** A search through the past happens only before a violation is reported. It is made in slices, and its object rests meanwhile. */
const limitsOfSearch: Limits = { possibilities: 20_000, steps: 500_000 };

const searchWasCut =
  "an answer differed from the model, and there were too many unanswered writes to rule out that they had caused it";

/** The methods throw TooManyStates, and whatever the model throws. */
export class PossibleStates {
  readonly #transitions: Transitions;
  #possibilities: readonly Possibility[];
  #past: Happening[] = [];

  constructor(private readonly model: ObjectModel) {
    this.#transitions = new Transitions(model, limitsOfRun);
    this.#possibilities = this.#transitions.initial();
  }

  /** The states, beginning with the one that needs the fewest pending writes. */
  get states(): readonly unknown[] {
    return this.#possibilities.map(({ state }) => state);
  }

  get pending(): readonly ObjectRequest[] {
    return [...new Set(this.#possibilities.flatMap(({ left }) => left))];
  }

  /** How many settled writes may not have taken effect. Each multiplies the states of a search for late writes. */
  get unseenWriteCount(): number {
    return Math.max(...this.#possibilities.map(({ unseen }) => unseen.length));
  }

  /** The distinct answers that the request may get now, or after any one of the happenings in `meanwhile`. */
  expected(request: ObjectRequest, seen: JsonValue, meanwhile: readonly Happening[] = []): readonly JsonValue[] {
    const later = meanwhile.flatMap((happening) => this.#transitions.after(this.#possibilities, happening));
    const outputs = this.#outputsOf([...this.#possibilities, ...later], request, seen);
    return [...new Map(outputs.map((output) => [canonical(output), output])).values()];
  }

  allows(request: ObjectRequest, seen: JsonValue): boolean {
    return this.#isRightIn(this.#possibilities, request, seen);
  }

  /** Whether `apply` would return true. */
  explains(happening: Happening): boolean {
    return this.#transitions.after(this.#possibilities, happening).length > 0;
  }

  /** Keeps the states that explain the answers of the happening. If none does, this changes nothing, and returns false. */
  apply(happening: Happening): boolean {
    const fitting = this.#transitions.after(this.#possibilities, happening);
    if (fitting.length === 0) return false;

    this.#past.push(happening);
    this.#possibilities = fitting;
    return true;
  }

  accept(request: ObjectRequest, seen: JsonValue): boolean {
    return this.apply({ type: "answered", request, seen });
  }

  addPending(request: ObjectRequest): void {
    this.apply({ type: "unanswered", request });
  }

  /** From now on, none of the pending writes takes effect. Each may still have done so already. */
  settle(): void {
    if (this.pending.length > 0) this.apply({ type: "settled" });
  }

  /**
   * Accepts a series of happenings if their answers are all right once the writes that audits have settled may have taken
   * effect later. If they certainly are not, this changes nothing, and returns false.
   */
  async acceptLateWrites(happenings: readonly Happening[]): Promise<boolean> {
    const fitting = await inSlices(this.#searchLateWrites(happenings));
    if (fitting.length === 0) return false;

    this.#past = [...this.#past.filter(({ type }) => type !== "settled"), ...happenings];
    this.#possibilities = fitting;
    return true;
  }

  /** Whether `acceptLateWrites` would accept this answer by itself. */
  async isExplainedByLateWrite(request: ObjectRequest, seen: JsonValue): Promise<boolean> {
    const fitting = await inSlices(this.#searchLateWrites([{ type: "answered", request, seen }]));
    return fitting.length > 0;
  }

  *#searchLateWrites(happenings: readonly Happening[]): Work<readonly Possibility[]> {
    const unsettled = this.#past.filter(({ type }) => type !== "settled");
    if (unsettled.length === this.#past.length) return [];

    const search = new Transitions(this.model, limitsOfSearch);
    try {
      let possibilities = search.initial();
      for (const happening of [...unsettled, ...happenings])
        possibilities = yield* search.follow(possibilities, happening);
      return possibilities;
    } catch (error) {
      throw error instanceof TooManyStates ? new TooManyStates(searchWasCut) : error;
    }
  }

  /**
   * The fewest acknowledged writes, counted from the latest, without which a wrong answer would be right. Null if no earlier state
   * gives that answer. It is null too if at least half of them do, because an answer such as "not found" points to no moment.
   */
  writesUndoneBy(request: ObjectRequest, seen: JsonValue): Promise<number | null> {
    return inSlices(this.#countUndoneWrites(request, seen));
  }

  *#countUndoneWrites(request: ObjectRequest, seen: JsonValue): Work<number | null> {
    const replay = new Transitions(this.model, limitsOfSearch);
    let possibilities = replay.initial();
    // The request was not drawn for the earlier states, so the model may throw there without having a mistake.
    const isRight = (): boolean => orElse(false, () => this.#isRightIn(possibilities, request, seen));

    const wasRightBeforeWrite: boolean[] = [];
    for (const happening of this.#past) {
      if (this.#acknowledgesWrite(happening)) wasRightBeforeWrite.push(isRight());
      possibilities = yield* replay.follow(possibilities, happening);
    }

    const rightCount = wasRightBeforeWrite.filter(Boolean).length;
    if (rightCount === 0 || rightCount >= wasRightBeforeWrite.length / 2) return null;
    return wasRightBeforeWrite.length - wasRightBeforeWrite.lastIndexOf(true);
  }

  #acknowledgesWrite(happening: Happening): boolean {
    if (happening.type === "concurrent")
      return happening.sequences.flat().some((part) => this.#acknowledgesWrite(part));
    return happening.type === "answered" && operationOf(this.model, happening.request).kind === "write";
  }

  #outputsOf(possibilities: readonly Possibility[], request: ObjectRequest, seen: JsonValue): readonly JsonValue[] {
    return possibilities
      .flatMap(({ state }) => resultsOfStep(this.model, state, request, seen))
      .map(({ output }) => output);
  }

  #isRightIn(possibilities: readonly Possibility[], request: ObjectRequest, seen: JsonValue): boolean {
    return this.#outputsOf(possibilities, request, seen).some((output) => isSameJson(output, seen));
  }
}
