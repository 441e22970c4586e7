// A run whose clients lie. If Minos misses the lie, its valid verdicts prove nothing.
import { all, decide, type Checker, type Verdict } from "../../checker/index.js";
import type { System } from "../../cluster/index.js";
import type { HistoryDocument, JsonValue, Operation } from "../../history/index.js";
import { lieKinds, type LieName } from "./lies.js";
import { lyingDriver, type InjectedLie, type LyingDriver } from "./lying-driver.js";

const checkerName = "canary";

/** The same system with clients that tell a lie. It serves one run at a time. The verdict lists the lies. */
export function lying(system: System, lie: LieName): System {
  let liar: Pick<LyingDriver, "told" | "opportunities"> = { told: [], opportunities: 0 };
  const checker: Checker = {
    name: checkerName,
    check: ({ operations, initial }) => {
      const { told, opportunities } = liar;
      const staleness = lie === "stale-read" ? stalenessOf(told, operations, { model: "cas-register", initial }) : null;
      const warning = `canary: the clients of this run told the lie ${lie} ${told.length} times at ${opportunities} opportunities; a violation here is theirs, not the system's`;
      const details = { lie, opportunities, staleness, lies: told } satisfies Told;
      return { valid: true, warnings: [warning], details };
    },
  };
  return {
    ...system,
    wrapDriver: (driver, { seed, concurrency }) => (liar = lyingDriver(driver, lie, seed, concurrency)),
    checker: system.checker === undefined ? checker : all(system.checker, checker),
  };
}

/** Stale reads continue to the end, to measure how stale a read must be to be found. Honest nodes never freeze. */
export const onViolationOf = (lie: LieName, wanted: string): "continue" | "end" =>
  lie === "stale-read" || wanted === "continue" ? "continue" : "end";

/** The details of the canary's result in a verdict. */
type Told = {
  readonly lie: LieName;
  readonly opportunities: number;
  readonly staleness: ReturnType<typeof stalenessOf> | null;
  readonly lies: readonly InjectedLie[];
};

export type CanaryOutcome = Readonly<NonNullable<ReturnType<typeof canaryOf>>>;

/** Whether the verdict found the lie of its run; null if the clients were honest. */
export function canaryOf({ checkers, violations }: Pick<Verdict, "checkers" | "violations">) {
  const details = checkers.find(({ checker }) => checker === checkerName)?.details as Told | undefined;
  if (details?.lies === undefined) return null;
  const { lie, opportunities, staleness, lies } = details;
  const found = lies.length === 0 ? undefined : violations.find(({ checker }) => !notFromHistory.has(checker));
  return {
    lie,
    meaning: lieKinds[lie].meaning,
    /** Mean number of opportunities per lie. */
    one_in: lieKinds[lie].oneIn,
    opportunities,
    told: lies.length,
    caught: found !== undefined,
    caught_by: found?.checker ?? null,
    staleness,
  };
}

/** These checkers use more than the clients' history, so their findings do not count. */
const notFromHistory: ReadonlySet<string> = new Set([
  "crash",
  "availability",
  "agreement",
  "ballots",
  "acknowledged",
  "invariants",
]);

const binsFromMs = [0, 1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000];
/** Limits the lies that are judged separately: each costs a check of its key. */
const mostJudged = 400;
const budget = { timeMs: 2_000, configurations: 200_000 };

/** How many stale answers the checker finds, each judged alone, by their age. */
export function stalenessOf(
  told: readonly InjectedLie[],
  operations: readonly Operation[],
  { model, initial }: Pick<HistoryDocument, "model" | "initial">,
) {
  const truths = new Map(told.map(({ operation, truth }) => [operation, truth]));
  const lies = told.flatMap(({ operation, key, stale_ms: staleMs }) =>
    staleMs === null ? [] : [{ operation, key: JSON.stringify(key), staleMs }],
  );
  const byKey = new Map<string, readonly Operation[]>();
  for (const key of new Set(lies.map((one) => one.key)))
    byKey.set(
      key,
      operations.filter((operation) => JSON.stringify(operation.key) === key),
    );
  const bins = binsFromMs.map((fromMs) => ({ from_ms: fromMs, told: 0, caught: 0 }));
  for (const { operation, key, staleMs } of lies.slice(0, mostJudged)) {
    const alone = (byKey.get(key) ?? []).map((one) => withTruth(one, one.index === operation ? undefined : truths));
    const bin = bins.findLast(({ from_ms: fromMs }) => fromMs <= staleMs);
    if (bin === undefined) throw new Error(`invariant: stale by ${staleMs} ms`);
    bin.told += 1;
    if (decide(alone, model, { initial, budget }).valid === false) bin.caught += 1;
  }
  /**
   * `smallest_caught_ms`: from this age on, the checker finds at least 90 %; null: it never does.
   */
  return { bins: bins.filter((bin) => bin.told > 0), smallest_caught_ms: smallestCaught(bins) };
}

function withTruth(operation: Operation, truths: ReadonlyMap<number, JsonValue> | undefined): Operation {
  const truth = truths?.get(operation.index);
  return truth === undefined ? operation : { ...operation, output: truth };
}

const wanted = 0.9;

type Bins = readonly { readonly from_ms: number; readonly told: number; readonly caught: number }[];

function smallestCaught(bins: Bins): number | null {
  const enough = (some: Bins): boolean => {
    const told = some.reduce((sum, bin) => sum + bin.told, 0);
    return told > 0 && some.reduce((sum, bin) => sum + bin.caught, 0) / told >= wanted;
  };
  const place = bins.findIndex((bin, index) => enough([bin]) && enough(bins.slice(index)));
  return bins[place]?.from_ms ?? null;
}
