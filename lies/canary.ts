// A run whose clients lie. If Minos misses the lie, its valid verdicts prove nothing.
import { join } from "node:path";
import { decide, type Verdict } from "../checker/index.js";
import { operationsOf, type HistoryDocument, type JsonValue, type Operation } from "../history/index.js";
import type { RunResult } from "../run/run.js";
import type { System } from "../cluster/index.js";
import { readStoredHistory, type JudgedRun } from "../run/judge-run.js";
import { writeJson } from "../run/stored-runs/store.js";
import { lieKinds, type LieName } from "./lies.js";
import { lyingDriver, type LyingDriver, type InjectedLie } from "./lying-driver.js";

export interface LyingSystem extends System {
  /** The clients of its latest run. */
  liar(): LyingDriver | null;
}

/** The same system with clients that tell a lie. */
export function lying(system: System, lie: LieName): LyingSystem {
  let liar: LyingDriver | null = null;
  return {
    ...system,
    wrapDriver: (driver, { seed, concurrency }) => (liar = lyingDriver(driver, lie, seed, concurrency)),
    liar: () => liar,
  };
}

/** Stale reads continue to the end, to measure how stale a read must be to be found. Honest nodes never freeze. */
export const onViolationOf = (lie: LieName, wanted: string): string =>
  lie === "stale-read" || wanted === "continue" ? "continue" : "end";

export function keepCanary(system: System & Partial<LyingSystem>, { directory, verdict }: RunResult) {
  const liar = system.liar?.() ?? null;
  if (liar === null) return {};
  const canary = outcomeOf(liar, { verdict, document: readStoredHistory(directory) });
  writeJson(join(directory.path, "canary.json"), { ...canary, lies: liar.told });
  return { canary };
}

/** A run's `canary.json`, without the list of lies. */
export type CanaryOutcome = Readonly<ReturnType<typeof outcomeOf>>;

function outcomeOf({ name: lie, told, opportunities }: LyingDriver, { verdict, document }: JudgedRun) {
  const caughtBy = foundBy(told, verdict);
  return {
    lie,
    meaning: lieKinds[lie].meaning,
    /** Mean number of opportunities per lie. */
    one_in: lieKinds[lie].oneIn,
    opportunities,
    told: told.length,
    caught: caughtBy !== null,
    caught_by: caughtBy,
    staleness: lie === "stale-read" ? stalenessOf(told, operationsOf(document.events), document) : null,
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

/** The checker that found a lie in what the clients saw; null: none did. */
export function foundBy(told: readonly InjectedLie[], { violations }: Pick<Verdict, "violations">): string | null {
  const found = violations.find(({ checker }) => !notFromHistory.has(checker));
  return told.length > 0 && found !== undefined ? found.checker : null;
}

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
