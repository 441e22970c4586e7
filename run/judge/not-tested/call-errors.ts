// When a failed file call counts as a test of the system's error handling.
//
// A `crash-point` fault can make a write, a rename or a sync fail. A system with a bug ignores the error and
// acknowledges the write anyway. To show that, the error must have kept bytes from a file, the node must acknowledge
// several writes before it is killed, and the other replicas must not hide the loss.
//
// Many correct systems end at such an error, before they acknowledge anything. No read can then show a loss, and none
// has to: a node that ends by itself has not ignored the error.
//
// A failed read endangers the old data instead, which a node may discard even just before it ends.
import type { FaultSpan } from "../../../checker/index.js";
import { isReadPoint } from "../../../cluster/index.js";
import { nodeEvents, type FileChange } from "../../../history/index.js";
import { whyMostReplicasNotHit, whyReplicasHideLoss, whyTooFewWritesAfterError } from "./fault-rules.js";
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
  // Such a fault sends the stop signal to a node that has taken writes, so its exit proves nothing.
  const hasTakenWrites = (facts.evidenceAt(fault, "confirmed-on").nodes?.[node]?.writes_after_error ?? 0) > 0;
  if (hasTakenWrites && facts.specOf(fault, "crash-point")?.stop === "terminate") return false;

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
  return whyOutcomeUnseen(candidate) ?? whyMostReplicasNotHit(candidate);
}

/** After its error, a node must either end by itself or acknowledge several writes. */
function whyOutcomeUnseen(candidate: Candidate): Rejection | null {
  return hasEndedByItself(candidate) ? null : whyTooFewWritesAfterError(candidate, "confirmed-on");
}

export function whyFailedReadNotTested(candidate: Candidate): Rejection | null {
  const { fault, node, facts } = candidate;
  const readers = fault.targets.filter((target) => isReadPoint(failedPointOf(facts, fault, target)));
  if (!readers.includes(node)) return { why: `no read, open or listing of ${node} failed` };
  return whyOutcomeUnseen(candidate) ?? whyReplicasHideLoss(candidate, readers);
}

/** The observed reads, opens and listings that still lack a test. */
export function pointsWithoutFailedRead(facts: RunFacts): readonly string[] {
  const { observedPoints = [] } = facts.input;
  return observedPoints.filter((point) => isReadPoint(point) && errorFaultsAt(facts, point).length === 0);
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
  const changes = observedPoints.filter((point) => !isAtCall(point, "log") && !isReadPoint(point));
  return changes.filter((point) => !isAtCall(point, "sync") && !isTried(point));
}

/** The name of a crash point begins with its call, as in "sync wal/#.log". A point at a log line begins with "log". */
const isAtCall = (point: string, call: "write" | "sync" | "log"): boolean => point.startsWith(`${call} `);

/** The point at which the fault has made a call of the node fail, if it has. */
function failedPointOf(facts: RunFacts, fault: FaultSpan, node: string): string | undefined {
  const evidence = facts.evidenceAt(fault, "confirmed-on").nodes?.[node];
  return evidence?.writes_after_error === undefined ? undefined : (evidence.crash_point ?? undefined);
}

/** The faults that made a call at this crash point fail, and saw what the node made of that. */
function errorFaultsAt(facts: RunFacts, point: string): readonly FaultSpan[] {
  const isTestAt = (fault: FaultSpan, node: string): boolean =>
    failedPointOf(facts, fault, node) === point && whyOutcomeUnseen({ fault, node, facts }) === null;
  return facts.input.faults.filter(
    (fault) => fault.kind === "crash-point" && fault.targets.some((node) => isTestAt(fault, node)),
  );
}

/** The ways in which the fault has changed the node's files. */
function fileChangesOf(facts: RunFacts, fault: FaultSpan, node: string): readonly FileChange["what"][] {
  const changes = facts.evidenceAt(fault, "confirmed-on").nodes?.[node]?.files ?? [];
  return changes.map((change) => change.what);
}
