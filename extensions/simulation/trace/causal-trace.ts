// Builds the causal trace of a violation: the few steps, out of thousands of events in a trace, that explain it. The
// report shows them as numbered sentences beside the diagram of messages. A stale read might be told like this:
//
//   1. Fault: n1 is cut off.
//   2. n2 becomes leader.
//   3. Client 0 has its answer to "put 2".
//   4. Wrong: n1 answers "get" from its own copy, without asking the others.
//
// The steps begin with the breaches, the broken rules of consensus (`breaches.ts`), that concern the violation's
// requests. The clients' operations are added, and then the elections, log lines and faults of the same time.
//
// The trace of a program that was written for Jepsen's Maelstrom is "opaque": it has messages, but no states or disk
// writes. `program-steps.ts` finds the steps for such a trace.
import type { TracedCommand, TraceEvent } from "../../../cluster/index.js";
import { affectedNodes, type Violation } from "../../../checker/index.js";
import { nearest, type FaultRecord, type OperationEvents } from "../../../reports/index.js";
import { clientSteps, traceOperations, type TraceAndHistory, type TracedOperation } from "./client-steps.js";
import {
  chainTo,
  lateSteps,
  logSteps,
  messageStep,
  rareMessageSteps,
  describeParticipants,
  spaceJson,
} from "./program-steps.js";
import type { Membership } from "./quorums.js";
import { sameRequest } from "./replicas.js";
import { electionStep, step, type Breach, type TraceStep } from "./steps.js";
import { stuckSteps } from "./stuck.js";

const maxSteps = 16;
/** If there are too many steps, the kinds at the end of this list are dropped first. */
const kindsByImportance: readonly TraceStep["kind"][] = ["wrong", "client", "step", "fault", "log"];
const maxFaults = 3;
/** A run with an opaque trace and at most this many operations and faults gets steps from its very beginning. */
const smallRun = { operations: 12, faults: 8 };
/** The diagram adds a margin of time before and after the steps. The margin lies between these two limits. */
const maxMarginNs = 20e6;
const minMarginNs = maxMarginNs / 10;
/** A fault that ended, or a line that was logged, at most this long before the first step may still be the cause. */
const lookBackNs = 100e6;

export interface CausalTraceInput {
  readonly events: readonly TraceEvent[];
  readonly breaches: readonly Breach[];
  readonly violations: readonly Violation[];
  readonly operations: readonly OperationEvents[];
  readonly faults: readonly FaultRecord[];
  readonly groups: Membership;
  /** Whether the trace shows only messages and log lines, and no states or writes. */
  readonly isOpaque?: boolean;
}

export interface Finding extends Pick<TraceStep, "text" | "timeNs" | "node"> {
  /**
   * True if a node broke a rule on one of the violation's own operations. Any other breach, and a node that is stuck, is
   * a fact of the trace too, but the trace does not prove that it led to this violation.
   */
  readonly isCause: boolean;
}

export interface CausalTrace {
  /** The steps in order of time. */
  readonly steps: readonly TraceStep[];
  /** The first thing that went wrong inside the cluster, or null if the trace shows none. */
  readonly finding: Finding | null;
  /** The span of time that the diagram shows at first. */
  readonly fromNs: number;
  /** The end of that span. */
  readonly toNs: number;
  /** The threads of the clients that take part. Each gets a lane in the diagram. */
  readonly threads: readonly number[];
}

