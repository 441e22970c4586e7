// Judges whether a program keeps Maelstrom's protocol, and whether it answers its clients.
//
// The cluster notices mistakes in the protocol while the run goes on, such as a line that is not JSON, and records them
// in the history. `checkProtocol` turns those into violations. A missing reply is different, because a fault or a busy
// machine may explain it. `checkReplies` decides whether it is a violation, an unknown result, or only a warning.
import { findLast, toArray, noReply, transactionFunction } from "../../../history/index.js";
import type { Operation } from "../../../history/index.js";
import {
  unknownReason,
  arrayOrEmpty,
  resultOf,
  withCommonestError,
  type CheckerResult,
  type FaultSpan,
  type Recorded,
  type UnknownReason,
  type Violation,
} from "../../../checker/index.js";
import { endOf, faultBetween, keylessViolation, nodeOf, type ProgramRun } from "./common.js";

/** A mistake in the protocol that the cluster recorded. */
interface RecordedMistake {
  /** The kind of the mistake, such as "no-reply". `ProtocolMistake` lists them. */
  readonly shape: string;
  readonly node: string;
  /** The operation that the mistake concerns, if any. */
  readonly operation: Operation | undefined;
  readonly violation: Violation & { readonly timeNs: number };
}

function mistakesOf({ events, operations, others = toArray(events) }: ProgramRun): readonly RecordedMistake[] {
  if (!others.some((event) => event.type === "node" && event.what === "protocol-error")) return [];

  const mistakes: RecordedMistake[] = [];
  for (const [eventIndex, event] of toArray(events).entries()) {
    if (event.type !== "node" || event.what !== "protocol-error") continue;

    // The mistake concerns the last operation that its client's thread had called before it.
    const { detail, time } = event;
    const operation = findLast(operations, ({ callEvent }) => {
      const call = events.at(callEvent);
      return callEvent < eventIndex && call?.type === "invoke" && call.thread === detail.thread;
    });

    const { mistake: shape, message } = detail;
    const involved = operation === undefined ? [] : [operation];
    const violation = { ...keylessViolation(["protocol", shape], "protocol error", involved, message), timeNs: time };
    mistakes.push({ shape, node: event.node, operation, violation });
  }
  return mistakes;
}

/** The mistakes that a busy machine can cause too. `checkReplies` judges them. */
const missingReplyShapes: readonly string[] = ["no-reply", "no-setup"];

/** Reports each recorded mistake as a violation, except for missing replies. */
export function checkProtocol(run: ProgramRun): CheckerResult {
  const certain = mistakesOf(run).filter(({ shape }) => !missingReplyShapes.includes(shape));
  return resultOf(
    "protocol",
    certain.map(({ violation }) => violation),
  );
}

/**
 * In the workloads with these models, the nodes must agree before they answer, which may rightly take long. So if a
 * type of request never gets a reply there, the result is unknown and not a violation.
 */
const modelsThatNeedAgreement: readonly unknown[] = ["cas-register", "list-append", "rw-register", "offset-log"];

/** The errors of requests that the program had no chance to answer. */
const errorsOfUnaskedNode: readonly unknown[] = ["the node is down", "the client was closed"];

/** Whether the node of a request was killed or stopped. No program can answer then. */
function metStoppedNode({ events, faults }: ProgramRun, { node, error, callNs, returnEvent }: Operation): boolean {
  const end = events.at(returnEvent ?? events.length);
  const endNs = end === undefined || end.type === "header" ? Infinity : end.time;
  const stops = faults.filter(
    ({ kind, targets }) => ["kill", "pause", "power-cut"].includes(kind) && targets.includes(node ?? ""),
  );
  return errorsOfUnaskedNode.includes(error) || faultBetween(stops, callNs, endNs) !== undefined;
}

/**
 * Finds a fault that may explain why a restarted node had not answered `init` by `untilNs`. Such a node may ask the
 * other nodes before it answers, and a fault may have kept them from replying.
 */
function faultDuringSetup({ faults }: ProgramRun, node: string, untilNs: number): FaultSpan | undefined {
  const restart = faults.findLast(
    ({ targets, healRequested }) => targets.includes(node) && (healRequested ?? Infinity) <= untilNs,
  );
  if (restart?.healRequested == null) return undefined;

  // `restart` is the fault whose end started this node again. It counts only if it also hit other nodes, which may
  // still have been starting.
  const candidates = faults.filter((fault) => fault !== restart || fault.targets.length > 1);
  return faultBetween(candidates, restart.healRequested, untilNs);
}

/** Whether a transaction read a value from a key that it had not yet written itself. */
function readsForeignWrite({ outcome, output }: Operation): boolean {
  const steps = outcome === "ok" ? arrayOrEmpty(output).map((step) => arrayOrEmpty(step)) : [];
  return steps.some(([action, key, value = null], index) => {
    const hasValue = Array.isArray(value) ? value.length > 0 : value !== null;
    if (action !== "r" || !hasValue) return false;
    return !steps.slice(0, index).some(([earlierAction, earlierKey]) => earlierAction !== "r" && earlierKey === key);
  });
}

type RunWithModel = ProgramRun & Pick<Recorded, "endedByViolation"> & { readonly model: string };

/** What the parts of `checkReplies` have found so far. */
interface Findings {
  readonly violations: Violation[];
  readonly unknownReasons: UnknownReason[];
  readonly warnings: string[];
}

const isUnanswered = ({ error }: Operation): boolean => error === noReply;

