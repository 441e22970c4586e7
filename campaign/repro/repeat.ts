// Runs a failed plan again and again, and counts how often the same failure comes back. A signature (`signature.ts`)
// says which violations are the same failure. The shrinking and the replays of simulated runs use `repeat`.
// Each brings a `Runner`, which knows how to make one of its runs: in this thread, in a worker thread or in a process.
import { failuresOf, type UnknownReason, type Validity } from "../../checker/index.js";
import { matches, type Plan, type Signature, type Symptom } from "../../run/index.js";
import type { Repro } from "./repro.js";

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

export const violatedRuns = ({ reproduced, other }: Tally): number => reproduced + other;
export const allRuns = (tally: Tally): number => violatedRuns(tally) + tally.clean + tally.unknown;

/** The violation with which a run reproduces the failure, if it does. */
export const reproductionIn = (run: Result, signature: Signature): Symptom | undefined =>
  run.valid === true ? undefined : failuresOf(run).find((violation) => matches(signature, violation));

function columnOf(run: Result, signature: Signature): keyof Tally {
  if (reproductionIn(run, signature) !== undefined) return "reproduced";
  if (typeof run.valid !== "boolean") return "unknown";
  return run.valid ? "clean" : "other";
}

/**
 * Runs a plan on some build, once for each seed, and yields each seed with its result. It takes a seed only when it can
 * start that run. `P` is the form of the plan, and `R` that of a result.
 */
export type Runner<P, R> = (plan: P, seeds: Iterable<number>) => AsyncIterable<readonly [seed: number, run: R]>;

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

export interface RepeatOptions<P, R> {
  readonly runner: Runner<P, R>;
  /** The seeds of the runs. The sequence may be endless. */
  readonly seeds: Iterable<number>;
  /** Asked before each run. After true, no run starts, and those under way still count. */
  until?(tally: Tally): boolean;
  onRun?(run: R): void;
}

/** Runs the plan with one seed after another, until they end or `until` says so. Returns the tally. */
export async function repeat<P, R extends Result>(
  { plan, signature }: Repro<P>,
  { runner, seeds, until, onRun }: RepeatOptions<P, R>,
): Promise<Tally> {
  const tally = { reproduced: 0, clean: 0, other: 0, unknown: 0 };
  const seedsUntilEnough = function* () {
    for (const seed of seeds) {
      if (until?.(tally) === true) return;
      yield seed;
    }
  };

  for await (const [, run] of runner(plan, seedsUntilEnough())) {
    tally[columnOf(run, signature)] += 1;
    onRun?.(run);
  }
  return tally;
}
