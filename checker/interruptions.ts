// Finds out whether a run was cut short. Such a run can still show a violation, but it is never valid.
import { runnerEvents } from "../history/index.js";
import { unknownReason } from "./common/causes.js";
import { startOfPhase } from "./common/events.js";
import type { PackedRun } from "./common/packed-run.js";
import { reasonWithEvidence, type UnknownReason } from "./common/verdict.js";

/** The cause for each value of `interruptedBy`. Any other interruption is taken for a problem of the machine. */
export const causesOfInterruptions = { client: "client-broke-contract", log: "log-cut" } as const;

/** Whether the history has the `end` event, which a run writes after its last phase. */
export const reachedEnd = ({ history }: PackedRun): boolean => startOfPhase(history.others, "end") !== null;

/**
 * The reasons why a run is incomplete: a signal, an error, or the death of the proxy that injects network faults. Empty
 * if nothing interrupted the run.
 */
export function interruptionsOf(run: PackedRun): readonly UnknownReason[] {
  const reasons: UnknownReason[] = [];

  const { interrupted = null } = run;
  if (interrupted !== null) {
    const cause = run.interruptedBy === undefined ? "cut-short" : causesOfInterruptions[run.interruptedBy];
    reasons.push(unknownReason(cause, `the run was cut short: ${interrupted}`, "interrupted"));
  }

  for (const event of run.history.others) {
    if (event.type !== "runner") continue;
    if (event.what === "interrupted" && interrupted === null) reasons.push(reasonOfEvent(event.detail, run));
    if (event.what === "proxy-died")
      reasons.push(reasonWithEvidence("test-failed", "the proxy died in mid-run", JSON.stringify(event.detail)));
  }

  const [unjudged] = reachedEnd(run) ? [] : runnerEvents(run.history.others, "live-violation");
  if (unjudged !== undefined)
    reasons.push(
      unknownReason("unjudged-violation", `the run was killed after a check saw this: ${unjudged.detail.message}`),
    );

  // If Minos itself was killed, it could not record a reason. The history then just lacks its `end` event.
  if (run.mode === "run" && !reachedEnd(run) && reasons.length === 0)
    reasons.push({ code: "interrupted", message: "the history ends in mid-run" });
  return reasons;
}

/**
 * The reason for an `interrupted` event in a run that nothing has stopped. The runner records one for each fault that
 * may still be on after the final heal. If these are changes of members that the system did not complete, as when a
 * node hangs while it joins, the problem is the system's and not the machine's.
 */
function reasonOfEvent(detail: string, { history, faults }: PackedRun): UnknownReason {
  const openChanges = faults.filter(
    ({ kind, requested, confirmedOff }) => kind.startsWith("member-") && requested !== null && confirmedOff === null,
  );
  const hasSystemMissed = openChanges.some(({ systemMissedAt }) => systemMissedAt !== undefined);
  const explainsAllEvents = runnerEvents(history.others, "interrupted").length <= openChanges.length;
  if (!hasSystemMissed || !explainsAllEvents) return reasonWithEvidence("cut-short", "the run was cut short", detail);

  const reason = reasonWithEvidence("fault-not-ended", "the system did not complete a change of its members", detail);
  return { ...reason, code: "interrupted" };
}