/** Builds the causal trace of the first violation, which the story tells too. Returns null if there is no violation. */
export function causalTraceOf(input: CausalTraceInput): CausalTrace | null {
  const violation = input.violations[0];
  if (violation === undefined) return null;

  // `traced` holds the violation's operations, each with its attempts in the trace.
  const traced = traceOperations(violation.operations, input);
  // The culprit is the operation whose answer is impossible.
  const culprit = violation.culprit === undefined ? [] : traceOperations([violation.culprit], input);
  const breaches = relevantBreaches(input.breaches, commandsOf(traced), commandsOf(culprit));
  const stepsOfClients = clientSteps(traced, input.events);

  const isOpaque = input.isOpaque === true;
  const endNs = stepsOfClients.at(-1)?.timeNs ?? violation.timeNs;
  if (isOpaque && isSmallRun(input) && endNs !== null && breaches.length === 0)
    return wholeCausalTrace(violation, endNs, input);

  const explainsOutage = violation.class === "unavailable" && !isOpaque;
  const outageSteps = explainsOutage ? stuckSteps(input.events, input.groups, endOfLastFault(input.faults)) : [];
  const mainSteps = [
    ...breaches.flatMap(({ steps }) => steps),
    ...(isOpaque ? lostSteps(traced, input.events) : []),
    ...outageSteps,
    // One unanswered request is enough to show an outage.
    ...(outageSteps.length === 0 ? stepsOfClients : stepsOfClients.slice(0, 1)),
  ];
  // If there is nothing to tell, the diagram shows the time around the violation without any steps.
  if (mainSteps.length === 0) {
    const atNs = violation.timeNs ?? input.events.at(-1)?.time_ns ?? 0;
    return { steps: [], finding: null, fromNs: atNs - 10 * maxMarginNs, toNs: atNs + maxMarginNs, threads: [] };
  }

  const times = mainSteps.map(({ timeNs }) => timeNs);
  const fromNs = Math.min(...times);
  const toNs = Math.max(...times);
  // Add the context. If there are then too many steps, `nearest` keeps those of the most important kinds.
  const candidates = sortedWithoutDuplicates([...contextSteps(input, mainSteps, fromNs, toNs), ...mainSteps]);
  const steps = nearest(candidates, maxSteps, ({ kind }) => kindsByImportance.indexOf(kind));

  const beginNs = Math.min(fromNs, ...steps.map(({ timeNs }) => timeNs));
  const marginNs = Math.min(Math.max((toNs - beginNs) * 0.04, minMarginNs), maxMarginNs);
  const threads = [...new Set(traced.filter(({ asks }) => asks.length > 0).map(({ pair }) => pair.call.thread))];
  // The first two steps of an outage include the sentence about the node that has waited longest, if a node waits.
  const own = breaches.find((breach) => {
    // A read from a stale copy explains only its own answer.
    const suspects = breach.rule === "answered without the log" && culprit.length > 0 ? culprit : traced;
    return involves(breach, commandsOf(suspects)) && breach.timeNs <= (violation.timeNs ?? Infinity);
  });
  const wrong = ((own ?? breaches[0])?.steps ?? outageSteps.slice(0, 2)).findLast(({ kind }) => kind === "wrong");
  const finding = wrong && {
    text: wrong.text,
    timeNs: wrong.timeNs,
    node: wrong.node,
    isCause: own !== undefined && !explainsOutage,
  };
  return { steps, finding: finding ?? null, fromNs: beginNs - marginNs, toNs: toNs + marginNs, threads };
}

function commandsOf(traced: readonly TracedOperation[]): readonly TracedCommand[] {
  return traced.flatMap(({ commands }) => commands);
}

function isSmallRun({ operations, faults }: CausalTraceInput): boolean {
  const loadOperations = operations.filter(({ call }) => call.phase !== "final-read");
  return loadOperations.length <= smallRun.operations && faults.length <= smallRun.faults;
}

/** The elections, log lines and faults around the main steps, which lie between `fromNs` and `toNs`. */
function contextSteps(
  input: CausalTraceInput,
  mainSteps: readonly TraceStep[],
  fromNs: number,
  toNs: number,
): TraceStep[] {
  const nodes = nodesOfGroups(input.groups, mainSteps);
  const faults = input.faults.filter((fault) => affectedNodes(fault).some((node) => nodes.has(node)));
  // The step of a much earlier fault is left out, because it would stretch the time axis and squeeze the other steps.
  // The diagram still tints the time of that fault.
  const longBeforeNs = fromNs - 2 * Math.max(toNs - fromNs, lookBackNs);

  return [
    ...leaderSteps(input.events, fromNs, toNs).filter(({ node }) => node !== null && nodes.has(node)),
    ...logSteps(input.events.filter(({ time_ns: ns }) => ns >= fromNs - lookBackNs && ns <= toNs)),
    ...faultSteps(faults, fromNs, toNs).filter(({ timeNs }) => timeNs >= longBeforeNs),
  ];
}

