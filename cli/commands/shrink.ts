// minos shrink: finds out which faults the violation of a real run needs, by repeating the run with fewer of them.
// campaign/ has the search, and ../shrink-text.ts formats its results.
import { join } from "node:path";
import type { Command } from "commander";
import { prepareShrink, readRepro, shrinkRun } from "../../campaign/index.js";
import { exitCodes, writeJson, type ExitCode } from "../../run/index.js";
import type { Session } from "../cli.js";
import { interruptible } from "../interrupt.js";
import { addClusterOptions, clusterSettingsFrom, joinRepeated, type RunFlags } from "../run-options.js";
import { allowCodeOption, durationOption, numberOption } from "../options.js";
import { endedLine, faultsText, openingLines, shrinkDocument, shrinkLines } from "../shrink-text.js";
import type { Terminal } from "../terminal.js";

interface ShrinkFlags extends Pick<RunFlags, "allowCode" | "toxiproxy" | "baseImage"> {
  /** In milliseconds. */
  readonly budget: number;
  readonly maxRuns: number;
  readonly repeats: number;
  readonly class?: string;
}

export function registerShrink(command: Command, session: Session): void {
  command
    .description("repeat a real run with fewer faults, and say which of them its violation needs")
    .argument("<run>", "the folder of a stored run with a violation")
    .addOption(durationOption("--budget <duration>", "start no run after this time", "30m"))
    .addOption(numberOption("--max-runs <n>", "make at most this many runs", [2], 200))
    .addOption(
      numberOption("--repeats <n>", "how often the smallest plan is run again, to count its failures", [1, 1000], 10),
    )
    .option(
      "--class <names>",
      'count only these kinds of violation, such as "lost write,stale read" (default: the worst kind, and those that can have the same cause)',
      joinRepeated,
    )
    .addOption(allowCodeOption());
  addClusterOptions(command).action(async (path: string, flags: ShrinkFlags) => {
    session.exitCode = await performShrink(path, flags, session.terminal);
  });
}

/** Shrinks the run at `path`. The exit code is 0 if the search finished and its smallest plan fails again. */
export async function performShrink(path: string, flags: ShrinkFlags, terminal: Terminal): Promise<ExitCode> {
  const prepared = await prepareShrink(readRepro(path), {
    allowCode: flags.allowCode === true,
    classes: flags.class?.split(",").map((name) => name.trim()),
    cluster: clusterSettingsFrom(flags),
  });
  for (const line of openingLines(prepared)) terminal.err(line);

  const shrunk = await interruptible(terminal, "ending this run, and keeping the best plan so far", (signal) =>
    shrinkRun(prepared, {
      budgetMs: flags.budget,
      maxRuns: flags.maxRuns,
      repeats: flags.repeats,
      executable: process.argv[1],
      signal,
      onStart: (candidate) => terminal.status(`running with ${faultsText(candidate)}`),
      onRun: (ended) => terminal.err(endedLine(ended)),
    }),
  );

  const document = shrinkDocument(prepared, shrunk);
  for (const line of shrinkLines(document)) terminal.out(line);
  terminal.document(document);
  writeJson(join(shrunk.folder, "result.json"), document);

  // `withAll` counts the final repeats of the smallest plan, with all of its faults.
  const isConfirmed = shrunk.end === "finished" && shrunk.withAll.reproduced > 0;
  return isConfirmed ? exitCodes.valid : exitCodes.unknown;
}
