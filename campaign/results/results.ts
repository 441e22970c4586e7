// What a command tells the tools of CI: one form for `minos run`, `campaign`, `hunt`, `merge` and `ci`.
import { exitCodes, type ExitCode } from "../../run/index.js";

/** One thing that was tested: a run, a regression, or a whole campaign. */
export interface Case {
  readonly group: string;
  readonly name: string;
  /** The file that an annotation belongs to. */
  readonly file: string | null;
  readonly tookMs: number;
  /** Only `skipped` and `unknown` can go with exit code 0. `unneeded` is an optional case that was skipped. */
  readonly state: "passed" | "violated" | "failed" | "unknown" | "skipped" | "unneeded";
  /** The class of a violation, or another label for the state. */
  readonly label: string;
  readonly why: string;
  /** Further lines, such as the command that shows it again. */
  readonly more: readonly string[];
  readonly fingerprint?: string | undefined;
}

export interface Results {
  readonly exitCode: ExitCode;
  /** The command's closing lines. */
  readonly lines: readonly string[];
  /** What to do next, in Markdown. It quotes no system. */
  readonly advice: string | null;
  /** The worst first. */
  readonly cases: readonly Case[];
}

/** Removes control characters, so that answers cannot inject GitHub or terminal commands. */
export const oneLine = (text: string): string => text.replaceAll(/[\p{Cc}\p{Zl}\p{Zp}]+/gu, " ").trim();

export const stateOf = (exitCode: ExitCode): Case["state"] =>
  ({ 0: "passed", 1: "violated", 2: "unknown", 254: "failed", 255: "failed" } as const)[exitCode];

/** The case of the command as a whole. */
export function wholeCase(exitCode: ExitCode, why: string, more: readonly string[] = []): Case {
  const state = stateOf(exitCode);
  return { group: "command", name: "verdict", file: null, tookMs: 0, state, label: state, why, more };
}

/** The cases, and one for the exit code if none explains it. Tools show a skipped test as green. */
export function casesOf({ exitCode, cases, lines: [first = "", ...rest] }: Results): readonly Case[] {
  const isExplained = cases.some(({ state }) => state === "violated" || state === "failed" || state === "unknown");
  return exitCode === exitCodes.valid || isExplained ? cases : [wholeCase(exitCode, first, rest), ...cases];
}

export const needsAnnotation = ({ state }: Case): boolean => state !== "passed" && state !== "unneeded";

/** A command that ended with an error. */
export function resultsOfError(exitCode: ExitCode, why: string, hint: string | null): Results {
  const more = hint === null ? [] : [hint];
  return {
    exitCode,
    lines: [`NO VERDICT  ${why}`, ...more],
    advice: "Minos came to no verdict, which says nothing of the system. Remove the cause above.",
    cases: [{ ...wholeCase(exitCode, why, more), state: "failed", label: "no verdict" }],
  };
}