/**
 * Builds the causal trace of a small run with an opaque trace, from its start until the violation at `toNs`. In so
 * small a run, any operation or fault may matter, so all of them get steps. Only the final reads, which Minos makes
 * after the load, are left out unless they belong to the violation.
 */
function wholeCausalTrace(violation: Violation, toNs: number, input: CausalTraceInput): CausalTrace {
  const { operations: violationOperations, culprit, message } = violation;
  const events = input.events.filter(({ time_ns: ns }) => ns <= toNs);
  const faults = faultSteps(input.faults, 0, toNs, smallRun.faults);

  // The messages before the first request or fault only belong to the start of the nodes, so they get no steps.
  const beganNs = Math.min(input.operations[0]?.call.time ?? 0, faults[0]?.timeNs ?? toNs);
  const rareMessages = rareMessageSteps(events, beganNs);
  const shownMessages = new Set(rareMessages.flatMap(({ messages }) => messages));

  // Each operation gets a step for its request, and one for its answer that names the nodes which took part. An
  // operation of the violation also gets a step for the message that led to its answer.
  const stepsOfOperation = ({ call }: OperationEvents, index: number): readonly TraceStep[] => {
    const isInViolation = violationOperations.includes(index);
    if (call.phase === "final-read" && !isInViolation) return [];
    const rawSteps = clientSteps(traceOperations([index], input), events);
    const steps = rawSteps.map((raw) => ({ ...raw, text: spaceJson(raw.text) }));
    const [ask, answer] = steps;
    if (ask?.node == null || answer === undefined) return steps;

    const eventsUntilAnswer = events.filter(({ time_ns: ns }) => ns >= ask.timeNs && ns <= answer.timeNs);
    const reply = eventsUntilAnswer.findLast((event) => event.what === "answer" && event.thread === call.thread);
    const answerer = reply?.node ?? ask.node;
    // `chain` holds the messages that led straight to the answer, the last one first.
    const chain = chainTo({ ...answer, node: answerer }, eventsUntilAnswer);
    const participants =
      answerer === ask.node
        ? describeParticipants(answerer, eventsUntilAnswer, chain[0])
        : `${answerer} answered in place of ${ask.node}.`;

    const isWrong = culprit === undefined ? answer.timeNs === toNs && isInViolation : index === culprit;
    const answered: TraceStep = {
      ...answer,
      kind: isWrong ? "wrong" : "client",
      text: `${answer.text} ${participants}`,
      messages: chain.map(({ id }) => id),
    };
    // The last message before an answer usually shows what the node has relied on. So the last message of the chain
    // that no other step shows yet gets a step of its own.
    const lastNewMessage = isInViolation ? chain.find(({ id }) => !shownMessages.has(id)) : undefined;
    return lastNewMessage === undefined ? [ask, answered] : [ask, messageStep([lastNewMessage]), answered];
  };
  const stepsOfClients = input.operations.flatMap(stepsOfOperation);

  const lost = rareMessages.length > 0 ? [] : lostSteps(traceOperations(violationOperations, input), events);
  const nodeSteps = [...logSteps(events), ...rareMessages, ...lateSteps(events, shownMessages), ...lost];
  // A violation without operations, such as a crash, has no wrong answer. Its message becomes the last step.
  const ending = violationOperations.length > 0 ? [] : [{ ...step(toNs, null, message), kind: "wrong" } as const];
  const steps = sortedWithoutDuplicates([...faults, ...stepsOfClients, ...nodeSteps, ...ending]);

  const threads = [...new Set(stepsOfClients.flatMap(({ thread }) => thread ?? []))];
  return { steps, finding: null, fromNs: (steps[0]?.timeNs ?? 0) - minMarginNs, toNs: toNs + minMarginNs, threads };
}

