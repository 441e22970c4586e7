// The pure parts of the scoreboard: seeds, rows and the table. `tools/mutants.ts` runs the hunts.
import { isDeepStrictEqual } from "node:util";
import { distributionOf } from "../campaign/index.js";
import type { JudgedSimulation } from "../extensions/simulation/run/simulate-and-judge.js";
import type { Mutant } from "../system/store/mutants/index.js";
import { table } from "./table.js";

/** Where the latest full scoreboard is kept; `bench/MUTANTS.md` shows it. */
export const scoreboardFile = "system/store/mutants/scoreboard.json";

/** Everything that a row depends on. Only rows with equal conditions are comparable. */
export interface Conditions {
  readonly seed: number;
  readonly hunts: number;
  readonly must_limit_s: number;
  readonly should_limit_s: number;
  readonly control_seeds: number;
  readonly run_s: number;
  readonly rate_per_s: number;
  readonly shrink_s: number;
  readonly threads: number;
  /** The build hash of the system without a bug. */
  readonly build: string;
}

interface Size {
  readonly operations: number;
  readonly faults: number;
  readonly nodes: number;
}

export const sizeOf = ({ plan, run, verdict }: JudgedSimulation): Size => ({
  operations: verdict.counts.operations,
  faults: run.faults,
  nodes: plan.nodes,
});

const sizeText = ({ operations, faults, nodes }: Size): string => `${operations}, ${faults}, ${nodes}`;

export interface Row {
  readonly id: string;
  readonly kind: Mutant["kind"];
  readonly title: string;
  /** 1 for a control, whose seeds form one hunt. */
  readonly hunts: number;
  readonly found: number;
  readonly runs: number;
  /** Runs without a verdict; `threw` counts those that crashed. */
  readonly unknown: number;
  readonly threw: number;
  /** Over the hunts that found the bug; null if none did. */
  readonly core_seconds: { readonly median: number; readonly p90: number } | null;
  /** For each checker or invariant, the number of hunts in which it found the bug. */
  readonly by: Readonly<Record<string, number>>;
  readonly classes: Readonly<Record<string, number>>;
  readonly first_find: {
    readonly seed: number;
    readonly by: readonly string[];
    readonly classes: readonly string[];
  } | null;
  /** The first find before and after shrinking; null without a find or without shrinking. */
  readonly shrunk: {
    readonly from: Size;
    readonly to: Size;
    readonly seconds: number;
    readonly core_seconds: number;
  } | null;
}

export interface Scoreboard {
  readonly conditions: Conditions;
  /** A day, as YYYY-MM-DD. */
  readonly date: string;
  readonly machine: string;
  readonly rows: readonly Row[];
}

/** Far more than a hunt can run in its time. */
const seedsApart = 100_000;
const maxHunts = 400;
/** With the other two limits, it fills the 32 bits of a seed. */
const maxBugs = 100;

/**
 * The first seed of a hunt. No two hunts share a seed, and `--only` does not change the seeds.
 * `place` is the bug's index in the catalog.
 */
export function firstSeedOf(seed: number, place: number, hunt: number): number {
  if (hunt >= maxHunts || place >= maxBugs)
    throw new RangeError(`hunt ${hunt} of bug ${place}: more than there are seeds for`);
  return (seed + (place * maxHunts + hunt) * seedsApart) % 2 ** 32;
}

export type Find = { readonly seed: number } & Readonly<
  Record<"checkers" | "classes" | "invariants", readonly string[]>
>;

/** The checkers that found the bug, with each invariant listed by name. */
export function detectedBy({ checkers, invariants }: Pick<Find, "checkers" | "invariants">): readonly string[] {
  return [...checkers.filter((checker) => checker !== "invariants"), ...invariants.map((name) => `invariant: ${name}`)];
}

export type Hunted = Readonly<Record<"runs" | "unknown" | "threw" | "processorMs", number>> & {
  readonly violated: readonly Find[];
};

