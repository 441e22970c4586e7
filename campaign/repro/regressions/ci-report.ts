// Words the summary of `minos ci` (ci-summary.ts) for the terminal, and as the test cases for JUnit, SARIF and GitHub.
// The output leads with the worst result, lists the other checks that did not pass, and ends with the next command.
import { fromHere, plural } from "../../../common/index.js";
import { exitCodes } from "../../../run/index.js";
import { adviceForSuspects, oneLine, type Case, type Results, type Row } from "../../results/results.js";
import { parts, seconds, type Part } from "./check.js";
import { hasFailed, outcomesWorstFirst, worstFirst, type CheckSummary, type CiSummary } from "./ci-summary.js";

/** The output for people. Control characters are removed. `page` is the path of the summary's page, if it has one. */
export const ciRows = (summary: CiSummary, page: string | null = null): readonly Row[] =>
  rowsOf(summary, page).map((row) => ({ ...row, text: oneLine(row.text) }));

/** The same output with one line for each row, for the summary of a job and for --json. */
export const ciLines = (summary: CiSummary, page: string | null = null): readonly string[] =>
  ciRows(summary, page).map(({ label, text }) => `${label.padEnd(10)} ${text}`);

const verbatim = (label: string, text: string | null): readonly Row[] =>
  text === null ? [] : [{ label, text, isVerbatim: true }];

const pathRow = (label: string, path: string | null): readonly Row[] => verbatim(label, path && fromHere(path));

function rowsOf(summary: CiSummary, page: string | null): readonly Row[] {
  const checks = worstFirst(summary);
  const [worst, ...others] = checks;
  const pageRow = pathRow("all checks", page);
  if (worst === undefined || summary.passed === true) {
    const scope = [...scopeRows(summary), ...proofRows(summary), ...checks.flatMap(detailRows)];
    return [headlineOf(summary), ...scope, ...pageRow, ...verbatim("next", summary.next)];
  }

  // The first rows describe the worst result in full, so it needs no further row.
  const rest = [...scopeRows(summary), ...others.flatMap(detailRows), ...pageRow];
  return [headlineOf(summary), ...explanationRows(worst), ...rest, ...reportRows(worst), ...rerunRows(worst)];
}

/** The verdict in a word, and in a sentence. */
export function headlineOf(summary: CiSummary): Row {
  const [worst] = worstFirst(summary);
  if (worst === undefined) return { label: "UNKNOWN", text: "no check was made" };
  if (summary.passed === true) return passedRow(summary);
  if (worst.violation !== null) return { label: "VIOLATION", text: describeViolation(worst, worst.violation) };

  const label = worst.exit_code === exitCodes.crash ? "CRASH" : "UNKNOWN";
  return { label: worst.outcome === "fixed" ? "FIXED" : label, text: `${worst.name}: ${worst.title}` };
}

function describeViolation({ name, title }: CheckSummary, violation: NonNullable<CheckSummary["violation"]>): string {
  if (violation.other_bug)
    return `${violation.class} under the plan of ${name}, but it does not fit that bug, and is probably another`;

  // The title that `minos ci add` gives a regression by default would only repeat the class.
  return `${violation.class} in ${name}${title.includes(violation.class) ? "" : `: ${title}`}`;
}

/** The heading is not "VALID". A valid verdict promises a minimum of operations and faults, which these short runs need not reach. */
function passedRow({ checks }: CiSummary): Row {
  const regressions = checks.filter(({ part }) => part === "regressions");
  const parkedCount = regressions.filter(({ outcome }) => outcome === "parked").length;
  const passedCount = regressions.filter(({ outcome }) => outcome === "passed").length;
  const took = seconds(checks.reduce((sum, { took_ms: tookMs }) => sum + tookMs, 0));

  const violations = parkedCount === 0 ? "no violation" : `no violation but ${plural(parkedCount, "parked bug")}`;
  return { label: "PASSED", text: `${plural(passedCount + parkedCount, "regression")} in ${took}, ${violations}` };
}

/** Explains a check that has failed. */
export function explanationRows({ outcome, reason, why, faults, remarks }: CheckSummary): readonly Row[] {
  if (outcome === "fixed") return [{ label: "why", text: reason }];
  if (outcome === "violated")
    return [
      { label: "what", text: reason },
      ...(faults === null ? [] : [{ label: "faults", text: faults }]),
      ...remarks.map((text) => ({ label: "seen", text })),
    ];

  const meaning =
    outcome === "suspect"
      ? "the system may have a bug, although no run proves one"
      : "nothing is known to be wrong with the system, and nothing shows that it is right";
  return [
    { label: "why", text: why },
    { label: "meaning", text: meaning },
  ];
}

function reportRows({ report, replay }: CheckSummary): readonly Row[] {
  if (report !== null || replay === null) return pathRow("report", report);
  return [{ label: "report", text: "no report could be written; the command below writes one" }];
}

const rerunRows = ({ again, replay }: CheckSummary): readonly Row[] =>
  verbatim(replay === null ? "rerun" : "replay", again);

/** The rows of a check, unless it passed completely. */
function detailRows(check: CheckSummary): readonly Row[] {
  const { name, outcome, why, report, left_out: leftOut } = check;
  if (outcome === "passed") return leftOut === null ? [] : [{ label: "left out", text: `${name}: ${leftOut}` }];
  return [{ label: "also", text: `${name}: ${why}` }, ...pathRow("", hasFailed(check) ? report : null)];
}

