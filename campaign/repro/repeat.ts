// Runs a failure again and again, and counts how often it is reproduced.
import type { Validity } from "../../checker/index.js";
import type { Plan } from "../../run/index.js";
import type { Rate } from "./rates.js";
import type { Repro } from "./repro.js";
import { matches, type Signature, type Symptom } from "./signature.js";

/** What a tally reads of a run. */
export interface Result {
  /** Absent: the run came to no verdict. */
  readonly valid?: Validity;
  readonly violations?: readonly Symptom[];
}

export interface Tally {
  readonly reproduced: number;
  readonly clean: number;
  /** Runs with another failure. They are inconclusive, because they may have ended too early. */
  readonly other: number;
  /** Runs without a verdict, or that failed themselves. */
  readonly unknown: number;
}

export const noRuns: Tally = { reproduced: 0, clean: 0, other: 0, unknown: 0 };

export const violatedRuns = ({ reproduced, other }: Tally): number => reproduced + other;
export const inconclusiveRuns = ({ other, unknown }: Tally): number => other + unknown;
export const allRuns = (tally: Tally): number => violatedRuns(tally) + tally.clean + tally.unknown;
/** Counts only the conclusive runs. */
export const rateOf = ({ reproduced, clean }: Tally): Rate => ({ reproduced, runs: reproduced + clean });

/** The violation with which a run reproduces the failure, if it does. */
export const reproductionIn = ({ valid, violations = [] }: Result, signature: Signature): Symptom | undefined =>
  valid === false ? violations.find((one) => matches(signature, one)) : undefined;

/** Adds a run to a tally. The recorded run, whose seed is null, does not count: it was chosen because it failed. */
export function withRun(tally: Tally, seed: number | null, run: Result, signature: Signature): Tally {
  if (seed === null) return tally;
  const failure = reproductionIn(run, signature) === undefined ? "other" : "reproduced";
  const kind = typeof run.valid !== "boolean" ? "unknown" : run.valid ? "clean" : failure;
  return { ...tally, [kind]: tally[kind] + 1 };
}

/** Runs a plan on some build, once for each seed. It takes a seed only when it can start that run. */
export type Runner<P, R, S = number> = (plan: P, seeds: Iterable<S>) => AsyncIterable<readonly [seed: S, run: R]>;

/** A runner that waits for each run. It ends when `run` gives null, as after an interrupt. */
export const oneByOne = <R, P = Plan>(run: (plan: P, seed: number) => Promise<R | null>): Runner<P, R> =>
  async function* (plan, seeds) {
    for (const seed of seeds) {
      const result = await run(plan, seed);
      if (result === null) return;
      yield [seed, result];
    }
  };

/** The seeds of runs. A `step` of 0 repeats the first one. */
export function* seedsFrom(first: number, { count = Infinity, step = 1 } = {}): Generator<number> {
  for (let at = 0; at < count; at += 1) yield (first + at * step) % 2 ** 32;
}

export interface RepeatOptions<P, R, S> {
  readonly runner: Runner<P, R, S>;
  /** They may be endless. */
  readonly seeds: Iterable<S>;
  /** The tally of earlier runs. */
  readonly from?: Tally;
  /** Asked before each run. After true, no run starts, and those under way still count. */
  until?(tally: Tally): boolean;
  /** Asked after each run. True also drops the runs under way. */
  isDecided?(tally: Tally): boolean;
  onRun?(run: R, seed: S): void;
}

/** Runs the plan until the seeds end or the tally is enough. Rejects if the runner does. */
export async function repeat<P, R extends Result, S extends number | null>(
  { plan, signature }: Repro<P>,
  { runner, seeds, from = noRuns, until, isDecided, onRun }: RepeatOptions<P, R, S>,
): Promise<Tally> {
  let tally = from;
  const wanted = function* () {
    for (const seed of seeds) {
      if (until?.(tally) === true) return;
      yield seed;
    }
  };
  for await (const [seed, run] of runner(plan, wanted())) {
    tally = withRun(tally, seed, run, signature);
    onRun?.(run, seed);
    if (isDecided?.(tally) === true) break;
  }
  return tally;
}