export function rowOf(
  { id, kind, title }: Pick<Mutant, "id" | "kind" | "title">,
  hunted: readonly Hunted[],
  shrunk: Row["shrunk"],
): Row {
  const sum = (of: (report: Hunted) => number): number => hunted.reduce((all, report) => all + of(report), 0);
  const firsts = hunted.flatMap((report) => report.violated.slice(0, 1).map((find) => ({ find, report })));
  const cores = firsts.map(({ report }) => report.processorMs / 1000);
  const spread = cores.length === 0 ? null : distributionOf(cores);
  const [first] = firsts;
  return {
    id,
    kind,
    title,
    hunts: hunted.length,
    found: kind === "control" ? sum(({ violated }) => violated.length) : firsts.length,
    runs: sum(({ runs }) => runs),
    unknown: sum(({ unknown }) => unknown),
    threw: sum(({ threw }) => threw),
    core_seconds: spread === null ? null : { median: spread.median, p90: spread.p90 },
    by: countOf(firsts.flatMap(({ find }) => [...new Set(detectedBy(find))])),
    classes: countOf(firsts.flatMap(({ find }) => [...new Set(find.classes)])),
    first_find:
      first === undefined
        ? null
        : { seed: first.find.seed, by: detectedBy(first.find), classes: [...first.find.classes] },
    shrunk,
  };
}

/** Counts names: most frequent first, ties by name. */
function countOf(names: readonly string[]): Readonly<Record<string, number>> {
  const counts = new Map<string, number>();
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1);
  return Object.fromEntries(
    [...counts].toSorted(([one, oneCount], [other, otherCount]) => otherCount - oneCount || (one < other ? -1 : 1)),
  );
}

/** A bug must be found in every hunt. A control must run without a violation or crash. */
export function isAsExpected({ kind, found, hunts, runs, threw }: Row): boolean {
  if (kind === "control") return found === 0 && threw === 0 && runs > 0;
  return found === hunts && hunts > 0;
}

export const tableHead = [
  "id",
  "kind",
  "found",
  "core-s median",
  "p90",
  "by (hunts)",
  "class (hunts)",
  "shrunk: operations, faults, nodes",
  "in core-s",
] as const;

export function cellsOf(row: Row): readonly string[] {
  const { core_seconds: cores, shrunk } = row;
  const counts = (of: Readonly<Record<string, number>>): string =>
    Object.entries(of)
      .map(([name, count]) => `${name} ${count}`)
      .join(", ");
  return [
    row.id,
    row.kind,
    row.kind === "control" ? `${row.found} of ${row.runs} runs` : `${row.found}/${row.hunts}`,
    cores?.median.toFixed(1) ?? "",
    cores?.p90.toFixed(1) ?? "",
    counts(row.by),
    counts(row.classes),
    shrunk === null ? "" : `${sizeText(shrunk.from)} → ${sizeText(shrunk.to)}`,
    shrunk === null ? "" : shrunk.core_seconds.toFixed(1),
  ];
}

/** Writes the scoreboard for bench/MUTANTS.md, with one row for each bug. `allIds` are those of the whole catalog. */
export function describeBoard({ conditions, machine, rows }: Scoreboard, allIds: readonly string[]): string {
  const threads = conditions.threads === 1 ? "one thread" : `${conditions.threads} threads`;
  const unmeasured = allIds.filter((id) => !rows.some((row) => row.id === id));
  const shownColumns = 5;

  return [
    `Command: \`npm run mutants -- --write\`. Machine: ${machine}.`,
    "",
    `- Each bug gets ${conditions.hunts} hunts from different seeds on ${threads}, and each control gets ${conditions.control_seeds} seeds.`,
    `- A run has ${conditions.run_s} simulated seconds with ${conditions.rate_per_s} operations a second.`,
    `- A hunt lasts at most ${conditions.must_limit_s} s for a *must*, and ${conditions.should_limit_s} s for a *should*.`,
    "- *core-s* is the processor time until the bug was found, with the start of all threads.",
    ...(unmeasured.length === 0 ? [] : [`- These mutants have not been measured: ${unmeasured.join(", ")}.`]),
    "",
    table(
      tableHead.slice(0, shownColumns),
      rows.map((row) => cellsOf(row).slice(0, shownColumns)),
    ),
  ].join("\n");
}

/** One line of the `--resume` file. */
export interface KeptRow {
  readonly conditions: Conditions;
  readonly row: Row;
}

/** Reads the rows that were measured under the same conditions. Skips truncated lines. */
export function keptRows(text: string, conditions: Conditions): ReadonlyMap<string, Row> {
  const rows = new Map<string, Row>();
  for (const line of text.split("\n")) {
    if (line === "") continue;
    let kept: KeptRow;
    try {
      kept = JSON.parse(line) as KeptRow;
    } catch {
      continue;
    }
    if (isDeepStrictEqual(conditions, kept.conditions)) rows.set(kept.row.id, kept.row);
  }
  return rows;
}
