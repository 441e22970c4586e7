// One crash may be reported by several violations: one for each line of its panic, and one for the node's exit. Minos reads
// the log and sees the exit independently, so their order differs between runs, and no single line stands for the bug.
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

/** The message of a crash begins with its node, as in "Node n2 exited". */
const subjectOf = ({ message }: SeenViolation): string => message.split(" ", 2).join(" ");
