// Marks an unknown run whose problem in the system is a known bug, such as a node that sometimes hangs while it starts.
//
// Such a run has no violation, so an entry in the list of known bugs names its cause in place of a class. The entry
// may also name a line of a node's log, or an error that the clients got. It then explains only a failure to which
// this sign belongs (known-signs.ts), and a system that gets stuck in another way still fails a hunt. So does a run that
// has a second suspicion of the system, such as a read-only group beside the node that hangs, unless the list explains
// that one too.
import { causeOf, isDeath, ownerOf, type UnknownReason, type Verdict } from "../../checker/index.js";
import { runnerEvents, type History, type TimeNs } from "../../history/index.js";
import type { KnownBug } from "../prepare/known-bugs.js";
import { hasEndedWith, isEnd, Outage } from "./known-signs.js";

/** Adds the first bug that explains an unknown run to the run's first reason, which is the decisive one. */
export function withKnownCause(verdict: Verdict, bugs: readonly KnownBug[], history: History): Verdict {
  const [reason, ...others] = verdict.unknown;
  if (reason === undefined) return verdict;

  const bugOf = (suspicion: UnknownReason): KnownBug | undefined => bugOfSuspicion(suspicion, bugs, history);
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

/** The first bug that names the cause of a suspicion, and whose signs belong to that suspicion. */
export function bugOfSuspicion(
  suspicion: UnknownReason,
  bugs: readonly KnownBug[],
  history: History,
): KnownBug | undefined {
  const hasSigns = isDeath(suspicion) ? hasSignsOfDeaths : hasSignsOfOutages;
  return bugs.find((bug) => bug.causes.includes(causeOf(suspicion)) && hasSigns(bug, suspicion, history));
}

function hasSignsOfDeaths(bug: KnownBug, suspicion: UnknownReason, history: History): boolean {
  const { line, errorPattern } = bug;
  const ends = history.others
    .filter((event) => event.type === "node")
    .filter(isEnd)
    .filter(({ detail }) => detail.unknown?.cause === causeOf(suspicion));
  // A checker of the user's may report a death that no event shows, and then no sign is known to belong to it.
  if (ends.length === 0) return line === null && errorPattern === null;

  return ends.every(
    (end) =>
      (line === null || hasEndedWith(bug, end, history)) &&
      (errorPattern === null || new Outage(history, end.time).hasError(errorPattern)),
  );
}

function hasSignsOfOutages(bug: KnownBug, suspicion: UnknownReason, history: History): boolean {
  const { line, logged = [], errorPattern } = bug;
  if (line === null && errorPattern === null) return true;
  // A healthy system writes a line that also came during the boot, which has negative times.
  if (logged.some(({ timeNs }) => timeNs < 0)) return false;

  return timesOfFailure(suspicion, history).every((atNs) => {
    const outage = new Outage(history, atNs, suspicion.suspected?.replica);
    const hasLine = line === null || outage.hasSigns(bug, logged);
    return hasLine && (errorPattern === null || outage.hasError(errorPattern));
  });
}

/** The moments at which Minos has given up waiting for the system, or else the end of the run. */
function timesOfFailure({ suspected }: UnknownReason, history: History): readonly TimeNs[] {
  if (suspected !== undefined && suspected.timeNs !== null) return [suspected.timeNs];

  const timeOuts = runnerEvents(history.others, "not-settled");
  return timeOuts.length > 0 ? timeOuts.map(({ time }) => time) : [history.endNs];
}
