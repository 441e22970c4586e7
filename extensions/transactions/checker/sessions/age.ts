// Decides whether one write of a key is certainly older than another. A read "misses" a write if it returns an older one.
//
// The initial value is older than every write. Beyond that there are two kinds of evidence. The history may show the
// order by a list, by version numbers or by a final read, which gives the writes their ranks (session-steps.ts). Or the
// model may require the order, because one write depends on the other (causal-graph.ts).
import type { CausalGraph } from "./causal-graph.js";
import { initialValue, type SessionSteps } from "./session-steps.js";

export class Age {
  /** The graph of the dependencies that count. Null for lists, whose reads show exactly which appends they miss. */
  readonly graph: CausalGraph | null;

  /** With `ranksPrevail`, a dependency does not count if the ranks show the opposite order. */
  constructor(
    readonly steps: SessionSteps,
    graph: CausalGraph | null,
    private readonly ranksPrevail = false,
  ) {
    this.graph = steps.facts.history.model === "list-append" ? null : graph;
  }

  /** Whether `source`, which is a write or the initial value, is older than `write` whatever the model. */
  isShownOlder(source: number, write: number): boolean {
    const { rank } = this.steps;
    return source === initialValue || (rank[source] ?? NaN) < (rank[write] ?? NaN);
  }

  isOlder(source: number, write: number): boolean {
    if (this.isShownOlder(source, write)) return true;
    if (this.graph === null || (this.ranksPrevail && this.isShownOlder(write, source))) return false;
    return this.graph.dependsOn(write, source);
  }

  /** The steps that prove that `source` is older than `write`. The list is empty if the history shows that directly. */
  proof(source: number, write: number): readonly number[] {
    return this.graph === null || this.isShownOlder(source, write) ? [] : this.graph.chain(source, write);
  }

  /** Of two writes, returns the one with the higher rank, or else any that has a rank. `write` may be -1. */
  higherRanked(write: number, otherWrite: number): number {
    const isUnranked = write < 0 || Number.isNaN(this.steps.rank[write]);
    return isUnranked || this.isShownOlder(write, otherWrite) ? otherWrite : write;
  }
}
