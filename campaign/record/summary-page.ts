// Turns the summary of a campaign or a hunt into its HTML page. `reports/` draws the page; this file prepares its data.
import { relative, resolve } from "node:path";
import { strengthOf } from "../../checker/index.js";
import { campaignPage, type CampaignPageRun } from "../../reports/index.js";
import { asTyped } from "../../run/index.js";
import { exitLabels } from "../batch/run-summary.js";
import { canaryRows } from "./canary-summary.js";
import { originOf } from "./origin.js";
import { describeMissingShards } from "./shards.js";
import { confidenceLines, describeSummary, headingOf } from "./summary-text.js";
import type { Summary, SummaryRow } from "./summary.js";

/** The page, with links that lead from `directory` to the reports. A `live` page reloads itself. */
export function summaryPage(summary: Summary, directory: string, live = false): string {
  const { stopped, canary, hunt, combinations } = summary;
  // A hunt and a large campaign list only some runs, so their page also gets the total.
  const listsAll = hunt === null && combinations === null;
  const sentences = [
    `${describeSummary(summary)}.`,
    describeMissingShards(summary.missing_shards),
    summary.damaged.length === 0 ? "" : `Damaged records: ${summary.damaged.length}.`,
    stopped === null ? "" : `It was stopped: ${stopped}.`,
  ];

  return campaignPage({
    name: summary.name,
    valid: summary.valid,
    heading: headingOf(summary),
    headline: sentences.filter(Boolean).join(" "),
    runs: summary.results.map((row) => ({
      ...pageRun(row, directory),
      ...(summary.reached === null ? {} : gridPositionOfOrigin(row)),
    })),
    ...(listsAll ? {} : { allRuns: summary.runs }),
    combinations: (combinations ?? []).map((combination) => ({
      ...gridPositionOf(combination),
      counts: combination.counts,
    })),
    lines: confidenceLines(summary),
    canary: canary === null ? null : canaryRows(canary),
    live,
  });
}

/** The relative URL from the page in `directory` to a file. */
const linkTo = (path: string | null | undefined, directory: string): string | null =>
  path == null ? null : relative(resolve(directory), path).split("\\").join("/");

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

/** A run of a hunt on real nodes has many workloads and families. It stands under those in which it has failed. */
function gridPositionOfOrigin(row: SummaryRow) {
  const origin = originOf(row);
  return { row: origin?.workload ?? "any", column: origin?.family ?? "any" };
}

function pageRun(row: SummaryRow, directory: string): CampaignPageRun {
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
    violations: row.violations ?? [],
    // The share of the operations that did not succeed: those that failed, and those that are indeterminate.
    unknownShare: ok + fail + info === 0 ? null : (fail + info) / (ok + fail + info),
    attempts,
    answered: counts?.ok ?? null,
    faults: strengthOf(row).find(({ id }) => id === "confirmed_faults")?.value ?? null,
    starvedBefore: row.starved_before === undefined ? null : attemptOf(row.starved_before),
  };
}
