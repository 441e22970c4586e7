// minos trace: prints the messages, requests, writes, state changes and faults of a simulated run.
import type { Command } from "commander";
import { runWithHistoryAt } from "../../run/index.js";
import type { Session } from "../cli.js";
import { addTraceOptions, printTrace, type TraceOptions } from "../trace-options.js";

export function registerTrace(program: Command, session: Session): void {
  addTraceOptions(
    program
      .command("trace")
      .summary("print the messages of a simulated run, or of programs")
      .description(
        "print what happened inside a simulated run, or between programs: messages, writes, states and faults",
      )
      .argument("[run]", "the run's directory", "store/latest")
      .option("--json", "print one JSON object per line"),
  ).action((path: string, options: TraceOptions) => printTrace(runWithHistoryAt(path), options, session.terminal));
}
