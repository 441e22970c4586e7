// Gives each check of `minos ci` the files that show its run.
import { dirname, join, resolve } from "node:path";
import { messageOf } from "../../../common/index.js";
import { makeResultsFolder, pointLatestAt, writeJson } from "../../../run/index.js";
import type { CheckResult } from "./check.js";
import { ciFolderIn } from "./ci-page.js";
import { hasFailed, worstFirst, type CiResult, type CiSummary } from "./ci-summary.js";

/** The limit of `--name`. */
const maxRunNameLength = 64;

/** A real run has written its report already. A run that was made in memory gets a replay file and a report here. */
export async function withFiles(
  result: CheckResult,
  resultsFolder: string,
  warn: (text: string) => void,
): Promise<CiResult> {
  const { unstored, report = null } = result.outcome;
  if (unstored === undefined) return { ...result, replayFile: null, reportFile: report };

  const name = result.check.name.toLowerCase().replaceAll(/[^a-z0-9]+/g, "-");
  const replayFile = join(ciFolderIn(resultsFolder), `${name}.replay.json`);
  makeResultsFolder(resultsFolder, "ci");
  writeJson(replayFile, unstored.replayFile());

  try {
    const runName = `ci-${name}`.slice(0, maxRunNameLength);
    return { ...result, replayFile, reportFile: await unstored.store(replayFile, resultsFolder, runName) };
  } catch (error) {
    // The outcome counts even without a report.
    warn(`no report: ${messageOf(error)}`);
    return { ...result, replayFile, reportFile: null };
  }
}

/** Lets `results/latest` lead to the failure with which the output begins, and not to whichever run came last. */
export function pointLatestAtFailure(summary: CiSummary, resultsFolder: string): void {
  const report = worstFirst(summary).find((check) => hasFailed(check) && check.report !== null)?.report;
  if (report != null) pointLatestAt(resolve(resultsFolder), dirname(report));
}
