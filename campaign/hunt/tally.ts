// Adds up the results of a hunt's seeds. Their order does not matter.
import type { HuntResult } from "./hunt-messages.js";

export interface HuntProgress {
  readonly runs: number;
  readonly valid: number;
  readonly unknown: number;
  readonly violations: number;
  readonly threw: number;
  /** Valid runs smaller than `least`. `valid` includes them. */
  readonly void: number;
  readonly operations: number;
  readonly faults: number;
  readonly simulatedMs: number;
  readonly elapsedMs: number;
  /** Sum over all threads. */
  readonly processorMs: number;
  readonly states: number;
  /** Good-Turing estimate of the chance that the next run reaches a new state. */
  readonly chanceOfNews: number;
}

/** The distribution of one figure over all runs. */
export interface Distribution {
  readonly least: number;
  readonly p10: number;
  readonly median: number;
  readonly p90: number;
  readonly most: number;
}

export interface HuntReport extends HuntProgress {
  /** The sizes of the runs; null without runs. */
  readonly perRun: Readonly<Record<SizeName, Distribution>> | null;
  /** These three list the lowest seeds. The first has the runs without a verdict. */
  readonly doubtful: readonly HuntResult[];
  readonly violated: readonly HuntResult[];
  readonly failed: readonly HuntResult[];
}

const sizeNames = ["operations", "completed", "faults", "skippedFaults", "simulatedMs"] as const;
type SizeName = (typeof sizeNames)[number];

/** What a tally needs of a seed. Only a run that is not valid keeps its whole result. */
export type SeedResult = (Pick<HuntResult, SizeName | "seed" | "states"> & { readonly valid: true }) | HuntResult;

/** Minimum size of a meaningful run. A smaller valid run counts as void. */
export interface LeastRun {
  readonly completed: number;
  readonly faults: number;
}

/** Maximum number of results reported per outcome. */
const keptMax = 1_000;

const lowest = (results: readonly HuntResult[]): HuntResult[] =>
  results.toSorted((one, other) => one.seed - other.seed).slice(0, keptMax);

export class HuntTally {
  readonly #seeds = new Set<number>();
  readonly #statesSeen = new Map<string, number>();
  readonly #kept: Record<"violations" | "threw" | "unknown", HuntResult[]> = { violations: [], threw: [], unknown: [] };
  readonly #sizes: Pick<HuntResult, SizeName>[] = [];
  readonly #counts = { runs: 0, valid: 0, unknown: 0, violations: 0, threw: 0, void: 0 };
  readonly #sums = { operations: 0, faults: 0, simulatedMs: 0, elapsedMs: 0, processorMs: 0 };

  constructor(private readonly least: LeastRun = { completed: 0, faults: 0 }) {}

  has(seed: number): boolean {
    return this.#seeds.has(seed);
  }

  /** How many runs have reached this state. */
  timesSeen(state: string): number {
    return this.#statesSeen.get(state) ?? 0;
  }

  /** Counts a seed. Its first result stays. */
  take(result: SeedResult): void {
    if (this.has(result.seed)) return;
    this.#seeds.add(result.seed);
    const { operations, completed, faults, skippedFaults, simulatedMs } = result;
    this.#counts.runs += 1;
    this.#sums.operations += operations;
    this.#sums.faults += faults;
    this.#sums.simulatedMs += simulatedMs;
    if (result.valid !== "threw") this.#sizes.push({ operations, completed, faults, skippedFaults, simulatedMs });
    for (const state of result.states) this.#statesSeen.set(state, this.timesSeen(state) + 1);
    if (result.valid === true) {
      this.#counts.valid += 1;
      if (completed < this.least.completed || faults < this.least.faults) this.#counts.void += 1;
      return;
    }
    const outcome = result.valid === false ? "violations" : result.valid;
    this.#counts[outcome] += 1;
    if (this.#kept[outcome].push(result) > 2 * keptMax) this.#kept[outcome] = lowest(this.#kept[outcome]);
  }

  get elapsedMs(): number {
    return this.#sums.elapsedMs;
  }

  spend(elapsedMs: number, processorMs: number): void {
    this.#sums.elapsedMs += elapsedMs;
    this.#sums.processorMs += processorMs;
  }

  progress(): HuntProgress {
    const { runs } = this.#counts;
    let once = 0;
    for (const times of this.#statesSeen.values()) if (times === 1) once += 1;
    const chanceOfNews = runs === 0 ? 1 : Math.min(1, once / runs);
    return { ...this.#counts, ...this.#sums, states: this.#statesSeen.size, chanceOfNews };
  }

  report(): HuntReport {
    const { violations, threw, unknown } = this.#kept;
    const lists = { violated: lowest(violations), failed: lowest(threw), doubtful: lowest(unknown) };
    return { ...this.progress(), perRun: this.#perRun(), ...lists };
  }

  #perRun(): HuntReport["perRun"] {
    if (this.#sizes.length === 0) return null;
    const all = sizeNames.map((name) => [name, distributionOf(this.#sizes.map((size) => size[name]))] as const);
    return Object.fromEntries(all) as HuntReport["perRun"];
  }
}

/** Percentiles by nearest rank. Throws for an empty list. */
export function distributionOf(numbers: readonly number[]): Distribution {
  const sorted = numbers.toSorted((one, other) => one - other);
  const at = (share: number): number => {
    const number = sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)];
    if (number === undefined) throw new Error("no numbers");
    return number;
  };
  return { least: at(0), p10: at(0.1), median: at(0.5), p90: at(0.9), most: at(1) };
}
