// What a command tells the tools of CI. `minos run`, `campaign`, `hunt`, `merge` and `ci` all describe their end as
// `Results`, a list of test cases. `files.ts` and `github.ts` then write that as JUnit, as SARIF, or for GitHub.
import { exitCodes, type ExitCode } from "../../run/index.js";

/** One thing that was tested: a run, a regression, or a whole campaign. */
export interface Case {
  /** The heading under which tools list the case, such as `runs` or `regressions`. */
  readonly group: string;
  readonly name: string;
  /** The file beside which GitHub shows an annotation about the case, if there is one. */
  readonly file: string | null;
  readonly tookMs: number;
  /**
   * `failed` is an error that prevented a verdict, and `unneeded` an optional case that was skipped.
   * A command with `skipped` or `unknown` cases may still end with the exit code 0.
   */
  readonly state: "passed" | "violated" | "failed" | "unknown" | "skipped" | "unneeded";
  /** The class of a violation, or another label for the state. */
  readonly label: string;
  /** One sentence about the result. */
  readonly why: string;
  /** Further lines, such as the command that repeats the case. */
  readonly more: readonly string[];
  readonly fingerprint?: string | undefined;
}

export interface Results {
  readonly exitCode: ExitCode;
  /** The lines with which the command sums up its result for the user. */
  readonly lines: readonly string[];
  /** What to do next, in Markdown. It never contains text from the system under test, and so needs no escaping. */
  readonly advice: string | null;
  /** The cases, the worst first. */
  readonly cases: readonly Case[];
}

/** What to do about a run that is unknown for a reason in the system. */
export const adviceForSuspects =
  "the system may have a bug, although no run proves one. Read the reason above, and open the report in the folder `results` of this job's artifacts. Do not only run the job again. See `docs/verdict.md#whose-problem-it-is`.";

/** Replaces line breaks and control characters by spaces, so that a quoted answer cannot inject a command of GitHub. */
export const oneLine = (text: string): string => text.replaceAll(/[\p{Cc}\p{Zl}\p{Zp}]+/gu, " ").trim();

/** A label and its text. The terminal wraps the text, unless it is a command or a path, which people copy. */
export interface Row {
  readonly label: string;
  readonly text: string;
  readonly isVerbatim?: true;
}

/** The state of a case that has ended with this exit code. */
export const stateOf = (exitCode: ExitCode): Case["state"] =>
  ({ 0: "passed", 1: "violated", 2: "unknown", 254: "failed", 255: "failed" } as const)[exitCode];

/** The case of the command as a whole. */
export function wholeCase(exitCode: ExitCode, why: string, more: readonly string[] = []): Case {
  const state = stateOf(exitCode);
  return { group: "command", name: "verdict", file: null, tookMs: 0, state, label: state, why, more };
}

/**
 * The cases, with one more for the whole command if it did not pass and no case shows that.
 * Otherwise a command whose cases were all skipped would look green.
 */
export function casesOf({ exitCode, cases, lines: [first = "", ...rest] }: Results): readonly Case[] {
  const isExplained = cases.some(({ state }) => state === "violated" || state === "failed" || state === "unknown");
  return exitCode === exitCodes.valid || isExplained ? cases : [wholeCase(exitCode, first, rest), ...cases];
}

export const needsAnnotation = ({ state }: Case): boolean => state !== "passed" && state !== "unneeded";

/** The results of a command that ended with an error. */
export function resultsOfError(exitCode: ExitCode, why: string, hint: string | null): Results {
  const more = hint === null ? [] : [hint];
  return {
    exitCode,
    lines: [`NO VERDICT  ${why}`, ...more],
    advice:
      "Minos came to no verdict, so this result says nothing about your system. Correct the problem that is named above, and run the job again.",
    cases: [{ ...wholeCase(exitCode, why, more), state: "failed", label: "no verdict" }],
  };
}
