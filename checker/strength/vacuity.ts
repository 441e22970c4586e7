// Finds *vacuity*: what a run was meant to test, and skipped altogether. A run is unknown, and not valid, unless
// - each planned fault was seen to begin and to end, and some operation overlapped a fault, or the load went on
//   across a restart of all nodes;
// - each key was written and read;
// - each key was read through each node at the end;
// - some transactions competed for a key, if the workload has transactions.
//
// These rules are all-or-nothing. The requirements in test-strength.ts instead ask how much was done.
import { filter, some, transactionFunction, type JsonValue, type Operation, type TimeNs } from "../../history/index.js";
import { unknownReason, type Cause } from "../common/causes.js";
import { withCommonestError } from "../common/errors.js";
import { toleratedMisses, cannotHaveEffect, wasRuledOut, type FaultSpan } from "../common/faults.js";
import type { PackedRun } from "../common/packed-run.js";
import { contendedTransactions } from "./measurements.js";
import { canonical, show } from "../common/values.js";
import { reasonWithEvidence, type UnknownReason } from "../common/verdict.js";
import { isRefusedCas, keysOf, keysRead, keysWritten, type Request } from "../common/access.js";

export type VacuityInput = Omit<PackedRun, "mode" | "initial">;

/** One reason for an unknown verdict for each breach of the rules above. */
export function findVacuity(input: VacuityInput): readonly UnknownReason[] {
  return [...faultGaps(input), ...operationGaps(input)];
}

/** The gaps that are about the operations, and not about the faults. Each of several workloads has its own. */
export function operationGaps(input: VacuityInput): readonly UnknownReason[] {
  const gaps = keyGaps(input);
  if (input.finalReads !== false) gaps.push(...finalReadGaps(input));

  if (input.history.hasFunction(transactionFunction) && contendedTransactions(input.history) === 0) {
    const message = "no committed transaction of several steps read a key while another tried to write it";
    gaps.push(vacuous("load-shows-little", message));
  }
  return gaps;
}

const vacuous = (cause: Cause, message: string): UnknownReason => unknownReason(cause, message, "vacuous");

/** A fault that stops the load overlaps no operation. It meets the work of those that came within this time before it. */
const lastJobsNs = 2e9;

/** The gaps that are about the faults. */
export function faultGaps({ faults, expectedFaults = 0, history, nodes = [] }: VacuityInput): UnknownReason[] {
  if (expectedFaults <= 0) return [];

  const gaps: UnknownReason[] = [];
  const tolerated = new Set(toleratedMisses(faults).map(({ fault }) => fault));
  // The time limit may drop trials in the middle of a plan, so the faults of trials are those that became due.
  const hasTrials = faults.some(({ trial }) => trial !== undefined);
  const expected = hasTrials
    ? faults.map(({ fault }) => fault)
    : Array.from({ length: expectedFaults }, (_, index) => index);
  for (const index of expected) {
    if (tolerated.has(index)) continue;
    const span = faults.find(({ fault }) => fault === index);
    const gap =
      span === undefined
        ? vacuous("fault-unconfirmed", `fault ${index} of the schedule was never begun`)
        : gapOfFault(span);
    if (gap !== null) gaps.push(gap);
  }

  if (faults.length > 0 && faults.every(cannotHaveEffect)) {
    const bypassed = faults.find(({ isBypassed }) => isBypassed);
    const refused = faults.find(wasRuledOut);
    if (bypassed !== undefined)
      gaps.push(withTrouble("relay-bypassed", "no fault affected a connection that the clients use", bypassed));
    else if (refused !== undefined) gaps.push(withTrouble("fault-unconfirmed", "no fault had an effect", refused));
    else gaps.push(vacuous("links-unused", "no fault affected a link that the system uses"));
  }

  const metLoad = ({ confirmedOn, healRequested, stopsLoad }: FaultSpan): boolean => {
    if (confirmedOn === null) return false;
    const fromNs = stopsLoad === true ? confirmedOn - lastJobsNs : confirmedOn;
    return history.openBetween(fromNs, healRequested ?? confirmedOn) > 0;
  };
  if (!faults.some(metLoad) && !spansRestartOfAll(history, nodes))
    gaps.push(vacuous("faults-met-no-load", "no operation overlapped a fault"));
  return gaps;
}

/**
 * Whether operations succeeded both before and after a fault that had all these nodes down at once. Such a restart
 * tests what the nodes have kept. An operation in between could only fail, so the run needs none.
 */
function spansRestartOfAll(history: VacuityInput["history"], nodes: readonly string[]): boolean {
  if (nodes.length === 0) return false;

  const hasSuccess = (isInTime: (callNs: TimeNs) => boolean): boolean =>
    some(
      history.where((index) => isInTime(history.callNs(index))),
      ({ outcome }) => outcome === "ok",
    );

  return history.others.some((event) => {
    if (event.type !== "fault" || event.stage !== "confirmed-on") return false;

    const areAllDown = nodes.every((node) => event.evidence.nodes?.[node]?.state === "exited");
    return areAllDown && hasSuccess((callNs) => callNs < event.time) && hasSuccess((callNs) => callNs > event.time);
  });
}

