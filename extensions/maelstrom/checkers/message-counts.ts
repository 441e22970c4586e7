// Measures how efficient a program is: its messages per operation, and its latency. Exercises with Maelstrom set goals
// for these figures. This check finds no violations, but warns if the counts suggest that the run tested less than it
// seems.
import { resultOf, type CheckerResult } from "../../../checker/index.js";
import { plural } from "../../../common/index.js";
import {
  runnerEvents,
  toArray,
  transactionModels,
  type HistoryEvent,
  type RunnerDetails,
} from "../../../history/index.js";
import { latencyFigures, type ProgramRun } from "./common.js";

/**
 * Warns if most of the planned requests were never sent. A request is given up if no client is free when it is due, and
 * `sent` is the number of the others. A slow program may stay below `--rate`, but its verdict must not seem to cover
 * that rate.
 */
function unsentWarnings(events: readonly HistoryEvent[], sent: number): readonly string[] {
  const [dropped] = runnerEvents(events, "dropped-arrivals");
  const unsent = dropped?.detail.count ?? 0;
  return unsent > sent
    ? [
        `The run stayed far below its --rate: Minos skipped ${plural(unsent, "request")}, because all clients waited for answers.`,
      ]
    : [];
}

/** This many messages for each operation count as a flood. */
const floodPerOperation = 1_000;
const floodWarning = "The nodes flood each other, which delays everything. Do they pass on what they already know?";

/** The numbers of messages that the cluster recorded. Null unless the history is that of a program. */
export const messageCountsIn = (events: readonly HistoryEvent[]): RunnerDetails["message-counts"] | null =>
  runnerEvents(events, "message-counts")[0]?.detail ?? null;

/**
 * Returns the figures and the warnings. Messages to and from services count, as in Maelstrom, and those of clients do
 * not. `leftOutLinkFaults` says that the user asked for faults of links, although the run has only one node.
 */
export function measureMessages(
  { events, operations, others = toArray(events), nodes = [], model }: ProgramRun & { readonly model: string },
  leftOutLinkFaults = false,
): CheckerResult {
  const counts = messageCountsIn(others);
  const sent = counts?.sent ?? null;
  const dropped = counts?.dropped ?? null;
  const perOperation =
    sent === null || operations.length === 0 ? 0 : Math.round((100 * sent) / operations.length) / 100;

  const warnings: string[] = [];
  if (leftOutLinkFaults)
    warnings.push(
      "--nemesis asks for network faults, but none was injected, because a single node has no link to disturb.",
    );
  if (perOperation >= floodPerOperation) warnings.push(floodWarning);
  // Only transactions need this warning. In the other workloads that share state, nodes that send nothing fail the
  // workload's own check.
  if (sent === 0 && nodes.length > 1 && transactionModels.some((name) => name === model))
    warnings.push(
      "The nodes sent no message, so none knows the writes of another. A weak isolation level allows that.",
    );
  warnings.push(...unsentWarnings(others, operations.length));

  const latenciesNs = toArray(operations)
    .filter(({ outcome }) => outcome === "ok")
    .map(({ callNs, returnNs }) => (returnNs ?? callNs) - callNs);
  const figures =
    latenciesNs.length === 0
      ? []
      : [{ name: "messages per operation", value: perOperation }, ...latencyFigures("latency", latenciesNs)];
  return { ...resultOf("messages", [], { sent, dropped }), warnings, figures };
}
