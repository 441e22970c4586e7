// The one judge of progress (run/README.md#one-rule-for-progress).
//
// Whatever has not recovered gets one of four meanings here, so that the same excuses hold for all of it:
//
//   the system has not promised to recover from these faults   ►  unknown, and the test's set-up must change
//   something else may explain it, or it was tried too little  ►  unknown, for a reason in the system
//   nobody has stated the bound that it has missed             ►  unknown, with the suspected violation
//   none of these                                              ►  a violation
//
// A busy machine excuses such a violation later, like every missed time bound (../downgrade.ts).
import { formatDuration } from "../../common/index.js";
import { runnerEvents, type History, type NodeEvent, type RunnerEvent } from "../../history/index.js";
import { rowOfCause, unknownReason, type Cause } from "../common/causes.js";
import type { Checker } from "../common/checker.js";
import { causeOfExcuse, excuseFor, isNodeExcused } from "../common/excuses.js";
import type { PackedRun } from "../common/packed-run.js";
import { overdueReason, resultOf, systemViolation } from "../common/verdict.js";
import type { CheckerResult, UnknownReason, Violation } from "../common/verdict.js";
import { seconds } from "../explain/moments.js";

/** Something that has stood still for its bound, although all faults were healed. */
export interface SuspectedStall {
  /** What was seen, as a sentence without its capital letter and its full stop. */
  readonly seen: string;
  /** What the stall is if nothing excuses it. */
  readonly violation: Violation;
  /** Why the evidence alone is not certain enough for a violation. */
  readonly doubt?: string | null | undefined;
  /** Present if the stall breaks no promise. The advice replaces the usual one, which is to state the bound. */
  readonly unpromised?: { readonly advice?: string } | undefined;
  /** The node, if the stall concerns only that node's copies. */
  readonly replica?: string | undefined;
  /** Whether a node hangs while it starts. */
  readonly isOfStart?: boolean;
}

export function judgeStall(stall: SuspectedStall, run: PackedRun): Violation | UnknownReason {
  const { seen, violation, unpromised, isOfStart = false } = stall;
  const nodes = nodesBehind(stall, run);
  const excuse = excuseFor(run.excuses ?? [], {
    needs: "recovery",
    timeNs: violation.timeNs,
    nodes,
    key: violation.key,
  });
  // An excuse whose cause lies in the system is only a doubt, which leaves the run a suspect.
  if (excuse !== undefined && rowOfCause(causeOfExcuse(excuse)).owner !== "system")
    return { ...unknownReason(causeOfExcuse(excuse), `${seen}, but ${excuse.why}`), isDowngraded: true };

  const doubt = stall.doubt ?? excuse?.why ?? whyNodeIsMissing(run);
  const cause: Cause = isOfStart ? "node-not-back" : "stopped-working";
  if (doubt !== null) return unknownReason(cause, `${seen}, which is no certain violation, because ${doubt}`);

  return unpromised === undefined ? violation : { ...overdueReason(violation, seen), ...unpromised };
}

/** The result of a checker whose findings `judgeStall` has made. */
export function resultOfStalls(
  checker: string,
  findings: readonly (Violation | UnknownReason)[],
  details?: CheckerResult["details"],
): CheckerResult {
  const violations = findings.filter((finding) => "class" in finding);
  const reasons = findings.filter((finding) => "code" in finding);
  return { ...resultOf(checker, violations, details, reasons), isBoundByTime: true };
}

/** Any node may hold up what clients ask for, but only its own groups can hold up a replica. */
function nodesBehind({ replica }: SuspectedStall, { excuses = [], groups = [] }: PackedRun): readonly string[] {
  if (replica === undefined) return excuses.flatMap(({ nodes = [] }) => nodes);
  return [replica, ...groups.flatMap(({ members }) => (members.includes(replica) ? members : []))];
}

/** Whether a node need not serve or catch up at all, because a fault has damaged it or removed it from its group. */
export const isOutOfService = (node: string, { excuses = [] }: PackedRun): boolean =>
  isNodeExcused(excuses, node, "everything");