/** The nodes of these steps, and all members of their groups. Faults and leaders of other groups are irrelevant. */
function nodesOfGroups(groups: Membership, steps: readonly TraceStep[]): ReadonlySet<string> {
  return new Set(steps.flatMap(({ node }) => (node === null ? [] : [node, ...(groups.get(node) ?? [])])));
}

/** The names by which messages and logs refer to the requests of the first violation. */
export function requestsOf(input: TraceAndHistory & Pick<CausalTraceInput, "violations">): ReadonlySet<string> {
  const traced = traceOperations(input.violations[0]?.operations ?? [], input);
  return new Set(commandsOf(traced).flatMap(({ request }) => request ?? []));
}

function endOfLastFault(faults: readonly FaultRecord[]): number {
  return Math.max(0, ...faults.map(({ healRequestedNs, confirmedOffNs }) => confirmedOffNs ?? healRequestedNs ?? 0));
}

/** A breach of these rules affects only one answer, so it cannot explain a violation that is about other requests. */
const singleAnswerRules: readonly Breach["rule"][] = ["answered without the log", "answered without a quorum"];

function involves(breach: Breach, commands: readonly TracedCommand[]): boolean {
  return breach.commands.some((involved) => commands.some((command) => sameRequest(command, involved)));
}

/**
 * Chooses the breaches for the causal trace, at most one for each rule. For each rule, it prefers a breach that
 * involves the culprit (the operation whose answer is impossible), then one that involves another operation of the
 * violation, and then one that involves a command on which the logs diverged.
 */
function relevantBreaches(
  breaches: readonly Breach[],
  violationCommands: readonly TracedCommand[],
  culpritCommands: readonly TracedCommand[],
): readonly Breach[] {
  const breachesOfViolation = breaches.filter((breach) => involves(breach, violationCommands));
  const divergence = breaches.find(({ rule }) => rule === "decided two different commands");

  const chosen: Breach[] = [];
  for (const rule of new Set(breaches.map((breach) => breach.rule))) {
    const breachesOfRule = breaches.filter((breach) => breach.rule === rule);
    // Without a related breach, the rule's first breach is taken. That is not done for a rule about single answers if
    // another breach already involves the violation.
    const fallback = breachesOfViolation.length > 0 && singleAnswerRules.includes(rule) ? undefined : breachesOfRule[0];
    const best =
      breachesOfRule.find((breach) => involves(breach, culpritCommands)) ??
      breachesOfRule.find((breach) => breachesOfViolation.includes(breach)) ??
      breachesOfRule.find((breach) => divergence !== undefined && involves(breach, divergence.commands)) ??
      fallback;
    if (best !== undefined) chosen.push(best);
  }
  chosen.sort((a, b) => a.timeNs - b.timeNs);

  // Once the logs have diverged, later breaches are only consequences, so the list ends there. If no breach involves
  // the violation's requests, a broken invariant ends the list likewise.
  const finalRules: Breach["rule"][] = ["decided two different commands"];
  if (breachesOfViolation.length === 0) finalRules.push("an invariant");
  const finalIndex = chosen.findIndex(({ rule }) => finalRules.includes(rule));
  if (finalIndex !== -1) return chosen.slice(0, finalIndex + 1);

  // Otherwise the list ends with the last breach that involves the violation, or after three if none does.
  if (violationCommands.length === 0 || breachesOfViolation.length === 0) return chosen.slice(0, 3);
  const lastIndex = chosen.findLastIndex((breach) => breachesOfViolation.includes(breach));
  return chosen.slice(0, lastIndex + 1);
}

/** A message that is lost within this time after a request may have been meant to replicate that request's write. */
const replicationWindowNs = 1e9;
/** At most this many lost messages get a step. */
const maxLosses = 2;

