// minos logs: prints the logs of all nodes of a stored run as one stream in order of time, with the faults between the
// lines. The times are on the clock of the runner, the Minos process that made the run, because the nodes' own clocks
// may have been wrong.
import { existsSync } from "node:fs";
import type { Command } from "commander";
import { readReport } from "../../campaign/index.js";
import { failuresOf, type Verdict } from "../../checker/index.js";
import { UsageError, orUsageError, parseDuration, plural } from "../../common/index.js";
import {
  mergedLogs,
  operationTime,
  readStoredPlan,
  readStoredVerdict,
  runWithHistoryAt,
  storedLogSources,
  type LogEntry,
  type LogQuery,
  type RunDirectory,
} from "../../run/index.js";
import { sourceOf } from "../../plan/index.js";
import { decodeReport, foldedLogOf, repeatsText, type ReportInput } from "../../reports/index.js";
import type { Session } from "../cli.js";
import { durationOption } from "../options.js";
import type { CommandTerminal, Terminal } from "../terminal.js";
import { visible } from "../visible.js";
import { refuseOptions } from "../unused-options.js";

interface LogOptions {
  readonly around?: string;
  /** In milliseconds. */
  readonly window: number;
  readonly node?: string;
  readonly grep?: string;
  readonly errors?: boolean;
}

export function registerLogs(command: Command, session: Session): void {
  command
    .description(
      'Print the logs of all nodes of a stored run, merged in order of time and with the faults between the lines.\n\nTimes are seconds since the clients began to send requests, and are negative before that. A line shows its own timestamp if that is plausible. Otherwise it is marked with "~" and shows when Minos saw it, which is up to 100 ms late for local nodes and a few ms late for containers.\n\nWith `--around violation`, Minos folds repeated lines as the report does, keeps only the first three frames of each stack trace, and then lists the most unusual lines. For an outage, it begins at the fault before it. To see every line, give the time in seconds instead, or add --grep, --errors or --json.',
    )
    .argument("[run]", "The folder of the run.", "results/latest")
    .option(
      "--around <moment>",
      "Show only the lines near this moment. Give seconds into the run (12.5), the number of an operation (op:840), or the word `violation`.",
    )
    .addOption(
      durationOption("--window <duration>", "With --around, how much time to show before and after the moment.", "5s"),
    )
    .option("--node <names>", "Show only the logs of these nodes, such as n1,n2.")
    .option(
      "--grep <pattern>",
      "Show only the log lines that match this regular expression. Faults and other events are always shown.",
    )
    .option("--errors", "Also show the operations of clients that failed, or whose outcome is not known (info).")
    .action(async (path: string, options: LogOptions) => {
      const { terminal } = session;
      if (options.around === undefined) refuseOptions(command, ["window"], "without --around");
      const directory = runWithHistoryAt(path);
      const wantsEachLine = options.grep !== undefined || options.errors === true || terminal.json;
      const report = options.around === "violation" && !wantsEachLine ? readReport(directory) : null;

      const query = await queryOf(directory, path, options, report?.verdict);
      if (report === null) await printLogs(directory, query, terminal);
      else printFolded(report, query, terminal);
    });
}

/**
 * Turns the options into a selection of lines. `verdict` replaces the stored one. Throws UsageError, also for a run that
 * has no logs.
 */
