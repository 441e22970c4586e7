// GitHub annotations and the job summary of `minos ci`.
import { exitCodes } from "../../run/index.js";
import {
  againOf,
  bisectOf,
  ciLines,
  exitCodeOfCi,
  inOrder,
  needsAnnotation,
  labelOf,
  whyOf,
  type CiResult,
} from "./ci-report.js";

const escapeData = (text: string): string =>
  text.replaceAll("%", "%25").replaceAll("\r", "%0D").replaceAll("\n", "%0A");
const escapeProperty = (text: string): string => escapeData(text).replaceAll(":", "%3A").replaceAll(",", "%2C");

/** Workflow commands that GitHub shows beside the files. */
export function annotationsOf(results: readonly CiResult[], toUri: (path: string) => string): readonly string[] {
  return inOrder(results)
    .filter(needsAnnotation)
    .map((result) => {
      const { trial, outcome } = result;
      const level = outcome.kind === "violated" || outcome.kind === "crashed" ? "error" : "warning";
      const file = trial.file === null ? "" : `file=${escapeProperty(toUri(trial.file))},`;
      const text = escapeData([whyOf(outcome), againOf(result) ?? [], bisectOf(result) ?? []].flat().join("\n"));
      return `::${level} ${file}title=${escapeProperty(`${trial.name}: ${labelOf(outcome)}`)}::${text}`;
    });
}

/** Longer than any run of backticks in the text, so that nothing in it ends the block. */
function fenceFor(text: string): string {
  const longest = Math.max(2, ...Array.from(text.matchAll(/`+/g), ([run]) => run.length));
  return "`".repeat(longest + 1);
}

/** Markdown for `$GITHUB_STEP_SUMMARY`. */
export function jobSummaryOf(results: readonly CiResult[], allowed = 0): string {
  const lines = ciLines(results, allowed);
  const fence = fenceFor(lines.join("\n"));
  const next = nextSteps(results, exitCodeOfCi(results, allowed) === exitCodes.valid);
  return ["### minos ci", "", `${fence}text`, ...lines, fence, "", ...(next === null ? [] : [next, ""])].join("\n");
}

/** Advice for the reader; null if there is nothing to do. */
function nextSteps(results: readonly CiResult[], holds: boolean): string | null {
  if (holds) return null;
  const kinds = new Set(results.map(({ outcome }) => outcome.kind));
  if (kinds.has("violated"))
    return "**What to do:** take the folder `store` from this job's artifacts (or run the replay line on this commit: it gives the same run, byte for byte), open the report, and fix the system. Do not only run the job again: a violation stays a violation.";
  if (kinds.has("ineffective"))
    return "**What to do:** a regression no longer detects its bug. See `docs/ci.md`, “An ineffective regression”.";
  if (kinds.has("starved"))
    return "**What to do:** the machine had too little time, which says nothing of the system. Run the job again on one that is less busy, or give it more time (`--budget`).";
  return "**What to do:** nothing was shown to be wrong or right. Give it more time (`--budget`), or read the reason above.";
}
