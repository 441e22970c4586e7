// Words the summary of `minos ci` (ci-summary.ts) for its page, and keeps that page up to date from the first check on. Otherwise
// the page of an earlier, green command would outlive one that was killed.
import { dirname, join, resolve } from "node:path";
import { orElse, plural } from "../../../common/index.js";
import { ciPage, type CiPage, type CiPageCheck } from "../../../reports/index.js";
import { asTyped, exitCodes, makeResultsFolder, writeText } from "../../../run/index.js";
import { linkTo } from "../../views/summary-page.js";
import type { Check } from "./check.js";
import { explanationRows, headlineOf, proofRows, scopeRows } from "./ci-report.js";
import { hasFailed, worstFirst, type CheckSummary, type CiSummary } from "./ci-summary.js";

/** The folder of the page, of the summary and of the replay files of the latest `minos ci`. */
export const ciFolderIn = (resultsFolder: string): string => join(resultsFolder, "ci");

const signOfLifeEveryMs = 5_000;

export class CiPageFile {
  readonly path: string;
  readonly #began = new Date().toISOString();
  #timer: NodeJS.Timeout | undefined;

  constructor(private readonly resultsFolder: string) {
    this.path = resolve(ciFolderIn(resultsFolder), "summary.html");
  }

  /** Shows the results so far every few seconds, until `stop` is called. */
  follow(checks: readonly Check[], summarySoFar: () => CiSummary): void {
    // The checks must go on even if the disk is full. `finish` reports such an error.
    const update = (): void => orElse(undefined, () => this.#write(pageUnderWay(summarySoFar(), checks, this.#folder)));
    update();
    this.#timer = setInterval(update, signOfLifeEveryMs);
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  finish(summary: CiSummary): void {
    this.#write(pageOf(summary, this.#folder));
  }

  get #folder(): string {
    return dirname(this.path);
  }

  #write({ activity, ...page }: PageContent): void {
    const underWay = activity === undefined ? null : { activity };
    const status = { backends: [], began: this.#began, updated: new Date().toISOString(), underWay };
    makeResultsFolder(this.resultsFolder, "ci");
    writeText(this.path, ciPage({ ...page, status }));
  }
}

type PageContent = Omit<CiPage, "status"> & { readonly activity?: string };

function pageOf(summary: CiSummary, folder: string): PageContent {
  const { label, text } = headlineOf(summary);
  const next = summary.next === null ? [] : [{ label: "next", text: asTyped(summary.next), isVerbatim: true } as const];
  const checks = worstFirst(summary).map((check) => ({ ...pageCheckOf(check, folder), part: check.part }));

  return {
    state: summary.passed === true ? "valid" : stateOfExitCode(summary.exit_code),
    heading: label.charAt(0) + label.slice(1).toLowerCase(),
    headline: text,
    regressions: checks.filter(({ part }) => part === "regressions"),
    furtherChecks: checks.filter(({ part }) => part !== "regressions"),
    scope: [...scopeRows(summary), ...(summary.passed === true ? [...proofRows(summary), ...next] : [])],
  };
}

function pageUnderWay(summary: CiSummary, checks: readonly Check[], folder: string): PageContent {
  const page = pageOf(summary, folder);
  const open = checks.slice(summary.checks.length);
  const waiting = (isRegression: boolean): readonly CiPageCheck[] =>
    open
      .filter(({ part }) => (part === "regressions") === isRegression)
      .map(({ name, title }) => ({
        name,
        title,
        verdict: "open",
        state: "not run",
        detail: "",
        seconds: null,
        link: null,
      }));

  const progress = `${summary.checks.length} of ${plural(checks.length, "check")} ended`;
  return {
    // A violation stays one, whereas any other verdict needs all checks.
    ...(summary.passed === false ? page : { state: "not run", heading: "Under way", headline: progress }),
    regressions: [...page.regressions, ...waiting(true)],
    furtherChecks: [...page.furtherChecks, ...waiting(false)],
    scope: [],
    activity: `Checking ${open[0]?.name ?? "the results"}`,
  };
}

function stateOfExitCode(exitCode: number | null): CiPage["state"] {
  if (exitCode === exitCodes.violation) return "violation";
  return exitCode === exitCodes.crash ? "crash" : "unknown";
}

function pageCheckOf(check: CheckSummary, folder: string): CiPageCheck {
  const { name, title, outcome, reason, left_out: leftOut, again, report } = check;
  const failure = { lines: explanationRows(check), again: again && asTyped(again) };
  const stateIfFine = outcome === "passed" ? "valid" : "not run";

  return {
    name,
    title,
    verdict: outcome,
    state: hasFailed(check) ? stateOfExitCode(check.exit_code) : stateIfFine,
    detail: leftOut === null ? reason : `${reason}; ${leftOut}`,
    seconds: check.took_ms / 1000,
    link: linkTo(report, folder),
    ...(hasFailed(check) && { failure }),
  };
}
