// Whether a program keeps Maelstrom's protocol, answers its clients, and how many messages it needs.
import {
  findLast,
  noReply,
  runnerEvents,
  some,
  toArray,
  transactionFunction,
  transactionModels,
  type RunnerDetails,
} from "../../history/index.js";
import type { HistoryEvent, Operation } from "../../history/index.js";
import {
  unknownReason,
  groupBy,
  arrayOrEmpty,
  resultOf,
  withCommonestError,
  canonical,
  show,
  type CheckerResult,
  type FaultSpan,
  type Recorded,
  type UnknownReason,
  type Violation,
} from "../../checker/index.js";
import { endOf, faultBetween, mistake, nodeOf, latencyOf, answered, maxShown, type ProgramRun } from "./common.js";

/** The mistakes that the cluster recorded, each with the operation that it concerns. */
function mistakesOf({ events, operations, others = toArray(events) }: ProgramRun) {
  if (!others.some((event) => event.type === "node" && event.what === "protocol-error")) return [];
  return toArray(events).flatMap((event, at) => {
    if (event.type !== "node" || event.what !== "protocol-error") return [];
    const { detail, time } = event;
    const operation = findLast(operations, ({ callEvent }) => {
      const call = events.at(callEvent);
      return callEvent < at && call?.type === "invoke" && call.thread === detail.thread;
    });
    const { mistake: shape, message } = detail;
    const shown = operation === undefined ? [] : [operation];
    const violation = { ...mistake(["protocol", shape], "protocol error", shown, message), timeNs: time };
    return [{ shape, node: event.node, operation, violation }];
  });
}

/** A busy machine can cause these, so `checkReplies` judges them. */
const silences: readonly string[] = ["no-reply", "no-setup"];

export function checkProtocol(run: ProgramRun): CheckerResult {
  const certain = mistakesOf(run).flatMap(({ shape, violation }) => (silences.includes(shape) ? [] : [violation]));
  return resultOf("protocol", certain);
}

/** The nodes of these models must agree before they answer, which may rightly take long. */
const needAgreement: readonly unknown[] = ["cas-register", "list-append", "rw-register", "offset-log"];

const notAsked: readonly unknown[] = ["the node is down", "the client was closed"];

/** No program can answer while its process is killed or stopped. */
function metStoppedNode({ events, faults }: ProgramRun, { node, error, callNs, returnEvent }: Operation): boolean {
  const end = events.at(returnEvent ?? events.length);
  const stops = faults.filter(
    ({ kind, targets }) => ["kill", "pause", "power-cut"].includes(kind) && targets.includes(node ?? ""),
  );
  const endNs = end === undefined || end.type === "header" ? Infinity : end.time;
  return notAsked.includes(error) || faultBetween(stops, callNs, endNs) !== undefined;
}

/** A restarted node may ask the others before it answers `init`, and another fault may keep them from it. */
function faultDuringSetup({ faults }: ProgramRun, node: string, untilNs: number): FaultSpan | undefined {
  const own = faults.findLast(
    ({ targets, healRequested }) => targets.includes(node) && (healRequested ?? Infinity) <= untilNs,
  );
  if (own?.healRequested == null) return undefined;
  const others = faults.filter((fault) => fault !== own || fault.targets.length > 1);
  return faultBetween(others, own.healRequested, untilNs);
}

/** Whether a transaction read a value before it wrote that key itself. */
function readsForeignWrite({ outcome, output }: Operation): boolean {
  const steps = outcome === "ok" ? arrayOrEmpty(output).map((step) => arrayOrEmpty(step)) : [];
  return steps.some(
    ([action, key, value = null], at) =>
      action === "r" &&
      (Array.isArray(value) ? value.length > 0 : value !== null) &&
      !steps.slice(0, at).some(([earlier, same]) => earlier !== "r" && same === key),
  );
}

/**
 * A request may go unanswered. But it is a violation if no request of a type ever gets a reply,
 * although no fault was in the way, or if fewer than `share` of all requests succeed.
 */
