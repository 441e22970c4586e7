// Searches for an order of the chains as a SAT solver would, by conflict-driven clause learning (Marques-Silva and
// Sakallah, "GRASP", 1999). A chain is a run of writes of one key whose order is known; see chains.ts. A literal says
// that one chain precedes another.
//
// The search replays the schedule, its current order of all transactions, up to the first obstacle: a place where that
// order breaks the level (see schedule.ts). It guesses an order of two chains that removes the obstacle, and adds the
// edges of that order to the graph. If they close a cycle, it learns a clause that rules out the guesses behind the
// cycle, and jumps back. A pair of chains becomes a variable only when it obstructs the replay. A jump back removes
// edges but keeps the schedule, so it loses no progress elsewhere in the history.
import type { Budget } from "../../../../checker/index.js";
import type { Grounds } from "./proof-graph.js";
import type { Pair, Schedule } from "./schedule.js";

/**
 * Every solution makes one of the `literals` true. That follows from the clause's `steps` and `edges`, and from the
 * clauses in `parents`, from which it was learned.
 */
interface Clause extends Grounds {
  readonly literals: Literal[];
  readonly parents: readonly Clause[];
}

/** The claim that one chain precedes another. */
class Literal {
  readonly opposite: Literal;
  /** The decision level: the number of guesses that had been made when the literal became true. -1 while it is not. */
  depth = -1;
  /** The clause that made the literal true, or null for a guess. */
  cause: Clause | null = null;
  /** The learned clauses that watch this literal, which means that it is one of their first two. */
  watchers: Clause[] = [];

  constructor(
    readonly earlier: number,
    readonly later: number,
    opposite?: Literal,
  ) {
    this.opposite = opposite ?? new Literal(later, earlier, this);
  }

  get isFalse(): boolean {
    return this.opposite.depth >= 0;
  }
}

const none: readonly never[] = [];

export class Search {
  /** The literals so far, by their pair of chains. Of two opposites, the one whose `earlier` is smaller is stored. */
  readonly #literals = new Map<number, Literal>();
  /** The true literals, in the order of their assignment. The graph has the edges of the first `#applied` of them. */
  readonly #trail: Literal[] = [];
  #applied = 0;
  /** For each guess: its index in the trail. */
  readonly #guesses: number[] = [];
  /** The number of edges that the graph had before the search. */
  readonly #edgesBeforeSearch: number;

  constructor(
    private readonly schedule: Schedule,
    private readonly budget: Budget,
  ) {
    this.#edgesBeforeSearch = schedule.chains.graph.edgeCount;
  }

