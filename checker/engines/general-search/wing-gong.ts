// The general search for a linearization, for any model. It is exponential at worst. It follows
// Wing and Gong ("Testing and Verifying Concurrent Objects", 1993), with Lowe's memoisation
// ("Testing for Linearizability", 2017). A configuration is a set of linearized operations and the resulting state. A
// dead end is a configuration from which no linearization goes on, and the search never enters a known one again.
//
// Additions to the papers:
// - Indeterminate ("unknown") operations need not be linearized. They are tried last, and only if they change the
//   state. Those with equal function, key and input are interchangeable, so only the earliest is tried.
// - A read that the state allows is taken at once. This loses nothing: it changes no state, and no
//   remaining operation returned before its call.
// - Only dead ends are remembered (dead-ends.ts). Every other visited configuration lies on the current path, and
//   cannot recur because each step enlarges the set. So a search that never backtracks remembers nothing.
import type { Operation } from "../../../history/index.js";
import type { Budget } from "../../common/budget.js";
import type { DeadEnds } from "./dead-ends.js";
import type { EngineAnswer } from "../engine.js";
import type { Model } from "../../common/model.js";
import { borrowSearchMemory, giveBackSearchMemory, type SearchMemory } from "./search-memory.js";
import { sortByTime } from "../../common/sort-by-time.js";
import { canonical } from "../../common/values.js";

/** Searches for a linearization. The caller must have dropped failed operations. Throws BudgetExhausted. */
export function searchWingGong<State>(
  model: Model<State>,
  initial: State,
  operations: readonly Operation[],
  budget: Budget,
): EngineAnswer {
  const memory = borrowSearchMemory();
  try {
    return new Search(model, initial, operations, budget, memory).run();
  } finally {
    giveBackSearchMemory(memory);
  }
}

/** An operation that the search has linearized, with what is needed to undo that. */
interface SearchFrame<State> {
  readonly rank: number;
  /** Whether the step is a read that was taken at once, so that there is no alternative to try. */
  readonly forced: boolean;
  /** The model's state and the greatest linearized rank before the step. */
  readonly state: State;
  readonly greatest: number;
}

/** Unknown operations of equal function, key and input, in order of call. */
interface UnknownKind {
  /** The index of this kind in `#kinds`. */
  readonly index: number;
  readonly ranks: number[];
  /** How many of them are linearized. */
  used: number;
}

class Search<State> {
  /** The operations by "rank": the completed ones in order of call, then the unknown ones in order of call. */
  readonly #byRank: Operation[] = [];
  /** For each rank, the operation's index in the input. */
  readonly #positionOf: Int32Array;
  /** The number of completed operations. */
  readonly #completed: number;
  /** How many completed operations are not linearized yet. */
  #remaining: number;
  readonly #isRead: boolean[] = [];
  /**
   * The calls and returns of the completed operations in order of time, with calls first on ties. A call is stored as
   * 2 · rank and a return as 2 · rank + 1, so `event >> 1` is the rank, and `event & 1` tells a return.
   */
  readonly #events: Int32Array;
  /**
   * A doubly linked ring of the indices of the events not yet linearized. Its sentinel `#head` is one past the last.
   */
  readonly #next: Int32Array;
  readonly #previous: Int32Array;
  readonly #head: number;
  /**
   * For each rank, the index of its call in `#events`. An unknown operation has no event, and gets the index of the
   * first return that is not before its call.
   */
  readonly #callAt: Int32Array;
  readonly #returnAt: Int32Array;
  readonly #kinds: UnknownKind[] = [];
  /** The kind of each unknown operation, by its rank minus `#completed`. */
  readonly #kindOf: UnknownKind[] = [];
  /** The linearization so far. */
  readonly #steps: SearchFrame<State>[] = [];
  readonly #dead: DeadEnds;
  #state: State;
  /** The hash of the linearized set, and the greatest rank of a completed operation in it. */
  #firstHash = 0;
  #secondHash = 0;
  #greatestRank = -1;

