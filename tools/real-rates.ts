// Prints how often each mutant's bug is reproduced on real clusters, as a table in Markdown.
//   minos campaign --mutant M01,M02 --seed 1..20 --on local
//   npx tsx tools/real-rates.ts results/campaigns/register/*/summary.json
// A summary names the bug of a run only if it is in the matrix, so list a single bug in a campaign file.
// If several summaries have a bug, the last one counts. An unknown run counts as one without a violation,
// and the interval is that of Wilson (1927).
import { readFileSync } from "node:fs";
import { cpus } from "node:os";
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { wilson } from "../campaign/index.js";
import { mutants } from "../system/store/mutants/index.js";
import { expectedOf } from "../system/store/mutants/testing/expected.js";
import { table } from "./table.js";

export interface RealRate {
  readonly id: string;
  readonly runs: number;
  readonly shown: number;
  readonly unknown: number;
  readonly seeds: string;
  /** First violation of each run, with the number of runs. */
  readonly classes: Readonly<Record<string, number>>;
}

interface SummaryRun {
  readonly settings: string | null;
  readonly seed: number;
  readonly valid: boolean | "unknown";
  readonly violations: readonly { readonly class: string }[];
}

/** One row for each bug that has runs in the summaries, in the order of the catalog. */
export function realRates(summaries: readonly (readonly SummaryRun[])[]): readonly RealRate[] {
  return [...mutants.keys()].flatMap((id) => {
    const own = summaries
      .map((runs) => runs.filter(({ settings }) => settings === `bug=${id}`))
      .findLast(({ length }) => length > 0);
    return own === undefined ? [] : [rateOf(id, own)];
  });
}

function rateOf(id: string, runs: readonly SummaryRun[]): RealRate {
  const shown = runs.filter(({ valid }) => valid === false);
  const classes: Record<string, number> = {};
  for (const { violations } of shown) {
    const first = violations[0]?.class ?? "crash";
    classes[first] = (classes[first] ?? 0) + 1;
  }
  const seeds = runs.map(({ seed }) => seed).toSorted((one, other) => one - other);
  return {
    id,
    runs: runs.length,
    shown: shown.length,
    unknown: runs.filter(({ valid }) => valid === "unknown").length,
    seeds: `${seeds[0] ?? ""}..${seeds.at(-1) ?? ""}`,
    classes: Object.fromEntries(Object.entries(classes).toSorted(([, one], [, other]) => other - one)),
  };
}

const head = ["id", "kind", "reproduced", "rate, 95 % interval", "first violation (runs)"];

/** A row for each mutant but the controls: its rate, or why real machines cannot show it. */
export function realRateCells(rows: readonly RealRate[]): readonly (readonly string[])[] {
  return [...mutants.values()].flatMap(({ id, kind }) => {
    if (kind === "control") return [];
    const row = rows.find((candidate) => candidate.id === id);
    if (row === undefined) {
      const { realCluster } = expectedOf(id);
      const reason = realCluster.shows === "no" ? `needs the simulated disk: ${realCluster.why}` : "not measured";
      return [[`\`${id}\``, kind, "", "", reason]];
    }
    const { low, high } = wilson(row.shown, row.runs);
    const percent = (share: number): string => `${Math.round(share * 100)} %`;
    return [
      [
        `\`${id}\``,
        kind,
        `${row.shown} of ${row.runs}${row.unknown === 0 ? "" : ` (${row.unknown} unknown)`}`,
        `${percent(row.shown / row.runs)}, ${percent(low)} to ${percent(high)}`,
        Object.entries(row.classes)
          .map(([name, count]) => `${name} ${count}`)
          .join(", "),
      ],
    ];
  });
}

export const machineName = (): string =>
  `${cpus().length} × ${cpus()[0]?.model.trim() ?? "processor"}, Node ${process.versions.node}`;

function main(): void {
  const { positionals } = parseArgs({ allowPositionals: true });
  if (positionals.length === 0) throw new Error("name the summary.json of a campaign, or several");
  const summaries = positionals.map((path) => {
    const { results, runs } = JSON.parse(readFileSync(path, "utf8")) as {
      results: readonly SummaryRun[];
      runs: number;
    };
    if (results.length < runs) throw new Error(`${path} does not list all its runs; make a smaller campaign`);
    return results;
  });
  console.log(table(head, realRateCells(realRates(summaries))));
}

const invoked = process.argv[1];
if (invoked !== undefined && resolve(invoked) === resolve("tools/real-rates.ts")) main();
