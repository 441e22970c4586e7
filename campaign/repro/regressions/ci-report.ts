// Turns the results of the checks of `minos ci` (see `check.ts`) into its exit code, its terminal output, and the test
// cases for JUnit, SARIF and GitHub. The output leads with the worst result, lists the other checks that did not pass,
// and ends with the next command.
import { dirname } from "node:path";
import { combineExitCodes, exitCodes, type ExitCode } from "../../../run/index.js";
import { plural } from "../../../common/index.js";
import { commandOnFile } from "../../../plan/index.js";
import { adviceForSuspects, oneLine, type Case, type Results, type Row } from "../../results/results.js";
import { commandOfRegression } from "./regressions.js";
import { unknownShareOf, parts, reasonOf, seconds, type Outcome, type Part, type CheckResult } from "./check.js";

/** A check's result, with the files that the caller wrote for a violation. */
export interface CiResult extends CheckResult {
  /** The path of the replay file, if a simulated run had a violation. */
  readonly replayFile: string | null;
  /** The report of the violating run, if any. */
  readonly reportFile: string | null;
}

export interface UnknownShare {
  /** The part of the checks that has no verdict, from 0 to 1. All checks have equal weight. */
  readonly share: number;
  /** With a larger share, `minos ci` ends as unknown. */
  readonly allowed: number;
}

/** How much of `minos ci` has no verdict. Optional checks that were skipped do not count. */
export function unknownShareOfCi(results: readonly CheckResult[], allowed: number): UnknownShare {
  const counted = results.filter(({ check, outcome }) => check.isOptional !== true || outcome.kind !== "skipped");
  const sum = counted.reduce((total, result) => total + unknownShareOf(result), 0);
  return { share: counted.length === 0 ? 1 : sum / counted.length, allowed };
}

/** The outcomes that decide the exit code by themselves. The others count only through the share without a verdict. */
const exitCodeByKind: Partial<Record<Outcome["kind"], ExitCode>> = {
  violated: exitCodes.violation,
  crashed: exitCodes.crash,
  suspect: exitCodes.unknown,
  ineffective: exitCodes.unknown,
  // Nothing is wrong with the system, but hunts would accept the bug's return until somebody closes it.
  fixed: exitCodes.unknown,
};

/** The exit code that an outcome forces, or undefined if it forces none. */
export const exitCodeOfOutcome = (outcome: Outcome): ExitCode | undefined =>
  (outcome.kind === "crashed" ? outcome.exitCode : undefined) ?? exitCodeByKind[outcome.kind];

/** The exit code of `minos ci`. `allowed` is the share that may be skipped or undecided. */
export function exitCodeOfCi(results: readonly CheckResult[], allowed = 0): ExitCode {
  const isUnknown = unknownShareOfCi(results, allowed).share > allowed;
  const ofOutcomes = results.map(({ outcome }) => exitCodeOfOutcome(outcome)).filter((code) => code !== undefined);
  return combineExitCodes([...ofOutcomes, isUnknown ? exitCodes.unknown : exitCodes.valid]);
}

/** The reason for an outcome, after a word for its kind, as in `unknown: starved: …`. */
export function whyOf(outcome: Outcome): string {
  const reason = reasonOf(outcome);
  if (outcome.kind === "violated") return outcome.isOtherBug === true ? `probably another bug: ${reason}` : reason;
  if (outcome.kind === "passed") return `passed; ${reason}`;
  const isUnknown = !["skipped", "crashed", "parked", "fixed"].includes(outcome.kind);
  const prefix = isUnknown ? "unknown: " : "";
  return `${prefix}${outcome.kind}: ${reason}`;
}

/** The command that shows a violation again, or null if there is none. */
export function rerunCommandOf({ check, outcome, replayFile }: CiResult): string | null {
  if (outcome.kind !== "violated") return null;
  if (replayFile !== null) return commandOnFile("minos replay", replayFile, outcome.plan ?? {});
  return outcome.again ?? (check.file === null ? null : commandOfRegression(dirname(check.file)));
}

const worstFirst = [
  "violated",
  "crashed",
  "suspect",
  "ineffective",
  "fixed",
  "undecided",
  "starved",
  "skipped",
  "parked",
  "passed",
] as const;

/** Sorts the worst outcome first, and then the smallest run, which is easiest to understand. */
export const inOrder = (results: readonly CiResult[]): readonly CiResult[] =>
  results.toSorted(
    ({ outcome: one }, { outcome: other }) =>
      worstFirst.indexOf(one.kind) - worstFirst.indexOf(other.kind) || operationCountOf(one) - operationCountOf(other),
  );

const operationCountOf = (outcome: Outcome): number =>
  outcome.kind === "violated" ? (outcome.unstored?.operations ?? 0) : 0;

/** The output for people. Control characters are removed. `warnings` are the rows about the set-up. */
export const ciRows = (results: readonly CiResult[], allowed = 0, warnings: readonly Row[] = []): readonly Row[] =>
  rowsOf(results, allowed, warnings).map((row) => ({ ...row, text: oneLine(row.text) }));

