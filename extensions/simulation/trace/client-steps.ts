// Connects the operations of a history to a trace. A history knows only when an operation was called and answered.
// The trace has an `ask` event for each attempt of the client, with the command that then travels through messages and
// logs. This file finds those attempts, and turns them into steps: the numbered sentences with which a report explains
// a violation (`causal-trace.ts`).
import type { TracedCommand, TraceEvent } from "../../../cluster/index.js";
import type { OperationEvents } from "../../../reports/index.js";
import { Replicas } from "./replicas.js";
import { step, type TraceStep } from "./steps.js";

type AskEvent = Extract<TraceEvent, { readonly command: TracedCommand }>;

/** An operation of the history with its attempts in the trace. */
export interface TracedOperation {
  /** The operation's call and end in the history. */
  readonly pair: OperationEvents;
  /** The `ask` event of each attempt. */
  readonly asks: readonly AskEvent[];
  /** The command of each attempt. */
  readonly commands: readonly TracedCommand[];
}

/** The two records of one run: the events of its trace, and the operations of its history. */
export interface TraceAndHistory {
  readonly events: readonly TraceEvent[];
  readonly operations: readonly OperationEvents[];
}

/**
 * A history's times must rise strictly, so an event that coincides with another is recorded a few nanoseconds later
 * than the trace has it. An `ask` event may therefore precede its call by up to this time.
 */
const recorderSlackNs = 1000;

/** Finds the attempts of the operations with these indices. */
export function traceOperations(
  indices: readonly number[],
  { events, operations }: TraceAndHistory,
): readonly TracedOperation[] {
  const traced: TracedOperation[] = [];
  for (const index of indices) {
    const pair = operations[index];
    if (pair === undefined) continue;

    const next = operations.find(({ call }, later) => later > index && call.thread === pair.call.thread);
    const asks = attemptsOf(pair, events, next?.call.time ?? Number.POSITIVE_INFINITY);
    traced.push({ pair, asks, commands: asks.map(({ command }) => command) });
  }
  return traced;
}

/** The attempts of one operation. `nextNs` is when its thread called the next operation. */
function attemptsOf(
  { call, end }: OperationEvents,
  events: readonly TraceEvent[],
  nextNs: number,
): readonly AskEvent[] {
  const untilNs = end?.time ?? nextNs;
  const asks: AskEvent[] = [];
  for (const event of events) {
    if (event.time_ns > untilNs) break;
    if (event.what !== "ask" || event.thread !== call.thread || event.time_ns < call.time - recorderSlackNs) continue;
    if (event.command.request !== null && event.command.key === call.key) asks.push(event);
  }
  return asks;
}

/** Up to three steps for each operation: the client asks, the leader decides (commits) it, and the answer arrives. */
export function clientSteps(traced: readonly TracedOperation[], events: readonly TraceEvent[]): readonly TraceStep[] {
  const steps: TraceStep[] = [];
  const replicas = new Replicas();
  /** The operation that waits for an answer, by client, node and attempt id. */
  const operationByAttempt = new Map<string, TracedOperation | undefined>();
  /** The commands whose decision already has a step, so that none gets a second one. */
  const commandsWithDecisionStep = new Set<TracedCommand>();

  // Adds a step for each operation whose command lies within the first `decidedLength` entries of the leader's log.
  const addDecisions = (leader: string, timeNs: number, decidedLength: number): void => {
    const { log } = replicas.of(leader);
    for (const { commands } of traced) {
      const [command] = commands;
      if (command === undefined || commandsWithDecisionStep.has(command)) continue;
      const index = log.findIndex((entry) => replicas.isRequest(entry, command) === "yes");
      if (index === -1 || index >= decidedLength) continue;

      commandsWithDecisionStep.add(command);
      const text = `${leader}, the leader, has “${command.text}” decided as entry ${index + 1} of the log.`;
      steps.push(step(timeNs, leader, text));
    }
  };

  for (const event of events) {
    replicas.follow(event);
    const { node, time_ns: timeNs } = event;
    if (node === null) continue;
    if (event.what === "state" && event.state.role === "leader") addDecisions(node, timeNs, event.state.decided);
    if (event.what !== "ask" && event.what !== "answered") continue;

    const attempt = `${event.thread} ${node} ${event.command.id ?? ""}`;
    const operation =
      event.what === "ask" ? traced.find(({ asks }) => asks.includes(event)) : operationByAttempt.get(attempt);
    operationByAttempt.set(attempt, operation);
    const command = operation?.commands[0];
    if (operation === undefined || command === undefined) continue;
    const isRetry = event.what === "ask" && event !== operation.asks[0];
    if (isRetry) continue;

    const { process, thread } = operation.pair.call;
    const client = process === thread ? `Client ${thread}` : `Client ${thread} (process ${process})`;
    const text =
      event.what === "ask"
        ? `${client} asks ${node}: “${command.text}”.`
        : `${client} has its answer to “${command.text}”: ${event.command.text}.`;
    steps.push({ timeNs, node, kind: "client", text, messages: [], thread });
  }
  return steps;
}
