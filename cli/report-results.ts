// minos report FOLDER for a folder of results: writes one page with all its runs and their finds.
import { dirname, join, resolve } from "node:path";
import { describeResults, pageOfResults, readResults, type StoredRow } from "../campaign/index.js";
import { UsageError } from "../common/index.js";
import { makeFolder, writeText } from "../run/index.js";
import type { Terminal } from "./terminal.js";

/** `html` is the path of the page, if the user has chosen one. Throws UsageError if the folder has no results. */
export function reportResults(folder: string, html: string | undefined, terminal: Terminal): void {
  const results = readResults(folder);
  const { runs, finds, batches } = results;
  if (runs.length === 0 && batches.length === 0)
    throw new UsageError(
      `${folder} is not a run, and holds no runs`,
      "give the folder of a run, such as results/latest, the results folder, or a history file",
    );

  const page = resolve(html ?? join(folder, "runs.html"));
  makeFolder(dirname(page));
  writeText(page, pageOfResults(results, dirname(page)));

  const summary = describeResults(results);
  terminal.err(summary);
  terminal.out(page);
  terminal.document({
    report: page,
    summary,
    runs: runs.map(documentOfRun),
    finds: finds.map((find) => ({ title: find.title, message: find.story, runs: find.runs })),
    campaigns: batches,
  });
}

function documentOfRun({ run, directory, valid, summary, report, again }: StoredRow): object {
  return { run, directory, valid: valid ?? null, summary, report: report ?? null, rerun: again ?? null };
}