/** The same output with one line for each row, for the summary of a job and for --json. */
export const ciLines = (results: readonly CiResult[], allowed = 0, warnings: readonly Row[] = []): readonly string[] =>
  ciRows(results, allowed, warnings).map(({ label, text }) => `${label.padEnd(10)} ${text}`);

/** The systems that the regressions test, each once. */
const systemsOfCi = (results: readonly CheckResult[]): readonly string[] => [
  ...new Set(results.flatMap(({ check }) => check.system ?? [])),
];

const verbatim = (label: string, text: string): Row => ({ label, text, isVerbatim: true });

function rowsOf(results: readonly CiResult[], allowed: number, warnings: readonly Row[]): readonly Row[] {
  const [worst, ...others] = inOrder(results);
  const counts = [
    ...systemsOfCi(results).map((text) => ({ label: "system", text })),
    { label: "ran", text: countsOf(results) },
    ...unknownRows(unknownShareOfCi(results, allowed)),
    ...warnings,
  ];
  if (worst === undefined || exitCodeOfCi(results, allowed) === exitCodes.valid) {
    const details = inOrder(results).flatMap((result) => detailRows(result));
    return [...passedRows(results, counts), ...details, verbatim("next", "minos hunt")];
  }

  // The first rows describe the worst result in full, so it needs no further row.
  const rest = [...counts, ...others.flatMap((result) => detailRows(result))];
  const { check, outcome } = worst;
  if (outcome.kind === "violated")
    return [...violationRows(worst, outcome), ...rest, ...commandsAfterViolation(worst, outcome)];

  const title = `${check.name}: ${check.title}`;
  if (outcome.kind === "fixed") return [{ label: "FIXED", text: title }, { label: "why", text: outcome.why }, ...rest];

  const meaning =
    outcome.kind === "suspect"
      ? "the system may have a bug, although no run proves one"
      : "nothing is known to be wrong with the system, and nothing shows that it is right";
  return [
    { label: exitCodeOfOutcome(outcome) === exitCodes.crash ? "CRASH" : "UNKNOWN", text: title },
    { label: "why", text: whyOf(outcome) },
    { label: "meaning", text: meaning },
    ...rest,
    ...(check.file === null ? [] : [verbatim("rerun", commandOfRegression(dirname(check.file)))]),
  ];
}

/** The row of a check, unless it passed completely. */
function detailRows({ check, outcome }: CiResult): readonly Row[] {
  if (outcome.kind !== "passed") return [{ label: "also", text: `${check.name}: ${whyOf(outcome)}` }];
  return outcome.leftOut === undefined ? [] : [{ label: "left out", text: `${check.name}: ${outcome.leftOut}` }];
}

/** Counts the checks, as in `25 regressions: 24 passed, 1 skipped; 7 canaries: 7 passed; 50 fixed seeds`. */
function countsOf(results: readonly CiResult[]): string {
  const counts: string[] = [];
  for (const part of parts) {
    const outcomes = results.filter(({ check }) => check.part === part).map(({ outcome }) => outcome);
    if (outcomes.length > 0) counts.push(describePart(part, outcomes));
  }
  return counts.join("; ");
}

/** Regressions and canaries are counted by their outcomes, and seeds by their runs. */
function describePart(part: Part, outcomes: readonly Outcome[]): string {
  if (part !== "regressions" && part !== "canary") {
    const runs = outcomes.reduce((sum, outcome) => sum + ("runs" in outcome ? (outcome.runs ?? 0) : 0), 0);
    return `${runs} ${runs === 1 ? part.replace("seeds", "seed") : part}`;
  }

  const byKind: string[] = [];
  for (const kind of worstFirst) {
    const count = outcomes.filter((outcome) => outcome.kind === kind).length;
    if (count > 0) byKind.push(`${count} ${kind}`);
  }
  const canaries = plural(outcomes.length, "canary", "canaries");
  const total = part === "canary" ? canaries : plural(outcomes.length, "regression");
  return `${total}: ${byKind.join(", ")}`;
}

/** Formats a share as `25 %`, and a small one with a decimal, as in `2.5 %`. */
function percent(share: number): string {
  const decimals = share > 0 && share < 0.1 ? 1 : 0;
  return `${(share * 100).toFixed(decimals)} %`;
}

function unknownRows({ share, allowed }: UnknownShare): readonly Row[] {
  if (share === 0) return [];

  const rule = allowed === 0 ? "--allow-unknown permits none" : `--allow-unknown permits up to ${percent(allowed)}`;
  return [{ label: "unknown", text: `${percent(share)} of the checks have no verdict; ${rule}` }];
}

type Violated = Extract<Outcome, { kind: "violated" }>;

function violationRows({ check }: CiResult, outcome: Violated): readonly Row[] {
  const { violation, unstored, remarks = [] } = outcome;
  // The title that `minos ci add` gives a regression by default would only repeat the class.
  const title = check.title.includes(violation.class) ? "" : `: ${check.title}`;
  const place =
    outcome.isOtherBug === true
      ? `under the plan of ${check.name}, but it does not fit that bug, and is probably another`
      : `in ${check.name}${title}`;

  return [
    { label: "VIOLATION", text: `${violation.class} ${place}` },
    { label: "what", text: violation.message },
    ...(unstored === undefined ? [] : [{ label: "faults", text: unstored.faults }]),
    ...remarks.map((text) => ({ label: "seen", text })),
  ];
}