/** Says what was tested, and how much of it has no verdict. */
export function scopeRows({ checks, unknown, setup_warnings: warnings }: CiSummary): readonly Row[] {
  const systems = new Set(checks.flatMap(({ system }) => system ?? []));
  const counts = parts.flatMap((part) => {
    const ofPart = checks.filter((check) => check.part === part);
    return ofPart.length === 0 ? [] : describePart(part, ofPart);
  });

  return [
    ...[...systems].map((text) => ({ label: "system", text })),
    { label: "ran", text: counts.join("; ") },
    ...unknownRows(unknown),
    ...warnings.map((text) => ({ label: "warning", text })),
  ];
}

/** Regressions and canaries are counted by their outcomes, as in `25 regressions: 24 passed, 1 skipped`, and seeds by their runs. */
function describePart(part: Part, checks: readonly CheckSummary[]): string {
  if (part !== "regressions" && part !== "canary") {
    const runs = checks.reduce((sum, check) => sum + check.runs, 0);
    return `${runs} ${runs === 1 ? part.replace("seeds", "seed") : part}`;
  }

  const byOutcome = outcomesWorstFirst.flatMap((kind) => {
    const count = checks.filter(({ outcome }) => outcome === kind).length;
    return count === 0 ? [] : `${count} ${kind}`;
  });
  const total = part === "canary" ? plural(checks.length, "canary", "canaries") : plural(checks.length, "regression");
  return `${total}: ${byOutcome.join(", ")}`;
}

/** Formats a share as `25 %`, and a small one with a decimal, as in `2.5 %`. */
function percent(share: number): string {
  const decimals = share > 0 && share < 0.1 ? 1 : 0;
  return `${(share * 100).toFixed(decimals)} %`;
}

function unknownRows({ share, allowed }: CiSummary["unknown"]): readonly Row[] {
  if (share === 0) return [];

  const rule = allowed === 0 ? "--allow-unknown permits none" : `--allow-unknown permits up to ${percent(allowed)}`;
  return [{ label: "unknown", text: `${percent(share)} of the checks have no verdict; ${rule}` }];
}

/**
 * Says what a pass proves. A regression without a known-bad build has not shown that it still detects its bug. Its run was only
 * repeated, so it is counted apart, and gets a line of its own.
 */
export function proofRows({ checks }: CiSummary): readonly Row[] {
  const passed = checks.filter(({ outcome }) => outcome === "passed");
  const canaryCount = passed.filter(({ part }) => part === "canary").length;
  const onlyRepeated = passed.filter((check) => check.part === "regressions" && !check.has_known_bad);
  const detectingCount = passed.filter((check) => check.has_known_bad).length;

  const detecting =
    detectingCount === 1 ? "1 regression still detects its" : `${detectingCount} regressions still detect their`;
  const proofs = [
    detectingCount === 0 ? [] : `${detecting} known-bad build, whose bug the current build does not show`,
    canaryCount === 0 ? [] : `${plural(canaryCount, "canary was", "canaries were")} detected`,
  ].flat();

  return [
    ...(proofs.length === 0 ? [] : [{ label: "checked", text: proofs.join("; ") }]),
    ...onlyRepeated.map(({ name, reason }) => ({ label: "repeated", text: `${name}: ${reason}` })),
    { label: "not tested", text: "any other faults and seeds; a hunt looks for further bugs" },
  ];
}

/** The state of a test case, as JUnit and the like get it, for each outcome of a check. */
const caseStates = {
  passed: "passed",
  violated: "violated",
  crashed: "failed",
  suspect: "unknown",
  ineffective: "unknown",
  parked: "unneeded",
  fixed: "unknown",
  undecided: "unknown",
  starved: "unknown",
  skipped: "skipped",
} as const;

function caseOf(check: CheckSummary): Case {
  const { part, name, file, outcome, violation, why, again, report } = check;
  return {
    group: part,
    name: violation?.other_bug === true ? `another bug, met by ${name}` : name,
    file,
    tookMs: check.took_ms,
    state: outcome === "skipped" && check.optional ? "unneeded" : caseStates[outcome],
    label: violation?.class ?? outcome,
    why,
    more: hasFailed(check) ? [again ?? [], report === null ? [] : `report: ${fromHere(report)}`].flat() : [],
    fingerprint: violation?.fingerprint,
  };
}

/** What `minos ci` reports to the tools of CI. */
export function resultsOfCi(summary: CiSummary, page: string | null = null): Results {
  const advice = summary.passed === true ? null : adviceOf(summary);
  const cases = worstFirst(summary).map(caseOf);
  return { exitCode: summary.exit_code, lines: ciLines(summary, page), advice, cases };
}

function adviceOf({ checks }: CiSummary): string {
  const kinds = new Set(checks.map(({ outcome }) => outcome));
  if (kinds.has("violated"))
    return "take the folder `results` from this job's artifacts (or run the line `replay` or `rerun` on this commit), open the report, and fix the system. Do not only run the job again: a violation stays a violation.";
  if (kinds.has("suspect")) return adviceForSuspects;
  if (kinds.has("ineffective")) return "a regression no longer detects its bug. See `docs/ci.md#what-minos-ci-runs`.";
  if (kinds.has("fixed")) return 'a parked bug no longer fails. Remove "parked" from its `regression.json`.';
  if (kinds.has("starved"))
    return "the machine had too little time, which says nothing of the system. Run the job again on one that is less busy, or give it more time (`--budget`).";
  return "nothing was shown to be wrong or right. Give it more time (`--budget`), or read the reason above.";
}
