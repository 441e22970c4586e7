// minos trace: prints what happened inside a simulated run: its messages, requests, writes, changes of state and
// faults. A simulated run records these in its trace, in place of logs. `minos replay --trace` has the same options.
import type { Command } from "commander";
import { UsageError, parseDuration } from "../../../common/index.js";
import { runWithHistoryAt, readTrace, type RunDirectory } from "../../../run/index.js";
import type { Session, Terminal } from "../../../cli/index.js";
import type { TraceEvent } from "../../../cluster/index.js";
import { filterTrace, type TraceFilter } from "./filter.js";
import { traceText } from "./text.js";

export function registerTrace(command: Command, session: Session): void {
  command
    .description(
      "Print the trace of a run: its messages, writes, changes of state and faults. Only simulated runs and runs of Maelstrom programs have a trace. For other runs, use `minos logs`.",
    )
    .argument("[run]", "The folder of the run.", "results/latest")
    .option("--json", "Print one JSON object per line.")
    .action((path: string, options: TraceOptions) => printTrace(runWithHistoryAt(path), options, session.terminal));
  addTraceOptions(command);
}

export interface TraceOptions {
  readonly from?: string;
  readonly to?: string;
  readonly node?: string;
  readonly key?: string;
  readonly all?: boolean;
}

export function addTraceOptions(command: Command): Command {
  return command
    .option(
      "--from <time>",
      "Start the trace at this time of the run, such as 350ms. A negative time lies before the clients began.",
    )
    .option("--to <time>", "End the trace at this time of the run.")
    .option("--node <names>", "Trace only the events of these nodes and the messages from or to them, such as n1,n2.")
    .option("--key <key>", "Trace only the faults, and the events that belong to an operation on this key.")
    .option("--all", "Also show heartbeats in the trace.");
}

/** Parses a duration that may be negative, for a time before the load began. */
function parseTimeNs(text: string, flag: string): number {
  const sign = text.startsWith("-") ? -1 : 1;
  return sign * parseDuration(text.replace(/^-/, ""), flag) * 1e6;
}

function filterOf(options: TraceOptions): TraceFilter {
  const fromNs = options.from === undefined ? -Infinity : parseTimeNs(options.from, "--from");
  const toNs = options.to === undefined ? Infinity : parseTimeNs(options.to, "--to");
  if (fromNs > toNs)
    throw new UsageError("the time of --from is later than that of --to", "give the earlier time to --from");
  return { ...options, fromNs, toNs, nodes: options.node?.split(",").map((name) => name.trim()) ?? [] };
}

/** Prints the selected events of a trace as text, or with --json as one object per line. */
export function printTrace(directory: RunDirectory, options: TraceOptions, terminal: Terminal): void {
  const filter = filterOf(options);
  const trace = readTrace(directory);
  if (trace === null)
    throw new UsageError(
      `${directory.path} has no trace.jsonl`,
      "only simulated runs and Maelstrom programs have a trace; for this run, use minos logs",
    );

  const known = new Set(trace.events.map(({ node }) => node));
  for (const node of filter.nodes ?? [])
    if (!known.has(node))
      throw new UsageError(
        `--node: the trace has no node ${node}`,
        `its nodes are ${[...known].filter(Boolean).join(", ")}`,
      );

  const { dropped } = trace.header;
  // A trace has a limited size. The trace of real Maelstrom programs (`opaque`, because Minos cannot see inside them)
  // keeps its first events, and the trace of a simulation keeps its last ones.
  const droppedPart = trace.header.opaque === true ? "later" : "earlier";
  if (dropped > 0) terminal.err(`${dropped} ${droppedPart} events were not kept`);

  for (const event of filterTrace(trace.events, filter)) {
    terminal.line(event);
    terminal.out(coloured(event, terminal));
  }
}

/** The normal traffic of messages and requests, which is printed without colour so that the rest stands out. */
const routineEvents: readonly TraceEvent["what"][] = ["receive", "ask", "asked", "answer", "answered"];

function coloured(event: TraceEvent, { colors }: Terminal): string {
  const text = traceText(event);
  if (event.what === "violation") return colors.red(colors.bold(text));
  if (event.what === "state") return colors.cyan(text);
  if (event.what === "write" || event.what === "durable") return colors.dim(text);
  const isRoutine = event.what === "send" ? event.fate === "sent" : routineEvents.includes(event.what);
  return isRoutine ? text : colors.yellow(text);
}
