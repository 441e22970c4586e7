// Measures how stale a read must be for the checker to find it. The input is the run of the canary `stale-read`, in
// which Minos has falsified some reads so that they return the previous value (see `canary.ts`).
//
// That run has many stale reads, and one violation would hide the others. So each stale read is judged alone, in a copy
// of its key's history in which all other falsified answers are true again. The results are counted in bins, by how
// long ago the value had been replaced.
import { decide } from "../../checker/index.js";
import type { HistoryDocument, Operation } from "../../history/index.js";
import type { FalsifiedAnswer } from "./canary-driver.js";

/** The stale reads that are at least `from_ms` stale, and less stale than those of the next bin. */
type Bin = { readonly from_ms: number; falsified: number; caught: number };

export type Staleness = {
  /** The bins that have any stale read, in ascending order. */
  readonly bins: readonly Readonly<Bin>[];
  /** From this staleness on, the checker finds at least 90 % of the stale reads. Null if there is no such staleness. */
  readonly smallest_caught_ms: number | null;
};

const binStartsMs = [0, 1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000];
/** Only the first this many stale reads are judged, because each costs a linearizability check of its key. */
const maxJudged = 400;
/** The limits of each such check. A stale read whose check exceeds them counts as not caught. */
const budgetOfCheck = { timeMs: 2_000, configurations: 200_000 };
const minCaughtShare = 0.9;

const isStaleRead = (answer: FalsifiedAnswer): answer is FalsifiedAnswer & { readonly stale_ms: number } =>
  answer.stale_ms !== null;

/** How many of the stale reads the checker finds, by their staleness. */
export function stalenessOf(
  falsified: readonly FalsifiedAnswer[],
  operations: Iterable<Operation>,
  { model, initial }: Pick<HistoryDocument, "model" | "initial">,
): Staleness {
  const truthByIndex = new Map(falsified.map(({ operation, truth }) => [operation, truth]));
  const staleReads = falsified.filter(isStaleRead);
  const operationsByKey = Map.groupBy(operations, ({ key }) => JSON.stringify(key));
  const bins = binStartsMs.map((fromMs): Bin => ({ from_ms: fromMs, falsified: 0, caught: 0 }));

  for (const { operation: index, key, stale_ms: staleMs } of staleReads.slice(0, maxJudged)) {
    const operationsOfKey = operationsByKey.get(JSON.stringify(key)) ?? [];
    const withOneStaleRead = operationsOfKey.map((operation) => {
      const truth = operation.index === index ? undefined : truthByIndex.get(operation.index);
      return truth === undefined ? operation : { ...operation, output: truth };
    });

    const bin = bins.findLast(({ from_ms: fromMs }) => fromMs <= staleMs);
    if (bin === undefined)
      throw new Error(`expected a falsified read to be stale by 0 ms or more, but found ${staleMs} ms`);
    bin.falsified += 1;
    if (decide(withOneStaleRead, model, { initial, budget: budgetOfCheck }).valid === false) bin.caught += 1;
  }
  return { bins: bins.filter((bin) => bin.falsified > 0), smallest_caught_ms: smallestCaughtMs(bins) };
}

function isMostlyCaught(bins: readonly Bin[]): boolean {
  const falsified = bins.reduce((sum, bin) => sum + bin.falsified, 0);
  const caught = bins.reduce((sum, bin) => sum + bin.caught, 0);
  return falsified > 0 && caught / falsified >= minCaughtShare;
}

/** The start of the first bin that is mostly caught, both by itself and together with all later bins. */
function smallestCaughtMs(bins: readonly Bin[]): number | null {
  const first = bins.find((bin, index) => isMostlyCaught([bin]) && isMostlyCaught(bins.slice(index)));
  return first?.from_ms ?? null;
}
