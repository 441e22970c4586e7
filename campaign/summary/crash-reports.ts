// One crash may be reported by several violations: one for each line of its panic, and one for the node's exit. Minos reads
// the log and sees the exit independently, so their order differs between runs, and no single line stands for the bug.
import { nameOfCrash } from "../../run/index.js";
import type { SeenViolation } from "../batch/run-summary.js";

/** The reports of one crash lie within this time. */
const sameCrashNs = 500e6;

/** The violations of a run that report the same crash as `failure`, with itself. Any other failure has only itself. */
export function reportsOf(failure: SeenViolation, violations: readonly SeenViolation[] = []): readonly SeenViolation[] {
  const { logLine, timeNs } = failure;
  if (logLine === undefined || timeNs == null) return [failure];

  const isOfSameCrash = (other: SeenViolation): boolean =>
    other.logLine !== undefined &&
    subjectOf(other) === subjectOf(failure) &&
    other.known?.title === failure.known?.title &&
    Math.abs((other.timeNs ?? Infinity) - timeNs) <= sameCrashNs;
  return violations.filter(isOfSameCrash);
}

/**
 * Whether the reports of two crashes show that they are different bugs. Two panics may share a line, such as that of the
 * handler which has caught them both. And Minos may have missed a report, so each crash must have a line that the other lacks.
 */
export function areDifferentCrashes(first: readonly SeenViolation[], second: readonly SeenViolation[]): boolean {
  const hasOwnLine = (reports: readonly SeenViolation[], others: readonly SeenViolation[]): boolean =>
    kindsOfLinesIn(reports).some((kind) => !kindsOfLinesIn(others).includes(kind));
  return hasOwnLine(first, second) && hasOwnLine(second, first);
}

/** The kinds of the log lines with which these violations have reported a crash, each with its place in the code. */
export const kindsOfLinesIn = (reports: readonly SeenViolation[]): readonly string[] =>
  reports.flatMap((report) => nameOfCrash(report) ?? []);

/** The message of a crash begins with its node, as in "Node n2 exited". */
const subjectOf = ({ message }: SeenViolation): string => message.split(" ", 2).join(" ");