/** The report of a violation, and the command that shows the violation again. */
function commandsAfterViolation(result: CiResult, { unstored }: Violated): readonly Row[] {
  const { reportFile, replayFile } = result;
  const again = verbatim(replayFile === null ? "rerun" : "replay", rerunCommandOf(result) ?? "");

  if (reportFile !== null) return [verbatim("report", reportFile), again];
  if (unstored === undefined) return [again];
  return [{ label: "report", text: "no report could be written; the command below writes one" }, again];
}

/** The first rows of the output if all is well. `counts` are the rows that count the checks. */
function passedRows(results: readonly CiResult[], counts: readonly Row[]): readonly Row[] {
  const passed = results.filter(({ outcome }) => outcome.kind === "passed");
  const passedRegressions = passed.filter(({ check }) => check.part === "regressions").length;
  const passedCanaries = passed.filter(({ check }) => check.part === "canary").length;
  const took = seconds(results.reduce((sum, { tookMs }) => sum + tookMs, 0));

  // A known-bad build is a version of the system that still has the bug. A regression without one has not shown that
  // it still detects its bug. Its run was only repeated, so it is counted apart, and gets a line of its own.
  const onlyRepeated = passed.filter(({ check }) => check.lacksKnownBad === true);
  const detecting = passedRegressions - onlyRepeated.length;
  const allDetect =
    detecting === 1 ? "this regression still detects its" : "each of these regressions still detects its";
  const someDetect = detecting === 1 ? "1 regression still detects its" : `${detecting} regressions still detect their`;
  const whichDetect = onlyRepeated.length === 0 ? allDetect : someDetect;
  const canariesWere = passedCanaries === 1 ? "1 canary was" : `${passedCanaries} canaries were`;
  const canaries = passedCanaries === 0 ? "" : `, and ${canariesWere} detected`;
  const parkedCount = results.filter(({ outcome }) => outcome.kind === "parked").length;
  const hasOnlyRepeats = onlyRepeated.length + parkedCount > 0 && detecting === 0;
  const violations = parkedCount === 0 ? "no violation" : `no violation but ${plural(parkedCount, "parked bug")}`;

  return [
    // The heading is not "VALID". A valid verdict promises a minimum of operations and faults, which these short runs
    // need not reach.
    { label: "PASSED", text: `${plural(passedRegressions + parkedCount, "regression")} in ${took}, ${violations}` },
    ...counts,
    ...(hasOnlyRepeats ? [] : [{ label: "checked", text: `${whichDetect} known-bad build${canaries}` }]),
    ...onlyRepeated.map(({ check, outcome }) => ({ label: "repeated", text: `${check.name}: ${reasonOf(outcome)}` })),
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

function caseOf(result: CiResult): Case {
  const { check, outcome, tookMs } = result;
  const violation = outcome.kind === "violated" ? outcome.violation : null;
  return {
    group: check.part,
    name: outcome.kind === "violated" && outcome.isOtherBug === true ? `another bug, met by ${check.name}` : check.name,
    file: check.file,
    tookMs,
    state: outcome.kind === "skipped" && check.isOptional === true ? "unneeded" : caseStates[outcome.kind],
    label: violation?.class ?? outcome.kind,
    why: whyOf(outcome),
    more: [rerunCommandOf(result)].filter((command) => command !== null),
    fingerprint: violation?.fingerprint,
  };
}

/** What `minos ci` reports to the tools of CI. `allowed` is the share that may end without a verdict. */
export function resultsOfCi(results: readonly CiResult[], allowed = 0, warnings: readonly Row[] = []): Results {
  const exitCode = exitCodeOfCi(results, allowed);
  const advice = exitCode === exitCodes.valid ? null : adviceOf(results);
  return { exitCode, lines: ciLines(results, allowed, warnings), advice, cases: inOrder(results).map(caseOf) };
}

function adviceOf(results: readonly CiResult[]): string {
  const kinds = new Set(results.map(({ outcome }) => outcome.kind));
  if (kinds.has("violated"))
    return "take the folder `results` from this job's artifacts (or run the line `replay` or `rerun` on this commit), open the report, and fix the system. Do not only run the job again: a violation stays a violation.";
  if (kinds.has("suspect")) return adviceForSuspects;
  if (kinds.has("ineffective")) return "a regression no longer detects its bug. See `docs/ci.md#what-minos-ci-runs`.";
  if (kinds.has("fixed")) return 'a parked bug no longer fails. Remove "parked" from its `regression.json`.';
  if (kinds.has("starved"))
    return "the machine had too little time, which says nothing of the system. Run the job again on one that is less busy, or give it more time (`--budget`).";
  return "nothing was shown to be wrong or right. Give it more time (`--budget`), or read the reason above.";
}
