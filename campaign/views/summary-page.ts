// Turns the summary of a campaign or a hunt into its HTML page. `reports/` draws the page; this file prepares its data.
import { existsSync } from "node:fs";
import { relative, resolve } from "node:path";
import { adviceOf, ownerOf, strengthOf } from "../../checker/index.js";
import { campaignPage, type CampaignPageRun, type Growth, type PairCell } from "../../reports/index.js";
import { asTyped } from "../../run/index.js";
import { exitLabels } from "../batch/run-summary.js";
import { conclusionOfSelfTest } from "../self-test.js";
import { findCardsOf } from "./find-cards.js";
import { blamesOf } from "../summary/origin.js";
import type { HuntReach } from "../summary/reach.js";
import { adviceOnTime, transitionKindsOf, transitionTitles } from "./reach-text.js";
import { nextLines } from "./short-summary.js";
import { verbatim } from "./summary-line.js";
import {
  coveredLines,
  describeEffort,
  describeGrowth,
  describeSummary,
  headingOf,
  reasonLines,
  uncoveredLines,
} from "./summary-text.js";
import type { Summary, SummaryRow } from "../summary/summary.js";
import { titleOfFamily } from "../record/system-traits.js";
import type { HuntFigures } from "../record/tally.js";

const activities = { searching: "Making runs", shrinking: "Shrinking what it has found" } as const;

/** The page, with links that lead from `directory` to the reports. */
export function summaryPage(summary: Summary, directory: string): string {
  const { canary, hunt, combinations, phase, began, updated } = summary;
  // A hunt and a large campaign list only some runs, so their page also gets the total.
  const listsAll = hunt === null && combinations === null;
  const resume = summary.resume === undefined ? undefined : asTyped(summary.resume);

  const cards = findCardsOf(summary, (report) => linkTo(report, directory));
  // The card of a new find has its own command.
  const next = cards.length > 0 && summary.valid !== true ? verbatim("resume", summary.resume) : nextLines(summary);
  const typedNext = phase === "ended" ? next.map((line) => ({ ...line, text: asTyped(line.text) })) : [];

  return campaignPage({
    name: `${summary.name} in ${summary.systems.join(", ")}`,
    valid: summary.valid,
    heading: headingOf(summary),
    headline: `${describeSummary(summary)}. Tried: ${describeEffort(summary)}.`,
    status: {
      backends: summary.backends,
      began,
      updated,
      underWay: phase === "ended" ? null : { activity: activities[phase], resume },
    },
    finds: cards,
    runCount: summary.runs,
    reasons: [...reasonLines(summary), ...typedNext],
    ...(hunt !== null && { reach: reachOfPage(summary, hunt, directory) }),
    runs: summary.results.map((row) => pageRun(row, directory)),
    ...(listsAll ? {} : { allRuns: summary.runs }),
    combinations: (combinations ?? []).map((combination) => ({
      ...gridPositionOf(combination),
      counts: combination.counts,
    })),
    lines: coveredLines(summary),
    gaps: uncoveredLines(summary),
    selfTest: conclusionOfSelfTest(canary)?.table ?? null,
  });
}

/** Of a run that the limit of disk space has removed, only the empty folder with its number is left. */
const isRemoved = (file: string): boolean => !existsSync(resolve(file, "..")) && existsSync(resolve(file, "../.."));

/** The relative URL from the page in `directory` to a file. */
export const linkTo = (path: string | null | undefined, directory: string): string | null =>
  path == null || isRemoved(path) ? null : relative(resolve(directory), path).split("\\").join("/");

/** The row and the column of a run in the page's grid, which has the workloads down and the nemeses across. */
function gridPositionOf({
  workload,
  nemesis,
  on,
  settings,
}: Pick<SummaryRow, "workload" | "nemesis" | "on" | "settings">) {
  const rowParts = [
    workload ?? "default",
    ...(settings === null ? [] : [settings]),
    ...(on === null ? [] : [`on ${on}`]),
  ];
  return { row: rowParts.join(" "), column: nemesis ?? "default" };
}