/** The latest start or exit of each node that has had one. */
export function latestStartsAndExits({ others }: History): ReadonlyMap<string, NodeEvent> {
  const events = others.filter((event) => event.type === "node");
  const changes = events.filter(({ what }) => what === "started" || what === "exited");
  return new Map(changes.map((event) => [event.node, event]));
}

/** Names a node that is down at the end of the run, because it crashed or could not be started. Others may need it. */
function whyNodeIsMissing({ history, faults }: PackedRun): string | null {
  const unended = faults.filter(({ requested, confirmedOff }) => requested !== null && confirmedOff === null);
  const isMissing = ({ node, what, expected }: NodeEvent): boolean =>
    what === "exited" && (!expected || unended.some(({ targets }) => targets.includes(node)));

  const missing = [...latestStartsAndExits(history).values()].find(isMissing);
  return missing === undefined ? null : `${missing.node} was down`;
}

/** Tells the judge what the events `stalled` of one subject mean. Whoever records such events brings their subject. */
export interface ProgressSubject {
  /** The field `of` of those events, which also ends the fingerprint of their violations. */
  readonly name: string;
  /** Returns null if another checker reports the stall. */
  describe(stall: RunnerEvent<"stalled">, run: PackedRun): StallDescription | null;
}

export interface StallDescription extends Pick<SuspectedStall, "seen" | "doubt"> {
  /** The class of the violation. */
  readonly class: string;
  /** Present if such a stall breaks no promise, whatever the bound. The run is then a suspect, with this advice. */
  readonly advice?: string;
}

/** The position in a node's digest has stayed the same, while that of another replica has changed. */
export const replicaSubject: ProgressSubject = {
  name: "replica",
  describe: ({ detail }) => ({
    class: "stuck replica",
    seen: `the replica on ${detail.node} stayed at one position while another went on`,
  }),
};

const checkerName = "progress";

/** The checker of a run's events `stalled`, or none if the run has none. */
export function stallCheckers(run: PackedRun, furtherSubjects: readonly ProgressSubject[]): readonly Checker[] {
  const stalls = runnerEvents(run.history.others, "stalled");
  if (stalls.length === 0) return [];

  const subjects = [replicaSubject, ...furtherSubjects];
  const findings = () => stalls.flatMap((stall) => judgeRecordedStall(stall, subjects, run) ?? []);
  return [{ name: checkerName, check: () => resultOfStalls(checkerName, findings()) }];
}

function judgeRecordedStall(
  stall: RunnerEvent<"stalled">,
  subjects: readonly ProgressSubject[],
  run: PackedRun,
): Violation | UnknownReason | null {
  const { time, detail } = stall;
  const { of, began_ns: beganNs, well_ns: wellNs = beganNs } = detail;
  const period = `from ${seconds(beganNs)} to ${seconds(time)}`;

  // A stall that nobody can explain must still keep the run from being valid.
  const subject = subjects.find(({ name }) => name === of);
  if (subject === undefined) return unknownReason("overdue", `Minos waited in vain for "${of}", ${period}`);

  const description = subject.describe(stall, run);
  if (description === null) return null;

  const { advice } = description;
  const seen = `${description.seen}, ${period}`;
  const hasHadFault = run.faults.some(({ confirmedOn }) => confirmedOn !== null);
  const doubt = hasHadFault || advice !== undefined ? description.doubt : "no fault came before it";

  const isPromised = detail.is_bound_assumed !== true && advice === undefined;
  const unpromised = isPromised ? undefined : { ...(advice !== undefined && { advice }) };
  const promise = isPromised ? `, and the system must recover within ${formatDuration(detail.bound_ms)}` : "";
  const message = `${seen.charAt(0).toUpperCase()}${seen.slice(1)}. All faults were healed${promise}.`;
  const window = { fromNs: wellNs, likelyNs: wellNs, toNs: beganNs };
  const violation = { ...systemViolation(description.class, checkerName, of, time, message), window };

  return judgeStall({ seen, violation, doubt, unpromised, replica: detail.node }, run);
}