  constructor(
    readonly model: Model<State>,
    initial: State,
    readonly operations: readonly Operation[],
    readonly budget: Budget,
    memory: SearchMemory,
  ) {
    this.#state = initial;
    this.#dead = memory.dead;

    const count = operations.length;
    memory.reserve(count);
    const completed = memory.rank(operations);
    this.#positionOf = memory.positionOf;
    this.#completed = completed;
    this.#remaining = completed;
    for (let rank = 0; rank < count; rank++) {
      const operation = operations[memory.positionOf[rank] ?? -1];
      if (operation === undefined)
        throw new Error(`the search expected an operation at rank ${rank}, but has none there`);
      this.#byRank.push(operation);
      if (rank < completed) this.#isRead.push(model.isRead(operation));
    }

    this.#head = 2 * completed;
    this.#callAt = memory.callAt;
    this.#returnAt = memory.returnAt;
    this.#events = memory.events;
    this.#next = memory.next;
    this.#previous = memory.previous;
    this.#buildEventList(memory);
    this.#groupUnknown();
  }

  run(): EngineAnswer {
    // `deepest` is the length of the longest partial linearization so far, and `stuck` is the position in the input of
    // the operation whose return blocked it.
    let stuck: number | null = null;
    let deepest = -1;
    // The progress of the search is the length of its deepest attempt.
    this.budget.measuredBy(() => Math.max(0, deepest) / Math.max(1, this.#byRank.length));
    // A user's model may throw for a state that it cannot identify. Asking once here reveals that even in a search that
    // never meets a dead end.
    this.model.identify(this.#state);
    this.#takeReads();

    // After backtracking, `tried` says which candidate was taken back, so that the search goes on with the next one.
    // It is the event index of the candidate's return, or `#head` + 1 + the index of its kind for an unknown operation.
    // -1 means that no candidate was tried yet.
    let tried = -1;
    while (this.#remaining > 0) {
      this.budget.spend(1);
      if (this.#advance(tried)) {
        this.#takeReads();
        tried = -1;
        continue;
      }

      // If no linearization exists, the return that blocked the deepest attempt is reported.
      if (this.#steps.length > deepest) {
        deepest = this.#steps.length;
        stuck = this.#positionOf[(this.#events[this.#firstReturn()] ?? 0) >> 1] ?? null;
      }

      const undone = this.#backtrack();
      if (undone === -1) return { valid: false, stuck };
      const kind = this.#kindOfRank(undone);
      tried = kind === undefined ? (this.#returnAt[undone] ?? 0) : this.#head + 1 + kind.index;
    }
    return { valid: true, order: this.#steps.map(({ rank }) => this.#positionOf[rank] ?? -1) };
  }

  #firstEvent(): number {
    return this.#next[this.#head] ?? 0;
  }

  /**
   * Linearizes the next legal candidate after `tried` (see `run`) that leads to no known dead end. Returns false if
   * there is none. Completed operations come first, in order of return, which is most often right.
   */
  #advance(tried: number): boolean {
    let last = tried;
    while (last < this.#head) {
      const rank = this.#nextByReturn(last);
      if (rank === -1) break;
      if (this.#try(rank)) return true;
      last = this.#returnAt[rank] ?? 0;
    }

    const limit = this.#firstReturn();
    for (let kindIndex = Math.max(0, tried - this.#head); kindIndex < this.#kinds.length; kindIndex++) {
      const kind = this.#kinds[kindIndex];
      const rank = kind?.ranks[kind.used];
      if (rank !== undefined && (this.#callAt[rank] ?? 0) <= limit && this.#try(rank)) return true;
    }
    return false;
  }

  /**
   * Among the completed writes that may come next, finds the first one to return after the event index `afterEvent`.
   * Returns its rank, or -1.
   */
  #nextByReturn(afterEvent: number): number {
    let found = -1;
    let earliestReturn = this.#head;
    for (let eventIndex = this.#firstEvent(); ; eventIndex = this.#next[eventIndex] ?? 0) {
      const event = this.#events[eventIndex] ?? 1;
      if ((event & 1) === 1) return found;
      const rank = event >> 1;
      const returned = this.#returnAt[rank] ?? 0;
      if (returned <= afterEvent || returned >= earliestReturn || this.#isRead[rank] === true) continue;
      found = rank;
      earliestReturn = returned;
    }
  }

  /** The event index of the first return that is not linearized. Only operations called before it may come next. */
  #firstReturn(): number {
    let eventIndex = this.#firstEvent();
    while (((this.#events[eventIndex] ?? 1) & 1) === 0) eventIndex = this.#next[eventIndex] ?? 0;
    return eventIndex;
  }

  /** Linearizes an operation, unless the model forbids it or it leads to a known dead end. */
  #try(rank: number): boolean {
    const after = this.model.step(this.#state, this.#operation(rank));
    if (after === "illegal") return false;
    const isUnknown = rank >= this.#completed;
    if (isUnknown && after.state === this.#state) return false;

    const { model } = this;
    this.#take(rank, after.state, false);
    if (!this.#dead.mayHave(this.#firstHash)) return true;
    this.#describe();
    if (!this.#dead.has(this.#firstHash, this.#secondHash, this.#greatestRank, () => model.identify(after.state)))
      return true;
    this.#undoStep();
    return false;
  }

  /** Linearizes every read that may come next and that the current state allows. */
  #takeReads(): void {
    for (let eventIndex = this.#firstEvent(); eventIndex !== this.#head;) {
      const event = this.#events[eventIndex] ?? 1;
      if ((event & 1) === 1) return;
      const rank = event >> 1;
      eventIndex = this.#next[eventIndex] ?? 0;
      if (this.#isRead[rank] !== true) continue;
      const after = this.model.step(this.#state, this.#operation(rank));
      if (after === "illegal") continue;
      this.#take(rank, after.state, true);
      // If the next event was this read's own return, it has just left the list, so skip it.
      if (eventIndex === this.#returnAt[rank]) eventIndex = this.#next[eventIndex] ?? 0;
    }
  }

  /**
   * Records the current configuration as a dead end, and undoes steps up to and including the last one that was a
   * choice. Returns the rank of that step, or -1 if there is none.
   */
  #backtrack(): number {
    for (;;) {
      const step = this.#steps.at(-1);
      if (step === undefined) return -1;
      if (!step.forced) {
        this.#describe();
        this.#dead.add(this.#firstHash, this.#secondHash, this.#greatestRank, this.model.identify(this.#state));
      }
      this.#undoStep();
      if (!step.forced) return step.rank;
    }
  }

  #operation(rank: number): Operation {
    const operation = this.#byRank[rank];
    if (operation === undefined)
      throw new Error(`the search expected an operation at rank ${rank}, but has none there`);
    return operation;
  }

  /**
   * The kind of an unknown operation, or undefined for a completed one. A completed one would give a negative index
   * into `#kindOf`, which is slow in V8, so the rank is compared first.
   */
  #kindOfRank(rank: number): UnknownKind | undefined {
    return rank < this.#completed ? undefined : this.#kindOf[rank - this.#completed];
  }

  /** Appends an operation to the linearization. `after` is the resulting state. For `forced`, see `SearchFrame`. */
  #take(rank: number, after: State, forced: boolean): void {
    this.#steps.push({ rank, forced, state: this.#state, greatest: this.#greatestRank });
    this.#state = after;
    this.#firstHash ^= this.#dead.hashOf(rank, 0);
    this.#secondHash ^= this.#dead.hashOf(rank, 1);

    const kind = this.#kindOfRank(rank);
    if (kind !== undefined) {
      kind.used += 1;
      return;
    }
    this.#remaining -= 1;
    if (rank > this.#greatestRank) this.#greatestRank = rank;
    this.#unlink(this.#callAt[rank] ?? 0);
    this.#unlink(this.#returnAt[rank] ?? 0);
  }

  #undoStep(): void {
    const step = this.#steps.pop();
    if (step === undefined) throw new Error("the search tried to undo its last step, but it has made no step");
    const { rank } = step;
    this.#state = step.state;
    this.#firstHash ^= this.#dead.hashOf(rank, 0);
    this.#secondHash ^= this.#dead.hashOf(rank, 1);
    this.#greatestRank = step.greatest;

    const kind = this.#kindOfRank(rank);
    if (kind !== undefined) {
      kind.used -= 1;
      return;
    }
    this.#remaining += 1;
    this.#relink(this.#returnAt[rank] ?? 0);
    this.#relink(this.#callAt[rank] ?? 0);
  }

  /** Describes the set of linearized operations to `#dead`. */
  #describe(): void {
    const dead = this.#dead;
    dead.begin();
    if (this.#greatestRank >= 0) {
      const end = this.#callAt[this.#greatestRank] ?? 0;
      for (let eventIndex = this.#firstEvent(); eventIndex < end; eventIndex = this.#next[eventIndex] ?? 0) {
        const event = this.#events[eventIndex] ?? 0;
        if ((event & 1) === 0) dead.missing(event >> 1);
      }
    }
    // Unknown operations of a kind are used in order, so the last used one stands for all before it.
    for (const { ranks, used } of this.#kinds) if (used > 0) dead.unknown(ranks[used - 1] ?? -1);
  }

  #unlink(eventIndex: number): void {
    const next = this.#next[eventIndex] ?? 0;
    const previous = this.#previous[eventIndex] ?? 0;
    this.#next[previous] = next;
    this.#previous[next] = previous;
  }

  /** Puts an event back into the list. Events must be relinked in the opposite order of their unlinking. */
  #relink(eventIndex: number): void {
    this.#next[this.#previous[eventIndex] ?? 0] = eventIndex;
    this.#previous[this.#next[eventIndex] ?? 0] = eventIndex;
  }

  /** Merges the calls and returns into `#events`, and links them into a ring. */
  #buildEventList({ ends, callTimes, returnTimes }: SearchMemory): void {
    const completed = this.#completed;
    const events = this.#events;
    for (let rank = 0; rank < completed; rank++) ends[rank] = rank;
    sortByTime(ends, returnTimes, 0, completed);

    const count = this.operations.length;
    // `eventIndex` is the next free index of `events`. `end` is the next index into `ends`, the ranks in order of
    // return. `unknown` is the rank of the next unknown operation that needs its entry in `#callAt`.
    let eventIndex = 0;
    let end = 0;
    let unknown = completed;
    for (let rank = 0; rank <= completed; rank++) {
      const call = rank < completed ? (callTimes[rank] ?? 0) : Infinity;
      for (; end < completed; end++) {
        const returning = ends[end] ?? 0;
        const time = returnTimes[returning] ?? 0;
        if (time >= call) break;
        for (; unknown < count && (callTimes[unknown] ?? 0) <= time; unknown++) this.#callAt[unknown] = eventIndex;
        this.#returnAt[returning] = eventIndex;
        events[eventIndex++] = 2 * returning + 1;
      }
      if (rank === completed) break;
      this.#callAt[rank] = eventIndex;
      events[eventIndex++] = 2 * rank;
    }

    // An unknown operation that is called after the last return is never needed, so its index lies beyond all events.
    for (; unknown < count; unknown++) this.#callAt[unknown] = this.#head + 1;
    // The sentinel looks like a return, which ends every scan for the calls before the first return.
    events[this.#head] = 1;
    for (let node = 0; node <= this.#head; node++) {
      this.#next[node] = node === this.#head ? 0 : node + 1;
      this.#previous[node] = node === 0 ? this.#head : node - 1;
    }
  }

  #groupUnknown(): void {
    const kinds = new Map<string, UnknownKind>();
    for (let rank = this.#completed; rank < this.#byRank.length; rank++) {
      const { function: name, key, input } = this.#operation(rank);
      const text = `${name} ${canonical(key)} ${canonical(input)}`;
      const kind = kinds.getOrInsertComputed(text, (): UnknownKind => ({ index: kinds.size, ranks: [], used: 0 }));
      this.#kinds[kind.index] = kind;
      kind.ranks.push(rank);
      this.#kindOf.push(kind);
    }
  }
}
