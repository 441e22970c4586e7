// Turns the end of one run, or the summary of a campaign or a hunt, into the `Results` that the tools of CI get.
import { exitCodes, type ExitCode, type Plan } from "../../run/index.js";
import { adviceLines, causeOf } from "../../checker/index.js";
import { formatDuration } from "../../common/index.js";
import { sourceOf } from "../../plan/index.js";
import { kindOfRun } from "../batch/account.js";
import { exitLabels, labelOf, suspicionOf } from "../batch/run-summary.js";
import { conclusionOfSelfTest } from "../self-test.js";
import { plainLine } from "../views/summary-line.js";
import { confidenceLines, describeSummary, headingOf } from "../views/summary-text.js";
import type { Summary, SummaryRow } from "../summary/summary.js";
import { adviceForSuspects, stateOf, wholeCase, type Case, type Results } from "./results.js";

type EndedRun = Pick<
  SummaryRow,
  | "exit_code"
  | "summary"
  | "violations"
  | "duration_ms"
  | "report"
  | "again"
  | "error"
  | "not_tested"
  | "interrupted"
  | "kept"
  | "valid"
  | "unknown"
>;

/** The test case for one run. `file` is where GitHub shows its annotation. A known bug counts as skipped. */
function caseOf(name: string, file: string | null, run: EndedRun, isKnownBug = false): Case {
  const { exit_code: code, violations: [violation] = [], report, again } = run;
  // The report of a simulated hunt's find is that of its shrunk run.
  const summary = run.kept?.replay?.summary ?? run.summary ?? "";
  const notTested = code === exitCodes.valid ? adviceLines(run.not_tested ?? []).join("; ") : "";
  const more = Object.entries({ "not tested": notTested, report, again })
    .filter(([, text]) => text)
    .map(([label, text]) => `${label}: ${text}`);

  const common = { group: "runs", name, file, tookMs: run.duration_ms ?? 0, more };
  if (code === null) return { ...common, state: "skipped", label: "not run", why: "it was not run" };
  if (run.interrupted === true) return { ...common, state: "skipped", label: "interrupted", why: summary };
  if (isKnownBug) return { ...common, state: "skipped", label: "known bug", why: summary };
  const state = code !== exitCodes.violation && run.error !== undefined ? "failed" : stateOf(code);
  const suspicion = suspicionOf(run);
  const label = suspicion === null ? (violation?.class ?? exitLabels[code]) : causeOf(suspicion);
  return { ...common, state, label, why: summary, fingerprint: violation?.fingerprint };
}

function adviceOf(exitCode: ExitCode, hasSuspect: boolean): string | null {
  if (exitCode === exitCodes.valid) return null;
  if (exitCode === exitCodes.unknown && hasSuspect) return adviceForSuspects;
  return exitCode === exitCodes.violation
    ? "take the folder `results` from this job's artifacts, and open the report. `minos ci add RUN` keeps the run as a regression. Do not only run the job again: a violation stays a violation."
    : "nothing was shown to be wrong or right. Read the reason above, and see `docs/verdict.md#unknown`.";
}

/**
 * The results of `minos run`. The name of the case leaves out the seed, so that tools can follow it from commit to
 * commit.
 */
export function resultsOfRun(
  plan: Plan,
  run: EndedRun & { readonly exit_code: ExitCode },
  lines: readonly string[],
): Results {
  const name = [plan.workload.name, plan.nemesis.name, plan.settings ?? []].flat().join(" ");
  const { exit_code: exitCode } = run;
  const advice = adviceOf(exitCode, suspicionOf(run) !== null);
  return { exitCode, lines, advice, cases: [caseOf(name, sourceOf(plan).file ?? null, run)] };
}

/** The most runs that `Results.lines` lists. There is a limit, because GitHub refuses a job summary above 1 MiB. */
const maxLines = 50;

/** The order of the cases by exit code. Null stands for a run that was not made. */
const worstFirst = [exitCodes.violation, exitCodes.crash, exitCodes.usage, exitCodes.unknown, null, exitCodes.valid];

/**
 * The results of a campaign or a hunt: a case for each listed run, and one for the whole. The whole can be unknown
 * although no run is, for example if a machine has not delivered its runs.
 */
export function resultsOfSummary(summary: Summary, file: string | null): Results {
  const { exit_code: exitCode, canary } = summary;
  // The harsh faults of a hunt leave some runs inconclusive, and these do not make the hunt unknown. So they become no
  // cases, unless they had an error and the hunt as a whole is not valid.
  const mattersInHunt = (row: SummaryRow) =>
    (row.exit_code !== exitCodes.valid && kindOfRun(row) !== "inconclusive") ||
    (row.error !== undefined && exitCode !== exitCodes.valid);
  const rows = summary.results.filter((row) => summary.hunt === null || mattersInHunt(row));
  const rank = ({ exit_code: code }: SummaryRow): number => worstFirst.indexOf(code);
  const runs = rows
    .toSorted((one, other) => rank(one) - rank(other))
    .map((row) => caseOf(`run ${row.run} ${row.title}`, file, row, labelOf(row) === "known bug"));

  const heading = (headingOf(summary) ?? exitLabels[exitCode]).toUpperCase();
  const head = `${heading}  ${describeSummary(summary)}, in ${formatDuration(summary.elapsed_ms)}`;
  const notes = [...confidenceLines(summary), ...(conclusionOfSelfTest(canary)?.lines ?? []).map(plainLine)];
  const listed = runs.filter(({ state }) => state !== "passed" && state !== "skipped").slice(0, maxLines);
  return {
    exitCode,
    lines: [
      head,
      ...summary.systems.map((system) => `system: ${system}`),
      ...listed.flatMap(({ name, why, more }) => [`${name}: ${why}`, ...more.map((line) => `  ${line}`)]),
      ...notes,
    ],
    advice: adviceOf(exitCode, summary.suspects.runs > 0),
    cases: [{ ...wholeCase(exitCode, head, notes), file }, ...runs],
  };
}