async function queryOf(
  directory: RunDirectory,
  path: string,
  options: LogOptions,
  verdict?: Verdict,
): Promise<LogQuery> {
  const plan = readStoredPlan(directory);
  // The failed operations and the faults of a simulated run can be shown without any log.
  const isSimulated = plan.on === "simulation";
  if (isSimulated && (options.errors !== true || (options.node ?? options.grep) !== undefined))
    throw new UsageError(
      sourceOf(plan).tracesMessages
        ? "in virtual time, the trace holds the standard error of the nodes"
        : "nodes of a simulated run write no logs",
      `to see what happened inside the nodes, run: minos trace ${path}`,
    );

  const known = isSimulated ? [] : storedLogSources(directory).map(({ name }) => name);
  const nodes = options.node?.split(",").map((name) => name.trim()) ?? known;
  for (const node of nodes)
    if (!known.includes(node))
      throw new UsageError(`--node: the run has no node ${node}`, `its nodes are ${known.join(", ")}`);

  const windowNs = options.window * 1e6;
  const { fromNs, toNs } =
    options.around === undefined
      ? { fromNs: -Infinity, toNs: Infinity }
      : await momentOf(directory, options.around, verdict);
  const { errors = false, grep: pattern } = options;
  const grep = pattern === undefined ? null : orUsageError("--grep", () => new RegExp(pattern));
  return { nodes, fromNs: fromNs - windowNs, toNs: toNs + windowNs, grep, errors };
}

/** Parses --around into a span of time: from call to return for an operation, and otherwise a single instant. */
async function momentOf(
  directory: RunDirectory,
  text: string,
  verdict?: Verdict,
): Promise<Pick<LogQuery, "fromNs" | "toNs">> {
  if (text === "violation") {
    const atNs = violationTime(verdict ?? storedVerdictOf(directory));
    return { fromNs: atNs, toNs: atNs };
  }

  const index = /^op:(\d+)$/.exec(text)?.[1];
  if (index !== undefined) {
    const time = await operationTime(directory, Number(index));
    if (time === null)
      throw new UsageError(
        `--around ${text}: the run has no operation with this number`,
        "give a lower number; the first operation is op:0",
      );
    return { fromNs: time.callNs, toNs: time.returnNs };
  }

  // A number without a unit means seconds. Only seconds may be negative, for a moment before the load began.
  const seconds = /^-?\d+(?:\.\d+)?(?=s?$)/.exec(text)?.[0];
  if (seconds === undefined && !/^\d+(?:\.\d+)?ms$/.test(text))
    throw new UsageError(
      `--around: "${text}" is not a time in the run`,
      'write "12.5" (seconds), "850ms", "op:840" or "violation"',
    );
  const atNs = seconds === undefined ? parseDuration(text, "--around") * 1e6 : Number(seconds) * 1e9;
  return { fromNs: atNs, toNs: atNs };
}

function storedVerdictOf(directory: RunDirectory): Verdict {
  if (!existsSync(directory.verdictFile))
    throw new UsageError(
      `${directory.path} has not been judged, so it has no violation to show`,
      "judge it with minos report, or give --around a time in seconds",
    );
  return readStoredVerdict(directory);
}

/** The earliest time by which the damage of some violation was done. */
function violationTime(verdict: Verdict): number {
  const times = failuresOf(verdict).flatMap(({ timeNs, window }) =>
    timeNs === null ? [] : Math.min(timeNs, window?.toNs ?? timeNs),
  );
  if (times.length === 0)
    throw new UsageError(
      "--around violation: the run's verdict has no violation with a time",
      "give a time in seconds instead, as in --around 12.5",
    );
  return Math.min(...times);
}

/** Prints the log as the report shows it, and then the leads of the violation's story. */
function printFolded(input: ReportInput, query: LogQuery, { out, colors }: Terminal): void {
  const report = decodeReport(input);
  // An outage is certain only when the recovery bound has passed, long after its cause. Its story begins at the cause.
  const isOutage = input.verdict.violations[0]?.class === "unavailable";
  const span = isOutage ? { ...query, fromNs: Math.min(query.fromNs, report.story?.fromNs ?? Infinity) } : query;
  const nodeColumns = Math.max(4, ...query.nodes.map((node) => node.length));

  for (const entry of foldedLogOf(report, span, query.nodes)) {
    const seconds = (entry.timeNs / 1e9).toFixed(3).padStart(9);
    const text = `${visible(entry.text)}${colors.dim(repeatsText(entry))}`;
    if (entry.type === "line") out(`${seconds}  ${colors.cyan((entry.node ?? "").padEnd(nodeColumns))} ${text}`);
    else out(colors.yellow(`${seconds}  ${"**".padEnd(nodeColumns)} ${text}`));
  }
  for (const note of report.logs.notes) out(note);

  const leads = report.story?.leads ?? [];
  if (leads.length > 0)
    out("\nThese lines and events are unusual in this run. They are leads, and need not be the cause:");
  for (const { text, evidence } of leads) out(`  ${visible(text)}\n    ${colors.dim(evidence)}`);
}

