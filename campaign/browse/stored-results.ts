// Reads a folder of results for `minos report FOLDER`. Each stored run becomes a row like those of a hunt's summary, so
// the code of a hunt's page can group and show them.
import { existsSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import type { Verdict } from "../../checker/index.js";
import { fromHere, plural } from "../../common/index.js";
import { rerunOfStored, subjectOf } from "../../plan/index.js";
import { countCards, resultsPage, type FindCard } from "../../reports/index.js";
import {
  exitCodeOf,
  exitCodes,
  quoted,
  readRunFiles,
  runDirectoryAt,
  type Plan,
  type RunFiles,
} from "../../run/index.js";
import { labelOf, withoutProof } from "../batch/run-summary.js";
import { findCardsOf } from "../views/find-cards.js";
import { suspectGroupsOf } from "../summary/finds.js";
import { findsOfRuns } from "../summary/run-finds.js";
import { cellTitle } from "../record/header.js";
import { linkTo, pageRun } from "../views/summary-page.js";
import type { SummaryRow } from "../summary/summary.js";
import { progressOf, type BatchProgress } from "./batch-progress.js";
import { findFolders } from "./find-folders.js";

export interface StoredRow extends SummaryRow {
  readonly directory: string;
  /** The system that the run has tested, with its mutant. Empty if the plan cannot be read. */
  readonly subject: string;
}

export interface StoredResults {
  readonly folder: string;
  /** The runs, oldest first. A run that is damaged or was never judged has an `error`, and no `valid`. */
  readonly runs: readonly StoredRow[];
  readonly finds: readonly FindCard[];
  /** The campaigns and hunts. A simulated hunt stores none of its runs, so only this list shows its result. */
  readonly batches: readonly BatchProgress[];
}

export function readResults(folder: string): StoredResults {
  const found = findFolders(folder);
  const runs: StoredRow[] = [];
  for (const path of found.runs) {
    const files = readRunFiles(runDirectoryAt(path));
    // The violation of a canary is deliberate, and the summary of its campaign says whether it was caught.
    if (files.plan?.canary === undefined) runs.push(rowOf(runs.length + 1, path, relative(folder, path), files));
  }

  // Two systems may have the same symptom, but not for the same reason.
  const finds = [...Map.groupBy(runs, ({ subject }) => subject).values()].flatMap((results) =>
    findCardsOf({ finds: findsOfRuns(results), suspects: { groups: suspectGroupsOf(results) }, results }),
  );
  return { folder, runs, finds, batches: found.batches.map(progressOf) };
}

function rowOf(run: number, directory: string, name: string, { plan, verdict, damage }: RunFiles): StoredRow {
  const cell = cellOf(plan);
  const subject = plan === null ? "" : subjectOf(plan);
  const title = plan === null ? name : `${name}: ${subject}, ${cellTitle(cell)}`;
  const row = { ...cell, run, title, subject, directory, on: plan?.on ?? null, attempts: 1 };
  if (verdict !== null) return { ...row, ...resultOf(directory, verdict) };

  const hasHistory = existsSync(runDirectoryAt(directory).historyFile);
  const judging = `to judge what it has recorded, run \`minos report ${quoted(fromHere(directory))}\``;
  const error = {
    message: damage?.brief ?? "This run has no verdict: it is still going, or was killed.",
    hint: damage?.hint ?? (hasHistory ? judging : null),
  };
  return { ...row, exit_code: exitCodes.unknown, summary: error.message, error };
}

const cellOf = (plan: Plan | null) => ({
  workload: plan?.workload.name ?? null,
  nemesis: plan?.nemesis.name ?? null,
  settings: plan?.settings ?? null,
  seed: plan?.seed ?? null,
});

function resultOf(directory: string, verdict: Verdict) {
  const { valid, summary, counts, unknown, strength } = verdict;
  const { reportFile } = runDirectoryAt(directory);
  return {
    exit_code: exitCodeOf(verdict),
    valid,
    summary,
    counts,
    unknown,
    strength,
    violations: verdict.violations.map((violation) => ({
      ...withoutProof(violation),
      ...(violation.name !== undefined && { name: violation.name }),
    })),
    again: rerunOfStored(directory),
    ...(existsSync(reportFile) && { report: reportFile }),
  };
}

/** The results in one sentence, such as `3 runs: 2 valid, 1 violation; 1 find`. */
export function describeResults({ runs, finds, batches }: StoredResults): string {
  const counts = [...Map.groupBy(runs, labelOf)].map(([label, alike]) =>
    label === "violation" ? plural(alike.length, label) : `${alike.length} ${label}`,
  );
  const parts = [`${plural(runs.length, "stored run")}${runs.length === 0 ? "" : ":"} ${counts.join(", ")}`.trim()];
  if (finds.length > 0) parts.push(countCards(finds));

  const notValid = batches.filter(({ valid }) => valid !== true).length;
  if (notValid > 0) parts.push(`${plural(notValid, "campaign or hunt is", "campaigns or hunts are")} not valid`);
  return parts.join("; ");
}

/** The page, with links that lead from `pageFolder` to the reports. */
export function pageOfResults(results: StoredResults, pageFolder: string): string {
  const { folder, runs, finds, batches } = results;
  return resultsPage({
    name: folder,
    headline: `${describeResults(results)}.`,
    finds,
    runs: runs.map((row) => pageRun(row, pageFolder)),
    batches: batches.map(({ directory, valid, summary, has_ended: hasEnded }) => {
      const page = resolve(join(directory, "summary.html"));
      const link = existsSync(page) ? linkTo(page, pageFolder) : null;
      return { name: relative(folder, directory) || folder, valid, summary, hasEnded, link };
    }),
  });
}