/** What a hunt has reached: the states of a simulated one, or the trials, transitions and pairs of one on real nodes. */
function reachOfPage(summary: Summary, hunt: HuntFigures, directory: string) {
  const { reached } = summary;
  if (reached === null) {
    const { states_over_time: counts, elapsed_ms: elapsedMs } = hunt;
    const points = counts.map((count, index) => ({ ms: (elapsedMs * (index + 1)) / counts.length, count }));
    return { growths: [{ name: "states", points }], notes: [describeGrowth(hunt, summary.runs)], pairs: [] };
  }

  const pointsOf = (field: keyof HuntReach["over_time"][number]) =>
    reached.over_time.map((totals) => ({ ms: totals.ms, count: totals[field] }));
  const growths: readonly Growth[] = [
    { name: "pairs of workload and faults", points: pointsOf("pairs"), possible: reached.possible_pairs },
    { name: "trials", points: pointsOf("trials") },
    ...transitionKindsOf(reached).map((kind) => {
      const { interrupted } = reached.transitions[kind];
      return { name: `${transitionTitles[kind]}, ${interrupted} hit by a fault`, points: pointsOf(kind) };
    }),
  ];
  const notes = adviceOnTime(reached).map((clause) => `${clause.charAt(0).toUpperCase()}${clause.slice(1)}.`);
  return { growths, notes, pairs: pairCellsOf(reached, summary.results, directory) };
}

/** The cells of the grid of workloads and faults. Families with the same title share their cells. */
function pairCellsOf(reached: HuntReach, rows: readonly SummaryRow[], directory: string): readonly PairCell[] {
  const blames = blamesOf(rows);
  const untried = reached.untried_pairs.map((pair) => ({ ...pair, trials: 0 }));
  const byTitle = Map.groupBy([...reached.tried_pairs, ...untried], ({ family }) => titleOfFamily(reached, family));

  return [...byTitle].flatMap(([title, ofFamily]) =>
    [...Map.groupBy(ofFamily, ({ workload }) => workload)].map(([workload, pairs]) => {
      const fitting = blames.filter(
        (blame) => titleOfFamily(reached, blame.family) === title && blame.workloads.includes(workload),
      );
      const found = fitting.find(({ isBlamed }) => isBlamed) ?? fitting[0];
      const failure = found === undefined ? null : { isBlamed: found.isBlamed, link: linkTo(found.report, directory) };
      return { workload, family: title, trials: pairs.reduce((sum, { trials }) => sum + trials, 0), failure };
    }),
  );
}

/** Who must act on a run that has ended without a verdict, and what they can do. */
function ownerAndAdviceOf({ valid, exit_code: code, unknown: [reason] = [], error, interrupted }: SummaryRow) {
  if (interrupted === true) return { owner: "nobody" } as const;
  if (code === null || typeof valid === "boolean") return {};
  if (reason !== undefined) return { owner: ownerOf(reason), advice: adviceOf(reason) };

  const isOfSetup = ["usage", "module", "system"].includes(error?.code ?? "");
  return { owner: isOfSetup ? "setup" : "machine", ...(error?.hint != null && { advice: error.hint }) } as const;
}

export function pageRun(row: SummaryRow, directory: string): CampaignPageRun {
  const { run, title, settings, seed, exit_code: code, attempts, counts, again } = row;
  const state = code === null ? "not run" : exitLabels[code];
  const { ok = 0, fail = 0, info = 0 } = counts ?? {};
  /** What the page shows both for the run's result and for an earlier attempt on an overloaded machine. */
  const attemptOf = (attempt: Pick<SummaryRow, "summary" | "duration_ms" | "report" | "machine">) => ({
    detail: attempt.summary ?? "",
    durationMs: attempt.duration_ms ?? 0,
    link: linkTo(attempt.report, directory),
    machine: attempt.machine ?? null,
  });

  return {
    ...attemptOf(row),
    ...(state === "valid" ? { detail: "" } : {}),
    ...(again === undefined ? {} : { again: asTyped(again) }),
    run,
    title,
    ...gridPositionOf(row),
    state,
    seed,
    settings,
    ...ownerAndAdviceOf(row),
    // The share of the operations that did not succeed: those that failed, and those that are indeterminate.
    unknownShare: ok + fail + info === 0 ? null : (fail + info) / (ok + fail + info),
    attempts,
    answered: counts?.ok ?? null,
    faults: strengthOf(row).find(({ id }) => id === "confirmed_faults")?.value ?? null,
    starvedBefore: row.starved_before === undefined ? null : attemptOf(row.starved_before),
  };
}
