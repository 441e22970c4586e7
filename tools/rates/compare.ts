// Counts the attempts of `npm run bench -- rates`, and compares each rate with the last recorded one.
import { wilson } from "../../campaign/batch/rates.js";
import type { Attempt } from "../../test/testing/rates.js";
import { table } from "../table.js";

export interface Rate {
  readonly hits: number;
  readonly runs: number;
  /** The commit on which the rate was measured. */
  readonly commit: string;
}

/** The rates by the names of their rows. */
export type Rates = Readonly<Record<string, Rate>>;

export function ratesOf(attempts: readonly Attempt[], commit: string): Rates {
  const rates: Record<string, Rate> = {};
  for (const { name, isHit } of attempts) {
    const { hits = 0, runs = 0 } = rates[name] ?? {};
    rates[name] = { hits: hits + Number(isHit), runs: runs + 1, commit };
  }
  return rates;
}

/** Two rates differ by more than luck if their 95 % intervals do not overlap. */
export function changeOf(rate: Rate, recorded: Rate | undefined): "new" | "fell" | "rose" | "within luck" {
  if (recorded === undefined) return "new";

  const now = wilson(rate.hits, rate.runs);
  const before = wilson(recorded.hits, recorded.runs);
  if (now.high < before.low) return "fell";
  return now.low > before.high ? "rose" : "within luck";
}

export function comparisonOf(rates: Rates, recorded: Rates): string {
  const textOf = ({ hits, runs }: Rate): string => `${hits} of ${runs}`;
  const rows = Object.entries(rates).map(([name, rate]) => {
    const before = recorded[name];
    const textBefore = before === undefined ? "not measured" : `${textOf(before)} on ${before.commit}`;
    return [name, textOf(rate), textBefore, changeOf(rate, before)];
  });
  return table(["what happens", "now", "recorded", "change"], rows);
}
