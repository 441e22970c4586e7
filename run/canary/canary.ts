// A run in which some answers are falsified. If Minos misses them, its valid verdicts prove nothing.
import { all, decide, grouped, isWeaker, withSequences, type Checker, type Verdict } from "../../checker/index.js";
import type { System } from "../../cluster/index.js";
import type { HistoryDocument, Operation } from "../../history/index.js";
import { canaryKinds, type CanaryName } from "./kinds.js";
import { canaryDriver, type FalsifiedAnswer, type CanaryDriver } from "./canary-driver.js";

const checkerName = "canary";

/** The same system with clients that falsify answers. It serves one run at a time. The verdict lists those answers. */
export function withCanary(system: System, canary: CanaryName): System {
  let wrapped: Pick<CanaryDriver, "falsified" | "opportunities"> = { falsified: [], opportunities: 0 };
  const checker: Checker = {
    name: checkerName,
    check: (run) => {
      const { operations, initial, consistency } = withSequences(run);
      const { falsified, opportunities } = wrapped;
      const staleness =
        canary === "stale-read" && !isWeaker(consistency)
          ? stalenessOf(falsified, operations, { model: "cas-register", initial })
          : null;
      const warning = `canary: the clients of this run falsified ${falsified.length} answers (${canary}) at ${opportunities} opportunities; a violation here is theirs, not the system's`;
      const details = { canary, opportunities, staleness, falsified } satisfies CanaryDetails;
      return { valid: true, warnings: [warning], details };
    },
  };
  return {
    ...system,
    wrapDriver: (driver, plan) => (wrapped = canaryDriver(driver, canary, plan)),
    checker: system.checker === undefined ? checker : all(system.checker, checker),
  };
}

/** Stale reads continue to the end, to measure how stale a read must be to be found. Honest nodes never freeze. */
export const onViolationOf = (canary: CanaryName, wanted: string): "continue" | "end" =>
  canary === "stale-read" || wanted === "continue" ? "continue" : "end";

/** The details of the canary's result in a verdict. */
type CanaryDetails = {
  readonly canary: CanaryName;
  readonly opportunities: number;
  readonly staleness: ReturnType<typeof stalenessOf> | null;
  readonly falsified: readonly FalsifiedAnswer[];
};

export type CanaryOutcome = Readonly<NonNullable<ReturnType<typeof canaryOf>>>;

/** Whether the verdict found the canary of its run; null if the clients were honest. */
export function canaryOf({ checkers, violations }: Pick<Verdict, "checkers" | "violations">) {
  const details = checkers.find(({ checker }) => checker === checkerName)?.details as CanaryDetails | undefined;
  if (details?.falsified === undefined) return null;
  const { canary, opportunities, staleness, falsified } = details;
  const found =
    falsified.length === 0 ? undefined : violations.find(({ checker }) => !notFromHistory.includes(checker));
  return {
    canary,
    meaning: canaryKinds[canary].meaning,
    /** Mean number of opportunities per falsified answer. */
    one_in: canaryKinds[canary].oneIn,
    opportunities,
    falsified: falsified.length,
    caught: found !== undefined,
    caught_by: found?.checker ?? null,
    staleness,
  };
}

/** These checkers use more than the clients' history, so their findings do not count. */
const notFromHistory = ["crash", "assertions", "availability", "agreement", "ballots", "acknowledged", "invariants"];

const binsFromMs = [0, 1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000];
/** Limits the falsified answers that are judged separately: each costs a check of its key. */
const maxJudged = 400;
const budget = { timeMs: 2_000, configurations: 200_000 };

/** How many stale answers the checker finds, each judged alone, by their age. */
export function stalenessOf(
  falsified: readonly FalsifiedAnswer[],
  operations: Iterable<Operation>,
  { model, initial }: Pick<HistoryDocument, "model" | "initial">,
) {
  const truths = new Map(falsified.map(({ operation, truth }) => [operation, truth]));
  const stale = falsified.flatMap(({ operation, key, stale_ms: staleMs }) =>
    staleMs === null ? [] : [{ operation, key: JSON.stringify(key), staleMs }],
  );
  const byKey = grouped(operations, ({ key }) => JSON.stringify(key));
  const bins = binsFromMs.map((fromMs) => ({ from_ms: fromMs, falsified: 0, caught: 0 }));
  for (const { operation, key, staleMs } of stale.slice(0, maxJudged)) {
    const alone = (byKey.get(key) ?? []).map((one) => {
      const truth = one.index === operation ? undefined : truths.get(one.index);
      return truth === undefined ? one : { ...one, output: truth };
    });
    const bin = bins.findLast(({ from_ms: fromMs }) => fromMs <= staleMs);
    if (bin === undefined) throw new Error(`invariant: stale by ${staleMs} ms`);
    bin.falsified += 1;
    if (decide(alone, model, { initial, budget }).valid === false) bin.caught += 1;
  }
  /** `smallest_caught_ms`: from this age on, the checker finds at least 90 %; null: it never does. */
  return { bins: bins.filter((bin) => bin.falsified > 0), smallest_caught_ms: smallestCaught(bins) };
}

const wanted = 0.9;

type Bins = readonly { readonly from_ms: number; readonly falsified: number; readonly caught: number }[];

function smallestCaught(bins: Bins): number | null {
  const enough = (some: Bins): boolean => {
    const falsified = some.reduce((sum, bin) => sum + bin.falsified, 0);
    return falsified > 0 && some.reduce((sum, bin) => sum + bin.caught, 0) / falsified >= wanted;
  };
  const place = bins.findIndex((bin, index) => enough([bin]) && enough(bins.slice(index)));
  return bins[place]?.from_ms ?? null;
}