/** Says which stage a fault did not reach. Null if it was seen to begin and to end, or could have no effect anyway. */
function gapOfFault(span: FaultSpan): UnknownReason | null {
  if (cannotHaveEffect(span)) return null;

  const name = `fault ${span.fault} (${span.kind})`;
  if (span.trouble?.stage === "void")
    return withTrouble(span.lackedLeader ? "no-leader-known" : "fault-unconfirmed", `${name} was skipped`, span);
  if (span.confirmedOn === null)
    return withTrouble("fault-unconfirmed", `${name} was never confirmed at its target`, span);
  if (span.confirmedOff !== null) return null;

  const cause = span.systemMissedAt === undefined ? "fault-unconfirmed" : "fault-not-ended";
  return withTrouble(cause, `${name} was never seen to end`, span);
}

/** A reason whose message ends with what went wrong with the fault, if that was recorded. */
function withTrouble(cause: Cause, message: string, { trouble }: FaultSpan): UnknownReason {
  return trouble === null ? vacuous(cause, message) : reasonWithEvidence(cause, message, trouble.why);
}

/** Requires a successful write and a successful read of each key. */
function keyGaps(input: VacuityInput): UnknownReason[] {
  const { keys = [], history, setup } = input;
  const { written, read } = coveredKeys(input);

  // If no write succeeded on any key, more load would not help. So the reason then quotes the commonest error of the
  // writes, and its cause is "function-fails" instead of "keys-untouched". The same holds for reads.
  const errorOfAttempts = (keysOfAttempt: (operation: Operation) => readonly JsonValue[]): string =>
    withCommonestError(filter(history, (operation) => keysOfAttempt(operation).length > 0));
  const writeError =
    written.size > 0 ? "" : errorOfAttempts((operation) => keysWritten(operation, setup?.declared?.reads));
  const readError = read.size > 0 ? "" : errorOfAttempts(keysRead);
  const gapOf = (key: JsonValue, access: "write" | "read", error: string): UnknownReason => ({
    ...vacuous(
      error === "" ? "keys-untouched" : "function-fails",
      `key ${show(key)} has no completed ${access}${error}`,
    ),
    key,
  });

  // In a workload that a user wrote, one read may show all keys. So no read of each key is required there, and
  // `finalReadGaps` requires the final reads that the workload declares instead.
  const requiresReads = setup?.declared === undefined;
  const gaps: UnknownReason[] = [];
  for (const key of keys) {
    const text = canonical(key);
    if (!written.has(text)) gaps.push(gapOf(key, "write", writeError));
    else if (requiresReads && !read.has(text)) gaps.push(gapOf(key, "read", readError));
  }
  return gaps;
}

/** The canonical texts of the keys that successful operations have written, and of those that they have read. */
function coveredKeys({ history, setup }: VacuityInput) {
  const written = new Set<string>();
  const read = new Set<string>();
  // By key number: 1 once the key was both written and read. Its later operations are then skipped, to save time.
  const isCovered = new Uint8Array(history.keys.length);
  const mayCoverMore = (index: number): boolean =>
    history.outcome(index) === "ok" &&
    (isCovered[history.keyNumber(index)] === 0 || history.function(index) === transactionFunction);

  for (const operation of history.where(mayCoverMore)) {
    if (!isRefusedCas(operation))
      for (const key of keysWritten(operation, setup?.declared?.reads)) written.add(canonical(key));
    for (const key of keysRead(operation)) read.add(canonical(key));

    const text = canonical(operation.key);
    if (written.has(text) && read.has(text)) isCovered[history.keyNumber(operation.index)] = 1;
  }
  return { written, read };
}

const maxNamedReads = 3;

/**
 * Requires that every key was read through every node after the last heal. If a user's workload declares its final
 * reads, those requests are required in place of the keys.
 */
function finalReadGaps(input: VacuityInput): UnknownReason[] {
  const { history, nodes = [], keys = [], clientsRoute = false, onlyLeaderServes = false, setup } = input;
  // A *route* is the way that a final read must take, normally its node. If the clients choose their nodes, or only the
  // leader serves, there is just one route, so one read of each key is enough.
  const routeOf = (node: string | null): string | null => {
    if (clientsRoute) return "any node";
    return onlyLeaderServes ? "the leader" : node;
  };
  const declaredReads = setup?.declared?.finalReads;
  const toJson = (request: Request): JsonValue => [request.function, request.key, request.input];

  const finalReads = [...history.where((index) => history.phase(index) === "final-read")];
  // Each entry is a route, followed by its target: the key that was read, or the whole request if requests are
  // declared.
  const answered = new Set<string>();
  for (const operation of finalReads) {
    const { outcome, node } = operation;
    if (outcome !== "ok" || (node === null && !clientsRoute)) continue;
    const targets = declaredReads === undefined ? keysOf(operation) : [toJson(operation)];
    for (const target of targets) answered.add(`${routeOf(node)} ${canonical(target)}`);
  }

  const requiredRoutes = new Set(clientsRoute ? [routeOf(null)] : nodes.map(routeOf));
  const requiredTargets = declaredReads?.map(toJson) ?? keys;
  const missing: string[] = [];
  for (const route of requiredRoutes) {
    for (const target of requiredTargets)
      if (!answered.has(`${route} ${canonical(target)}`)) missing.push(`${show(target)} through ${route}`);
  }
  if (missing.length === 0) return [];

  const named = missing.slice(0, maxNamedReads).join(", ");
  const more = missing.length > maxNamedReads ? `, and ${missing.length - maxNamedReads} more` : "";
  const error = withCommonestError(finalReads);
  return [vacuous("final-reads-missing", `the final reads are incomplete: ${named}${more}${error}`)];
}
