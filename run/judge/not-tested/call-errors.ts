// When a failed file call counts as a test of the system's error handling.
//
// A `crash-point` fault can make a write, a rename or a sync fail. A system with a bug ignores the error and
// acknowledges the write anyway. To show that, the error must have kept bytes from a file, the node must live on for
// a while (the fault's `live_ms`) before it is killed, and the other replicas must not hide the loss.
//
// Many correct systems end at such an error, before they acknowledge anything. No read can then show a loss, and none
// has to: a node that ends by itself has not ignored the error.
import type { FaultSpan } from "../../../checker/index.js";
import { nodeEvents, type FileChange } from "../../../history/index.js";
import { whyMostReplicasNotHit } from "./fault-rules.js";
import type { Candidate, LossRule, Rejection } from "./rule.js";
import { isDuring, type RunFacts } from "./run-facts.js";

/** The loss that an error can cause. An error cannot take what was stored before its fault began. */
export const lossByError: LossRule = {
  sinceNs: ({ fault }) => fault.requested ?? 0,
  ignoresKeysKeptElsewhere: true,
  isAverted: hasEndedByItself,
};

/** Whether the node ended during the fault, and not by the SIGKILL with which the fault would have ended it. */
function hasEndedByItself({ fault, node, facts }: Candidate): boolean {
  const exits = nodeEvents(facts.input.history.others, "exited");
  const lastExit = exits.findLast((exit) => exit.node === node && isDuring(fault, exit.time));
  if (lastExit === undefined) return false;

  const { code, signal } = lastExit.detail;
  return signal === null ? code !== null && code !== codeAfterSigkill : signal !== "SIGKILL";
}

/** A shell or an init process exits with this code if its child gets SIGKILL. */
const codeAfterSigkill = 137;

export function whyFailedWriteNotTested(candidate: Candidate): Rejection | null {
  return whyErrorNotTested(candidate, ["write-failed", "short"]);
}

export function whyFailedSyncNotTested(candidate: Candidate): Rejection | null {
  return whyErrorNotTested(candidate, ["sync-failed"]);
}

function whyErrorNotTested(candidate: Candidate, errors: readonly FileChange["what"][]): Rejection | null {
  const { fault, node, facts } = candidate;
  const hadError = fileChangesOf(facts, fault, node).some((change) => errors.includes(change));
  if (!hadError) return { why: `no such error kept bytes from a file of ${node}` };
  if (hasEndedByItself(candidate)) return null;
  if (!letsNodeLiveOn(facts, fault)) return { why: "it has no live_ms" };
  return whyMostReplicasNotHit(candidate);
}

/**
 * The observed crash points at syncs that still lack a test. A test is a fault that makes the sync fail, lets the node
 * live on for a while, and then cuts its power.
 */
export function pointsWithoutFailedSync(facts: RunFacts): readonly string[] {
  const endsInPowerCut = (fault: FaultSpan): boolean => facts.specOf(fault, "crash-point")?.power_cut === true;
  const isTried = (point: string): boolean => errorFaultsAt(facts, point).some(endsInPowerCut);

  const { observedPoints = [] } = facts.input;
  return observedPoints.filter((point) => isAtCall(point, "sync") && !isTried(point));
}

/**
 * The observed crash points at changes of files, other than syncs, that still lack a test. A test is a fault that makes
 * the call fail, and lets the node live on for a while.
 */
export function pointsWithoutFailedWrite(facts: RunFacts): readonly string[] {
  const isTried = (point: string): boolean => {
    const faults = errorFaultsAt(facts, point);
    if (!isAtCall(point, "write")) return faults.length > 0;

    // Many libraries hide a short write by writing the rest themselves, so it may never reach the system's error
    // handling. A point at a write therefore needs both a short write and a failed one.
    const changes = faults.flatMap((fault) => fault.targets.flatMap((node) => fileChangesOf(facts, fault, node)));
    return changes.includes("short") && changes.includes("write-failed");
  };

  const { observedPoints = [] } = facts.input;
  return observedPoints.filter((point) => !isAtCall(point, "log") && !isAtCall(point, "sync") && !isTried(point));
}

/** The name of a crash point begins with its call, as in "sync wal/#.log". A point at a log line begins with "log". */
const isAtCall = (point: string, call: "write" | "sync" | "log"): boolean => point.startsWith(`${call} `);

function letsNodeLiveOn(facts: RunFacts, fault: FaultSpan): boolean {
  return (facts.specOf(fault, "crash-point")?.live_ms ?? 0) > 0;
}

/** The faults at this crash point that let their node live on. */
function errorFaultsAt(facts: RunFacts, point: string): readonly FaultSpan[] {
  return facts.input.faults.filter(
    (fault) => letsNodeLiveOn(facts, fault) && facts.specOf(fault, "crash-point")?.point === point,
  );
}

/** The ways in which the fault has changed the node's files. */
function fileChangesOf(facts: RunFacts, fault: FaultSpan, node: string): readonly FileChange["what"][] {
  const changes = facts.evidenceAt(fault, "confirmed-on").nodes?.[node]?.files ?? [];
  return changes.map((change) => change.what);
}