async function printLogs(directory: RunDirectory, query: LogQuery, terminal: CommandTerminal): Promise<void> {
  // `byRunnersClock` counts the lines that have the time at which Minos saw them, and not their own timestamp.
  const counts = { lines: 0, byRunnersClock: 0, events: 0 };
  const list = terminal.json ? terminal.list("entries", { run: directory.path }) : null;
  /** Resolves to false if nobody reads the output any more. */
  const print = (entry: LogEntry): Promise<boolean> => {
    if (list !== null) return list(documentOf(entry));
    terminal.out(logText(entry, terminal.colors, query.nodes));
    return terminal.output.drained();
  };

  for await (const entry of mergedLogs(directory, query)) {
    if (entry.kind === "event") counts.events += 1;
    else {
      counts.lines += 1;
      if (entry.clock === "runner") counts.byRunnersClock += 1;
    }
    if (!(await print(entry))) return;
  }

  const { lines, byRunnersClock, events } = counts;
  terminal.document({ lines, lines_by_runners_clock: byRunnersClock, events });
  const marked = byRunnersClock === 0 ? "" : `, ${byRunnersClock} of them (~) when the runner saw them`;
  const sources = query.nodes.length === 0 ? "logs" : query.nodes.join(", ");
  const totals = `${plural(lines, "line")} of ${sources}${marked}; ${plural(events, "event")}`;
  terminal.err(terminal.colors.dim(`${totals}; seconds on the runner's clock`));
}

function documentOf(entry: LogEntry): Readonly<Record<string, unknown>> {
  const { kind, timeNs } = entry;
  const time = { kind, time_ns: timeNs };
  if (entry.kind === "event") return { ...time, event: entry.event };
  return { ...time, node: entry.node, text: entry.text, clock: entry.clock };
}

/**
 * Formats seconds, node and text. An event has `**` in place of a node. The longest of `nodes` sets the column's width.
 */
export function logText(entry: LogEntry, colors: Terminal["colors"], nodes: readonly string[] = []): string {
  const nodeColumns = Math.max(4, ...nodes.map((node) => node.length));
  const seconds = (entry.timeNs / 1e9).toFixed(3).padStart(9);
  if (entry.kind === "line") {
    const mark = entry.clock === "runner" ? "~" : " ";
    return `${seconds}${mark} ${colors.cyan(entry.node.padEnd(nodeColumns))} ${visible(entry.text)}`;
  }
  return colors.yellow(`${seconds}  ${"**".padEnd(nodeColumns)} ${visible(eventText(entry.event))}`);
}

function eventText(event: Extract<LogEntry, { kind: "event" }>["event"]): string {
  switch (event.type) {
    case "fault": {
      const stage = event.stage === "void" ? "skipped" : event.stage;
      return `fault ${event.fault}: ${event.kind} ${event.targets.join(", ")}: ${stage}`;
    }
    case "node":
      return `${event.node} ${event.what}${event.expected ? "" : ", unasked"} ${JSON.stringify(event.detail)}`;
    case "runner":
      return `runner: ${event.what} ${JSON.stringify(event.detail)}`;
    case "ok":
    case "fail":
    case "info": {
      const error = event.error === undefined ? "" : `: ${event.error}`;
      return `client ${event.process}: ${event.function} ${JSON.stringify(event.key)} ${event.type}${error}`;
    }
  }
}
