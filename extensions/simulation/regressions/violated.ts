// The outcome of a check of `minos ci` whose simulated run has not passed.
import type { DecisiveRun, FoundViolation, Outcome } from "../../../campaign/index.js";
import { plural } from "../../../common/index.js";
import type { HistoryEvent } from "../../../history/index.js";
import { buildOf, loadBuild } from "../../../plan/index.js";
import { silentObserver, type Plan } from "../../../run/index.js";
import { replayOf, runReplay } from "../replay/replay-file.js";
import type { JudgedSimulation } from "../run/simulate-and-judge.js";
import { scenesIn, triggersIn } from "../shrink/plan-lists.js";

export const violatedBy = (violation: FoundViolation, judged: JudgedSimulation): Outcome & { kind: "violated" } => ({
  kind: "violated",
  violation,
  ...decidedBy(judged, violation.timeNs),
});

/** Lets `minos ci` store a simulated run with its report. `timeNs` is the time of its violation, if it has one. */
export function decidedBy(judged: JudgedSimulation, timeNs: number | null = null): DecisiveRun {
  const { plan } = judged;
  const unstored = {
    faults: faultLine(timeNs, judged),
    replayFile: () => replayOf(judged),
    async store(replayPath: string, resultsFolder: string, name: string) {
      const system = await loadBuild(buildOf(plan), plan.on);
      const options = { plan: { ...plan, name }, system, resultsFolder, observer: silentObserver };
      return (await runReplay(replayPath, options)).directory.reportFile;
    },
  };
  return { plan, unstored };
}

function faultLine(timeNs: number | null, { plan, verdict, run }: JudgedSimulation): string {
  const size = `${plural(verdict.counts.operations, "operation")} on ${plural(plan.nodes, "node")}, ${plural(run.faults, "fault")}`;
  return `${faultInForce(timeNs, run.events) ?? directedFaults(plan)}; the schedule: ${size}`;
}

/** Describes the faults active at `timeNs`, else the last one before; null if there was none. */
export function faultInForce(timeNs: number | null, events: readonly HistoryEvent[]): string | null {
  const active = new Map<number, string>();
  let last: string | null = null;
  for (const event of events) {
    if (event.type !== "fault" || (timeNs !== null && event.time > timeNs)) continue;
    const description = `${event.kind} of ${event.targets.join(", ")}`;
    if (event.stage === "confirmed-on") {
      active.set(event.fault, description);
      last = description;
    } else if (event.stage === "confirmed-off") {
      active.delete(event.fault);
    }
  }

  if (active.size > 0) return `in force ${[...active.values()].join("; ")}`;
  return last === null ? null : `none in force any more, last ${last}`;
}

/**
 * Describes the faults of a simulated plan that have no fixed times: triggers, which fire on a message, and scenes,
 * which are scripted sequences of faults.
 */
function directedFaults(plan: Plan): string {
  const triggers = triggersIn.of(plan).map(({ do: action, on, what: sentOrReceived }) => {
    const message = typeof on === "string" ? on : "a rare message";
    return `${action} when ${message} is ${sentOrReceived}`;
  });
  const scenes = scenesIn.of(plan).map(({ scene }) => `the scene ${scene}`);
  const phrases = [...triggers, ...scenes];
  return phrases.length === 0 ? "none is needed" : phrases.join("; ");
}