/**
 * Judges the requests that got no reply, or no successful one. A single request may go unanswered, except for an echo.
 * It is a violation if a node does not answer its setup, or if less than `requiredShare` of all requests succeed. It is
 * also one if no request of a type ever gets a reply although no fault was in the way, unless the nodes must first
 * agree.
 */
export function checkReplies(run: RunWithModel, requiredShare: number): CheckerResult {
  const operations = toArray(run.operations);
  const byFunction = Map.groupBy(operations, ({ function: name }) => name);
  const mistakes = mistakesOf(run);
  const findings: Findings = { violations: [], unknownReasons: [], warnings: [] };

  judgeSetup(run, mistakes, findings);
  for (const [name, requests] of byFunction) {
    const missingReplies = mistakes.filter(
      ({ shape, operation }) => shape === "no-reply" && operation?.function === name,
    );
    judgeMissingReplies(run, name, requests, missingReplies, findings);
  }

  // A run that a violation cut short had no time to make enough requests succeed, so it is not judged for that.
  if (run.endedByViolation !== true) {
    judgeProgress(byFunction, findings);
    // Maelstrom fails a run in which one echo does not come back.
    judgeAvailability(run, operations, run.model === "echo" ? 1 : requiredShare, findings);
  }

  const { violations, unknownReasons, warnings } = findings;
  return { ...resultOf("replies", violations, undefined, unknownReasons), warnings };
}

/** A node must answer `init` and `topology`, unless a fault may have been in its way. */
function judgeSetup(run: ProgramRun, mistakes: readonly RecordedMistake[], findings: Findings): void {
  for (const { node, violation } of mistakes.filter(({ shape }) => shape === "no-setup")) {
    const fault = faultDuringSetup(run, node, violation.timeNs);
    if (fault === undefined) {
      findings.violations.push(violation);
      continue;
    }

    const message = `${violation.message} A ${fault.kind} may have been in its way.`;
    findings.unknownReasons.push({
      ...unknownReason("fault-not-ended", message, "vacuous"),
      advice:
        "make each node answer init without waiting for the other nodes, or make it ask them again until they answer",
    });
  }
}

/** Judges the requests of the function `name` that got no reply. */
function judgeMissingReplies(
  { faults, model }: RunWithModel,
  name: string,
  requests: readonly Operation[],
  missingReplies: readonly RecordedMistake[],
  findings: Findings,
): void {
  // A missing reply that no fault can explain, because none was in force while its request was open.
  const faultFree = missingReplies.find(
    ({ operation, violation }) =>
      operation !== undefined && faultBetween(faults, operation.callNs, violation.timeNs) === undefined,
  );
  const violation = (faultFree ?? missingReplies[0])?.violation;
  if (violation === undefined) return;

  const isNeverAnswered = requests.every(isUnanswered);
  const isReplyRequired = model === "echo" || (isNeverAnswered && !modelsThatNeedAgreement.includes(model));
  if (faultFree !== undefined && isReplyRequired) {
    findings.violations.push(violation);
  } else if (isNeverAnswered) {
    findings.unknownReasons.push({
      ...unknownReason("operations-time-out", violation.message, "nothing-to-judge"),
      advice: `make sure that the nodes answer each ${name}; minos trace shows where a request gets stuck`,
    });
  } else if (faultFree !== undefined) {
    const count = requests.filter(isUnanswered).length;
    findings.warnings.push(`${count} of ${requests.length} requests of one type got no reply. ${violation.message}`);
  }
}

/** The result is unknown if a function only got errors, or if no transaction saw another. */
function judgeProgress(byFunction: ReadonlyMap<string, readonly Operation[]>, { unknownReasons }: Findings): void {
  for (const [name, requests] of byFunction) {
    // A request that got a reply. If no request succeeded, that reply is an error.
    const refused = requests.find((request) => !isUnanswered(request));
    if (refused === undefined || requests.some(({ outcome }) => outcome === "ok")) continue;

    const message = `no ${name} succeeded; ${nodeOf(refused)} answered with ${refused.error ?? "an error"}`;
    unknownReasons.push(unknownReason("function-fails", message));
  }

  if (byFunction.get(transactionFunction)?.some(readsForeignWrite) === false) {
    unknownReasons.push({
      ...unknownReason("no-observation", "no transaction read what another one wrote", "vacuous"),
      advice:
        "make sure that a transaction sees what earlier ones wrote; if that is already so, use fewer keys or raise --rate",
    });
  }
}

/** Requires that `share` of the requests succeed. Failures on a node that was down do not count. */
function judgeAvailability(run: ProgramRun, operations: readonly Operation[], share: number, findings: Findings): void {
  const counted = operations.filter((operation) => operation.outcome === "ok" || !metStoppedNode(run, operation));
  const failed = counted.filter(({ outcome }) => outcome !== "ok");
  const [first] = failed;
  const isBelowShare = counted.length - failed.length < share * counted.length;
  if (first === undefined || !isBelowShare) return;

  const fault = faultBetween(run.faults, first.callNs, first.returnNs ?? first.callNs);
  const during = fault === undefined ? "" : `, during a ${fault.kind}`;
  const demand = share === 1 ? "all" : `${share * 100} %`;
  const commonestError = withCommonestError(failed);
  const summary = `${failed.length} of ${counted.length} requests did not succeed, and ${demand} must${commonestError}.`;
  const firstError = first.error ?? "no reply";
  const example = `The first was the ${first.function} through ${nodeOf(first)} at ${endOf(first)}${during}: ${firstError}.`;
  const message = `${summary} ${example}`;
  findings.violations.push(keylessViolation(["replies", "share"], "unavailable", [first], message));
}
