// Runs a failed plan again and again, and counts how often the same failure comes back. A signature (`signature.ts`)
// says which violations are the same failure. Bisect and the replays of simulated runs use `repeat`. Each brings
// a `Runner`, which knows how to make one of its runs: in this thread, in a worker thread or in a process.
import { failuresOf, type UnknownReason, type Validity } from "../../checker/index.js";
import type { Plan } from "../../run/index.js";
import type { Rate } from "./rates.js";
import type { Repro } from "./repro.js";
import { matches, type Signature, type Symptom } from "./signature.js";

/** What a tally reads of a run. */
export interface Result {
  /** Absent if the run came to no verdict. */
  readonly valid?: Validity;
  readonly violations?: readonly Symptom[];
  readonly unknown?: readonly UnknownReason[];
}

/** Counts runs by how they ended. */
export interface Tally {
  /** Runs with the failure that is looked for. */
  readonly reproduced: number;
  /** Valid runs. */
  readonly clean: number;
  /** Runs with only another failure. They are inconclusive: it may have ended them before the wanted one could come. */
  readonly other: number;
  /** Runs whose verdict is unknown, or that ended with an error. */
  readonly unknown: number;
}

export const noRuns: Tally = { reproduced: 0, clean: 0, other: 0, unknown: 0 };

export const violatedRuns = ({ reproduced, other }: Tally): number => reproduced + other;
export const inconclusiveRuns = ({ other, unknown }: Tally): number => other + unknown;
export const allRuns = (tally: Tally): number => violatedRuns(tally) + tally.clean + tally.unknown;
/** How often the failure came, among the runs that reproduced it or were clean. */
export const rateOf = ({ reproduced, clean }: Tally): Rate => ({ reproduced, runs: reproduced + clean });

/** The violation with which a run reproduces the failure, if it does. */
export const reproductionIn = (run: Result, signature: Signature): Symptom | undefined =>
  run.valid === true ? undefined : failuresOf(run).find((violation) => matches(signature, violation));

/**
 * Adds a run to a tally. The seed null stands for a repeat of the very run that first showed the failure. That one is
 * not counted: it was picked because it failed, and would bias the rate.
 */
export function withRun(tally: Tally, seed: number | null, run: Result, signature: Signature): Tally {
  if (seed === null) return tally;
  const kind = columnOf(run, signature);
  return { ...tally, [kind]: tally[kind] + 1 };
}

function columnOf(run: Result, signature: Signature): keyof Tally {
  if (reproductionIn(run, signature) !== undefined) return "reproduced";
  if (typeof run.valid !== "boolean") return "unknown";
  return run.valid ? "clean" : "other";
}

/**
 * Runs a plan on some build, once for each seed, and yields each seed with its result. It takes a seed only when it can
 * start that run. `P` is the form of the plan, `R` that of a result, and `S` that of a seed.
 */
export type Runner<P, R, S = number> = (plan: P, seeds: Iterable<S>) => AsyncIterable<readonly [seed: S, run: R]>;

/** A runner that makes one run at a time. It ends when `run` returns null, as after an interrupt. */
export const oneByOne = <R, P = Plan>(run: (plan: P, seed: number) => Promise<R | null>): Runner<P, R> =>
  async function* (plan, seeds) {
    for (const seed of seeds) {
      const result = await run(plan, seed);
      if (result === null) return;
      yield [seed, result];
    }
  };

/** Yields `first`, `first + step`, and so on. A `step` of 0 repeats the first seed. */
export function* seedsFrom(first: number, { count = Infinity, step = 1 } = {}): Generator<number> {
  for (let index = 0; index < count; index += 1) yield (first + index * step) % 2 ** 32;
}

export interface RepeatOptions<P, R, S> {
  readonly runner: Runner<P, R, S>;
  /** The seeds of the runs. The sequence may be endless. */
  readonly seeds: Iterable<S>;
  /** The tally of earlier runs, to which the new ones are added. */
  readonly from?: Tally;
  /** Asked before each run. After true, no run starts, and those under way still count. */
  until?(tally: Tally): boolean;
  /** Asked after each run. After true, no run starts, and those under way are dropped. */
  isDecided?(tally: Tally): boolean;
  onRun?(run: R, seed: S): void;
}

/** Runs the plan with one seed after another, until they end or `until` or `isDecided` says so. Returns the tally. */
export async function repeat<P, R extends Result, S extends number | null>(
  { plan, signature }: Repro<P>,
  { runner, seeds, from = noRuns, until, isDecided, onRun }: RepeatOptions<P, R, S>,
): Promise<Tally> {
  let tally = from;
  const seedsUntilEnough = function* () {
    for (const seed of seeds) {
      if (until?.(tally) === true) return;
      yield seed;
    }
  };

  for await (const [seed, run] of runner(plan, seedsUntilEnough())) {
    tally = withRun(tally, seed, run, signature);
    onRun?.(run, seed);
    if (isDecided?.(tally) === true) break;
  }
  return tally;
}