export function checkReplies(
  run: ProgramRun & Pick<Recorded, "endedByViolation"> & { readonly model: string },
  requiredShare: number,
): CheckerResult {
  const { faults, model, endedByViolation = false } = run;
  const operations = toArray(run.operations);
  // Maelstrom fails a run in which one echo does not come back.
  const share = model === "echo" ? 1 : requiredShare;
  const violations: Violation[] = [];
  const unknownReasons: UnknownReason[] = [];
  const warnings: string[] = [];
  const byFunction = groupBy(operations, ({ function: name }) => name);
  const isSilent = ({ error }: Operation): boolean => error === noReply;
  const mistakes = mistakesOf(run);
  for (const { node, violation } of mistakes.filter(({ shape }) => shape === "no-setup")) {
    const fault = faultDuringSetup(run, node, violation.timeNs);
    if (fault === undefined) violations.push(violation);
    else
      unknownReasons.push({
        ...unknownReason(
          "fault-not-ended",
          `${violation.message} A ${fault.kind} may have been in its way.`,
          "vacuous",
        ),
        advice: "let a node answer init without the other nodes, or ask them again until they answer",
      });
  }
  for (const [name, same] of byFunction) {
    const missing = mistakes.flatMap(({ shape, operation, violation }) =>
      shape === "no-reply" && operation?.function === name
        ? [{ violation, isFaultFree: faultBetween(faults, operation.callNs, violation.timeNs) === undefined }]
        : [],
    );
    const example = missing.find(({ isFaultFree }) => isFaultFree) ?? missing[0];
    if (example === undefined) continue;
    const { violation, isFaultFree } = example;
    const isRequired = model === "echo" || (same.every(isSilent) && !needAgreement.includes(model));
    if (isFaultFree && isRequired) violations.push(violation);
    else if (same.every(isSilent))
      unknownReasons.push({
        ...unknownReason("operations-time-out", violation.message, "nothing-to-judge"),
        advice: `let the nodes answer each ${name}; minos trace shows where one gets stuck`,
      });
    else if (isFaultFree)
      warnings.push(
        `${same.filter(isSilent).length} of ${same.length} requests of one type got no reply. ${violation.message}`,
      );
  }
  for (const [name, same] of byFunction) {
    const refused = same.find((one) => !isSilent(one));
    if (endedByViolation || refused === undefined || same.some(({ outcome }) => outcome === "ok")) continue;
    const message = `no ${name} succeeded; ${nodeOf(refused)} answered with ${refused.error ?? "an error"}`;
    unknownReasons.push(unknownReason("function-fails", message));
  }
  if (!endedByViolation && byFunction.get(transactionFunction)?.some(readsForeignWrite) === false)
    unknownReasons.push({
      ...unknownReason("no-observation", "no transaction read what another one wrote", "vacuous"),
      advice: "let a transaction see what earlier ones wrote; if it does, use fewer keys or raise --rate",
    });
  const required = operations.filter((one) => one.outcome === "ok" || !metStoppedNode(run, one));
  const others = required.filter(({ outcome }) => outcome !== "ok");
  const [first] = others;
  if (first !== undefined && !endedByViolation && required.length - others.length < share * required.length) {
    const fault = faultBetween(faults, first.callNs, first.returnNs ?? first.callNs);
    const during = fault === undefined ? "" : `, during a ${fault.kind}`;
    const message = `${others.length} of ${required.length} requests did not succeed, and ${share === 1 ? "all" : `${share * 100} %`} must${withCommonestError(others)}. The first was the ${first.function} through ${nodeOf(first)} at ${endOf(first)}${during}: ${first.error ?? "no reply"}.`;
    violations.push(mistake(["replies", "share"], "unavailable", [first], message));
  }
  return { ...resultOf("replies", violations, undefined, unknownReasons), warnings };
}

/** A slow program may stay below `--rate`, but its verdict must not seem to cover that rate. */
function unsentWarnings(events: readonly HistoryEvent[], sent: number): readonly string[] {
  const [dropped] = runnerEvents(events, "dropped-arrivals");
  const unsent = dropped?.detail.count ?? 0;
  return unsent > sent
    ? [`The run stayed far below its --rate: ${unsent} requests were not sent, because all clients waited for answers.`]
    : [];
}

const floodPerOperation = 1_000;
const floodWarning = "The nodes flood each other, which delays everything. Do they pass on what they already know?";

/** What the cluster counted. Null unless the history is that of a program. */
export const messageCountsIn = (events: readonly HistoryEvent[]): RunnerDetails["message-counts"] | null =>
  runnerEvents(events, "message-counts")[0]?.detail ?? null;

/** The figures that learners compare. Messages to and from services count, as in Maelstrom. */
export function measureMessages(
  { events, operations, others = toArray(events), nodes = [], model }: ProgramRun & { readonly model: string },
  leftOutLinkFaults = false,
): CheckerResult {
  const counts = messageCountsIn(others);
  const sent = counts?.sent ?? null;
  const dropped = counts?.dropped ?? null;
  const waits = toArray(operations).flatMap(({ outcome, callNs, returnNs }) =>
    outcome === "ok" ? [(returnNs ?? callNs) - callNs] : [],
  );
  const each = sent === null || operations.length === 0 ? 0 : Math.round((100 * sent) / operations.length) / 100;
  // Other workloads have a check that such nodes fail.
  const isAlone = sent === 0 && nodes.length > 1 && transactionModels.some((one) => one === model);
  const warnings = [
    ...(leftOutLinkFaults
      ? ["No fault of the network ran, although --nemesis asks for one: a single node has no link."]
      : []),
    ...(each >= floodPerOperation ? [floodWarning] : []),
    ...(isAlone
      ? ["The nodes sent no message, so none knows the writes of another. A weak isolation level allows that."]
      : []),
    ...unsentWarnings(others, operations.length),
  ];
  const figures =
    waits.length === 0 ? [] : [{ name: "messages per operation", value: each }, ...latencyOf("latency", waits)];
  return { ...resultOf("messages", [], { sent, dropped }), warnings, figures };
}

/** An echo repeats its request. */
export function checkEcho({ operations }: ProgramRun): CheckerResult {
  const echoes = toArray(answered(operations, "echo"));
  const wrong = echoes.filter(({ input, output }) => canonical(input) !== canonical(output));
  const violations = wrong.slice(0, maxShown).map((one) => {
    const text = canonical(one.output);
    const earlier = some(operations, ({ index, input }) => index < one.index && canonical(input) === text);
    const why = earlier ? "That is the text of an earlier request." : 'The field "echo" must come back unchanged.';
    const message = `${nodeOf(one)} was asked to echo ${show(one.input)}, and answered ${show(one.output)} at ${endOf(one)}. ${why}`;
    return mistake(["echo", "changed"], "wrong answer", [one], message);
  });
  return resultOf("echo", violations, { wrong: wrong.length });
}