  /** Returns null once the schedule replays, or the grounds on which no schedule does. */
  run(): Grounds | null {
    for (;;) {
      let conflict = this.#propagate();
      if (conflict === null) {
        const obstacle = this.schedule.replay();
        if (obstacle === null) return null;
        const literals = obstacle.remedies.map((pair) => this.#literalOf(pair));
        const guess = literals.find(({ isFalse }) => !isFalse);
        if (guess !== undefined) {
          this.#guesses.push(this.#trail.length);
          this.#assign(guess, null);
          continue;
        }
        // Each order of chains that would remove the obstacle is already ruled out, so the obstacle is a conflict.
        conflict = { literals, parents: none, steps: obstacle.steps, edges: obstacle.edges };
      }

      const depth = conflict.literals.reduce((max, { opposite }) => Math.max(max, opposite.depth), 0);
      this.#jumpBack(depth);
      if (depth === 0) return this.#groundsOf(conflict);
      this.#learn(this.#resolve(conflict));
    }
  }

  #literalOf([earlier, later]: Pair): Literal {
    if (earlier > later) return this.#literalOf([later, earlier]).opposite;
    return this.#literals.getOrInsertComputed(
      earlier * this.schedule.chains.count + later,
      () => new Literal(earlier, later),
    );
  }

  #assign(literal: Literal, cause: Clause | null): void {
    literal.depth = this.#guesses.length;
    literal.cause = cause;
    this.#trail.push(literal);
  }

  /** The number of the first edge that the literal at this index of the trail adds to the graph. */
  #edgeAt(index: number): number {
    return this.#edgesBeforeSearch + index * this.schedule.chains.links.length;
  }

  /** Undoes all guesses after the first `depth`, with all that followed from them. */
  #jumpBack(depth: number): void {
    const index = this.#guesses[depth];
    if (index === undefined) return;
    for (const literal of this.#trail.splice(index)) literal.depth = -1;
    this.#guesses.length = depth;
    this.#applied = index;
    this.schedule.chains.graph.truncate(this.#edgeAt(index));
  }

  /**
   * Applies the new literals of the trail (unit propagation). Returns a clause whose literals are all false, if any.
   */
  #propagate(): Clause | null {
    for (; ; this.#applied++) {
      const literal = this.#trail[this.#applied];
      if (literal === undefined) return null;
      const conflict = this.#notifyWatchers(literal.opposite) ?? this.#addEdges(literal);
      if (conflict !== null) return conflict;
    }
  }

  /**
   * Adds the edges of a true literal to the graph. If one would close a cycle, returns the clause that forbids that.
   */
  #addEdges({ earlier, later, opposite }: Literal): Clause | null {
    const { graph, links } = this.schedule.chains;
    const firstGuessed = this.#edgeAt(this.#guesses[0] ?? 0);
    for (const { from, to } of links) {
      const path = this.schedule.makeRoom(from[earlier] ?? 0, to[later] ?? 0, firstGuessed);
      if (path !== null) {
        // Each edge that the search has added was stored with the index of its literal in the trail (see `graph.link`
        // below), which `noteOf` returns.
        const literals = path
          .filter((edge) => edge >= this.#edgesBeforeSearch)
          .map((edge) => this.#trail[graph.noteOf(edge, 0)]?.opposite)
          .filter((literal) => literal !== undefined);
        const edges = path.filter((edge) => edge < this.#edgesBeforeSearch);
        return { literals: [opposite, ...literals], parents: none, steps: none, edges };
      }
      graph.link(from[earlier] ?? 0, to[later] ?? 0, this.#applied);
    }
    return null;
  }

  /**
   * Visits the clauses that watch a literal that has just become false. Each watches another literal instead, if it has
   * one that is not false. Otherwise its other watched literal must be true. If that one is false too, the clause is
   * returned as a conflict.
   */
  #notifyWatchers(refuted: Literal): Clause | null {
    let conflict: Clause | null = null;
    this.budget.spend(1 + refuted.watchers.length);
    refuted.watchers = refuted.watchers.filter((clause) => {
      const { literals } = clause;
      const refutedSlot = literals[0] === refuted ? 0 : 1;
      const otherWatched = literals[1 - refutedSlot] ?? refuted;
      if (conflict !== null || otherWatched.depth >= 0) return true;
      const free = literals.findIndex(({ isFalse }, index) => index > 1 && !isFalse);
      if (free >= 0) {
        const replacement = literals[free] ?? refuted;
        literals[refutedSlot] = replacement;
        replacement.watchers.push(clause);
        literals[free] = refuted;
      } else if (otherWatched.isFalse) conflict = clause;
      else this.#assign(otherWatched, clause);
      return free < 0;
    });
    return conflict;
  }

  /**
   * Derives the clause to learn from a conflict. Literals are replaced by their causes until only one was assigned
   * since the last guess (the first unique implication point). The result has its literals in order of falling depth.
   */
  #resolve(conflict: Clause): Clause {
    const atLastDepth = new Set<Literal>();
    const older = new Set<Literal>();
    const parents: Clause[] = [];
    const include = (clause: Clause): void => {
      parents.push(clause);
      this.budget.spend(4 * clause.literals.length);
      for (const literal of clause.literals)
        if (literal.opposite.depth > 0)
          (literal.opposite.depth === this.#guesses.length ? atLastDepth : older).add(literal);
    };

    include(conflict);
    for (let index = this.#trail.length - 1; atLastDepth.size > 1; index--) {
      const literal = this.#trail[index];
      if (literal?.cause && atLastDepth.delete(literal.opposite)) include(literal.cause);
    }

    const literals = [...atLastDepth, ...older].sort((one, other) => other.opposite.depth - one.opposite.depth);
    return { literals, parents, steps: none, edges: none };
  }

  /** Jumps back to where the clause has only one open literal, and makes that literal true. */
  #learn(clause: Clause): void {
    const [first, second] = clause.literals;
    this.#jumpBack(second?.opposite.depth ?? 0);
    for (const watched of [first, second]) watched?.watchers.push(clause);
    if (first !== undefined) this.#assign(first, clause);
  }

  /** Collects the grounds of a conflict that depends on no guess, and so proves that there is no solution. */
  #groundsOf(conflict: Clause): Grounds {
    const clauses = new Set([conflict]);
    const chains = new Set<number>();
    for (const { literals, parents } of clauses) {
      for (const parent of parents) clauses.add(parent);
      for (const { earlier, later, isFalse, opposite } of literals) {
        chains.add(earlier).add(later);
        if (isFalse && opposite.cause !== null) clauses.add(opposite.cause);
      }
    }
    const stepsOfChains = [...chains].flatMap((chain) => this.schedule.chains.stepsOf(chain));
    const all = [...clauses];
    return {
      steps: [...all.flatMap(({ steps }) => steps), ...stepsOfChains],
      edges: all.flatMap(({ edges }) => edges),
    };
  }
}
