// The loop that makes a failure smaller while it can still be reproduced, as a property-based test shrinks its input.
//
// A pass proposes smaller plans of one sort, such as those with fewer faults. Each proposal that reproduces the failure
// becomes the best plan, from which the next proposals start. A failure may need luck, so the passes are repeated in
// rounds with growing effort: a number that says how many runs a proposal gets. `passes.ts` has the passes. This
// loop is for simulated runs, which take milliseconds; `campaign/repro/trials/` shrinks those on real nodes.
import type { Repro } from "../../../campaign/index.js";

/** What a pass works with. `R` is a repro (a failing plan, see `campaign/repro/repro.ts`) with what is known about its run. */
export interface Search<R extends Repro<unknown>> {
  /** The smallest repro so far. */
  readonly best: R;
  hasTime(): boolean;
  /** Tries a smaller plan, and keeps it if it reproduces the failure. More `effort` allows more runs. */
  accepts(plan: R["plan"], effort: number): Promise<boolean>;
}

/** Tries the smaller plans of one sort. */
export type Pass<R extends Repro<unknown>> = (search: Search<R>, effort: number) => Promise<unknown>;

interface Limits<R> {
  hasTime(): boolean;
  /** Whether another round is worth its time, after one with this effort has led from `before` to `after`. */
  continues(effort: number, before: R, after: R): boolean;
}

/** The effort of the first round. */
export const firstEffort = 2;

/**
 * Applies the passes in rounds, and returns the smallest repro. A proposal may have missed the failure by chance, so
 * each round has twice the effort of the one before. `reproduces` runs a proposal, and returns null unless it fails.
 */
export async function shrink<R extends Repro<unknown>>(
  repro: R,
  passes: readonly Pass<R>[],
  reproduces: (candidate: Repro<R["plan"]>, effort: number) => Promise<R | null>,
  { hasTime, continues }: Limits<R>,
): Promise<R> {
  const search = {
    best: repro,
    hasTime,
    async accepts(plan: R["plan"], effort: number): Promise<boolean> {
      const smaller = await reproduces({ plan, signature: repro.signature }, effort);
      if (smaller !== null) search.best = smaller;
      return smaller !== null;
    },
  };

  for (let effort = firstEffort; hasTime(); effort *= 2) {
    const before = search.best;
    for (const pass of passes) await pass(search, effort);
    if (!continues(effort, before, search.best)) break;
  }
  return search.best;
}

/**
 * Delta debugging (Zeller and Hildebrandt, 2002). Removes ever smaller pieces of a list, until no single item can go
 * or the time is over. `accepts` says whether the remaining items still fail, after a piece of `size` items was
 * removed.
 */
export async function ddmin<T>(
  all: readonly T[],
  accepts: (remaining: readonly T[], size: number) => Promise<boolean>,
  hasTime: () => boolean,
): Promise<void> {
  // First try without any item.
  if (all.length > 0 && (await accepts([], Infinity))) return;

  let items = all;
  for (let parts = 2; items.length > 1 && hasTime(); parts = Math.min(items.length, parts * 2)) {
    const lengthBefore = items.length;
    const size = Math.ceil(lengthBefore / parts);
    // Start at the front: early items are the least likely to matter.
    for (let from = 0; from < items.length && hasTime();) {
      const remaining = items.toSpliced(from, size);
      if (await accepts(remaining, size)) items = remaining;
      else from += size;
    }
    if (size <= 1 && items.length === lengthBefore) break;
  }
}
