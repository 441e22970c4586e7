// Marks an unknown run whose problem in the system is a known bug, such as a node that sometimes hangs while it starts.
//
// Such a run has no violation, so an entry in the list of known bugs names its cause in place of a class. The entry
// may also name a line of a node's log, or an error that the clients got. It then explains only the runs that have
// this sign, and a system that gets stuck in another way still fails a hunt. So does a run that has a second suspicion
// of the system, such as a read-only group beside the node that hangs, unless the list explains that one too.
import { causeOf, ownerOf, type UnknownReason, type Verdict } from "../../checker/index.js";
import type { KnownBug } from "../prepare/known-bugs.js";

/** Adds the first bug that explains an unknown run to the run's first reason, which is the decisive one. */
export function withKnownCause(verdict: Verdict, bugs: readonly KnownBug[]): Verdict {
  const [reason, ...others] = verdict.unknown;
  if (reason === undefined) return verdict;

  const bugOf = (suspicion: UnknownReason): KnownBug | undefined =>
    bugs.find((entry) => entry.causes.includes(causeOf(suspicion)) && hasSignsOf(entry, verdict));
  const bug = bugOf(reason);
  if (bug === undefined) return verdict;

  const { title, link } = bug;
  const further = others.filter((other) => ownerOf(other) === "system" && !isConsequence(other, verdict.unknown));
  const unexplained = further.find((suspicion) => bugOf(suspicion) === undefined);
  if (unexplained !== undefined) {
    const note = `The known bug "${title}" does not explain the further cause ${causeOf(unexplained)}.`;
    return { ...verdict, summary: `${note} ${verdict.summary}` };
  }

  const isAccepted = bug.isAccepted && further.every((suspicion) => bugOf(suspicion)?.isAccepted === true);
  return {
    ...verdict,
    unknown: [{ ...reason, known: { title, link, isAccepted } }, ...others],
    summary: `Known bug: ${title} (${link}). ${verdict.summary}`,
  };
}

/** Whether a suspicion only says that Minos waited in vain for something that another reason names. */
function isConsequence(suspicion: UnknownReason, reasons: readonly UnknownReason[]): boolean {
  const causes = new Set(reasons.map(causeOf));
  if (causeOf(suspicion) === "fault-not-ended") return causes.has("node-not-back");
  if (causeOf(suspicion) !== "not-settled") return false;
  return causes.has("node-not-back") || causes.has("stopped-working") || causes.has("fault-not-ended");
}

function hasSignsOf({ line, loggedNs = [], errorPattern }: KnownBug, { errors = [] }: Verdict): boolean {
  // A healthy system writes a line that also came during the boot, which has negative times.
  const hasLine = line === null || (loggedNs.length > 0 && loggedNs.every((timeNs) => timeNs >= 0));
  return hasLine && (errorPattern === null || errors.some(({ reason }) => errorPattern.test(reason)));
}
