// Marks an unknown run whose problem in the system is a known bug, such as a node that sometimes hangs while it starts.
//
// Such a run has no violation, so an entry in the list of known bugs names its cause in place of a class. The entry
// may also name a line of a node's log, or an error that the clients got. It then explains only the runs that have
// this sign, and a system that gets stuck in another way still fails a hunt.
import { causeOf, type Verdict } from "../../checker/index.js";
import type { KnownBug } from "../prepare/known-bugs.js";

/** Adds the first bug that explains an unknown run to the run's first reason, which is the decisive one. */
export function withKnownCause(verdict: Verdict, bugs: readonly KnownBug[]): Verdict {
  const [reason, ...others] = verdict.unknown;
  if (reason === undefined) return verdict;

  const bug = bugs.find((entry) => entry.causes.includes(causeOf(reason)) && hasSignsOf(entry, verdict));
  if (bug === undefined) return verdict;

  const { title, link, isAccepted } = bug;
  return {
    ...verdict,
    unknown: [{ ...reason, known: { title, link, isAccepted } }, ...others],
    summary: `Known bug: ${title} (${link}). ${verdict.summary}`,
  };
}

function hasSignsOf({ line, loggedNs = [], errorPattern }: KnownBug, { errors = [] }: Verdict): boolean {
  // A healthy system writes a line that also came during the boot, which has negative times.
  const hasLine = line === null || (loggedNs.length > 0 && loggedNs.every((timeNs) => timeNs >= 0));
  return hasLine && (errorPattern === null || errors.some(({ reason }) => errorPattern.test(reason)));
}
