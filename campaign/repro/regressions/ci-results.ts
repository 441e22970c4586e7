// The results of `minos ci` for the tools of CI.
import { exitCodes } from "../../../run/index.js";
import type { Case, Results } from "../../results/results.js";
import { againOf, bisectOf, ciLines, exitCodeOfCi, inOrder, whyOf, type CiResult } from "./ci-report.js";

const states = {
  passed: "passed",
  violated: "violated",
  crashed: "failed",
  ineffective: "unknown",
  undecided: "unknown",
  starved: "unknown",
  skipped: "skipped",
} as const;

function caseOf(result: CiResult): Case {
  const { check, outcome, tookMs } = result;
  const violation = outcome.kind === "violated" ? outcome.violation : null;
  return {
    group: check.part,
    name: check.name,
    file: check.file,
    tookMs,
    state: outcome.kind === "skipped" && check.isOptional === true ? "unneeded" : states[outcome.kind],
    label: violation?.class ?? outcome.kind,
    why: whyOf(outcome),
    more: [againOf(result) ?? [], bisectOf(result) ?? []].flat(),
    fingerprint: violation?.fingerprint,
  };
}

/** `allowed` is the share that may end without a verdict. */
export function resultsOfCi(results: readonly CiResult[], allowed = 0): Results {
  const exitCode = exitCodeOfCi(results, allowed);
  const advice = exitCode === exitCodes.valid ? null : adviceOf(results);
  return { exitCode, lines: ciLines(results, allowed), advice, cases: inOrder(results).map(caseOf) };
}

function adviceOf(results: readonly CiResult[]): string {
  const kinds = new Set(results.map(({ outcome }) => outcome.kind));
  if (kinds.has("violated"))
    return "take the folder `store` from this job's artifacts (or run the line `replay` or `rerun` on this commit), open the report, and fix the system. Do not only run the job again: a violation stays a violation.";
  if (kinds.has("ineffective"))
    return "a regression no longer detects its bug. See `docs/ci.md`, “An ineffective regression”.";
  if (kinds.has("starved"))
    return "the machine had too little time, which says nothing of the system. Run the job again on one that is less busy, or give it more time (`--budget`).";
  return "nothing was shown to be wrong or right. Give it more time (`--budget`), or read the reason above.";
}