/**
 * Steps for the first messages that were lost or held back after the violation's first request. The violation's last
 * request is usually the one with the wrong answer. So if some of these messages were meant for the node that got the
 * last request, only they get steps, because they explain what that node missed.
 */
function lostSteps(traced: readonly TracedOperation[], events: readonly TraceEvent[]): readonly TraceStep[] {
  const first = traced[0]?.pair.call;
  const last = traced.at(-1)?.pair.call;
  if (first === undefined) return [];

  const lost = events
    .filter((event) => event.what === "send")
    .filter(({ fate, time_ns: ns }) => fate !== "sent" && ns >= first.time && ns <= first.time + replicationWindowNs);
  const lostToLastNode = lost.filter(({ to }) => to === last?.node);
  return (lostToLastNode.length > 0 ? lostToLastNode : lost)
    .slice(0, maxLosses)
    .map(({ time_ns: ns, node, to, id, fate, message }) =>
      step(ns, node, `${node} sends ${to} “${message.text}”, which does not arrive (${fate}).`, [id]),
    );
}

/**
 * A step for each election within a span of time. A node has won once it is a leader in the phase `accept`, the phase
 * of Paxos that begins when a majority has promised the node's ballot.
 */
function leaderSteps(events: readonly TraceEvent[], fromNs: number, toNs: number): readonly TraceStep[] {
  const lastBallotLed = new Map<string, string>();
  const steps: TraceStep[] = [];
  for (const event of events) {
    if (event.what !== "state" || event.node === null || event.time_ns > toNs) continue;
    const { role, phase, promised } = event.state;
    if (role !== "leader" || phase !== "accept" || lastBallotLed.get(event.node) === promised) continue;

    lastBallotLed.set(event.node, promised);
    if (event.time_ns >= fromNs) steps.push(electionStep(event.time_ns, event.node, promised));
  }
  return steps;
}

/** Steps for the start and the end of the latest faults that were active in a span of time. */
function faultSteps(
  faults: readonly FaultRecord[],
  fromNs: number,
  toNs: number,
  max = maxFaults,
): readonly TraceStep[] {
  const active = faults
    .filter(({ state }) => state !== "skipped")
    .map((record) => ({
      record,
      onNs: record.confirmedOnNs ?? record.requestedNs,
      offNs: record.healRequestedNs ?? record.confirmedOffNs ?? Number.POSITIVE_INFINITY,
    }))
    .filter(({ onNs, offNs }) => onNs <= toNs && offNs >= fromNs - lookBackNs);

  const common = { node: null, kind: "fault", messages: [] } as const;
  const steps: TraceStep[] = [];
  for (const { record, onNs, offNs } of active.slice(-max)) {
    steps.push({ ...common, timeNs: onNs, text: `Fault: ${record.begins}.` });
    if (offNs <= toNs) steps.push({ ...common, timeNs: offNs, text: `${record.ends}.` });
  }
  return steps;
}

/**
 * Sorts steps by time and removes duplicates. If a `wrong` step and a plain one both say that a node decided the same
 * log entry at the same time, only the `wrong` step is kept.
 */
function sortedWithoutDuplicates(steps: readonly TraceStep[]): readonly TraceStep[] {
  const breachSteps = steps.filter(({ kind }) => kind === "wrong");
  const isReplaced = ({ kind, timeNs, node, decides }: TraceStep): boolean =>
    kind === "step" &&
    decides !== undefined &&
    breachSteps.some((breach) => breach.timeNs === timeNs && breach.node === node && breach.decides === decides);

  const kept = new Map<string, TraceStep>();
  for (const candidate of steps) {
    const identity = `${candidate.timeNs} ${candidate.text}`;
    if (!isReplaced(candidate) && !kept.has(identity)) kept.set(identity, candidate);
  }
  return [...kept.values()].sort((a, b) => a.timeNs - b.timeNs);
}
