// minos shrink: takes a violation on real nodes to a small plan that fails often, and measures how often.
// campaign/ has the search, and ../shrink-text.ts formats its results.
import { join } from "node:path";
import type { Command } from "commander";
import { confirmByExperiment, readFind, readRepro, SetupWarnings, shrinkRun } from "../../campaign/index.js";
import { fromHere, plural } from "../../common/index.js";
import { assertNoCode } from "../../plan/index.js";
import { exitCodes, writeJson, type ExitCode } from "../../run/index.js";
import type { Session } from "../cli.js";
import { interruptible } from "../interrupt.js";
import { labelled } from "../labelled.js";
import { allowCodeOption, durationOption } from "../options.js";
import { showRepeats } from "../repeat-text.js";
import { addClusterOptions, clusterSettingsFrom, joinRepeated, type RunFlags } from "../run-options.js";
import { experimentDocument, experimentLines, openingLines, shrinkDocument, shrinkLines } from "../shrink-text.js";
import type { Terminal } from "../terminal.js";

interface ShrinkFlags extends Pick<RunFlags, "allowCode" | "toxiproxy" | "baseImage"> {
  /** In milliseconds. */
  readonly budget: number;
  readonly class?: string;
}

export function registerShrink(command: Command, session: Session): void {
  command
    .description(
      "Reduce a failed run on real nodes to the few faults that the failure needs. Minos repeats the run with fewer and fewer faults, keeps a small plan that fails often, and measures how often it fails.",
    )
    .argument("<run>", "The folder of a stored run that has a violation.")
    .addOption(
      durationOption(
        "--budget <duration>",
        "Start no new run after this time. Run the same command again to continue where it stopped.",
        "30m",
      ),
    )
    .option(
      "--class <names>",
      'Count only these kinds of violation as the failure, such as "lost write,stale read". (default: the worst kind in the run, and the kinds that can have the same cause)',
      joinRepeated,
    )
    .addOption(allowCodeOption());
  addClusterOptions(command).action(async (path: string, flags: ShrinkFlags) => {
    session.exitCode = await performShrink(path, flags, session.terminal);
  });
}

/** Shrinks the run at `path`. The exit code is 0 if fresh runs of the result have failed, so that its rate is known. */
async function performShrink(path: string, flags: ShrinkFlags, terminal: Terminal): Promise<ExitCode> {
  const repro = readRepro(path);
  if (flags.allowCode !== true) assertNoCode(repro.plan, repro.path);

  const cluster = clusterSettingsFrom(flags);
  const find = await readFind(repro, { classes: flags.class?.split(",").map((name) => name.trim()), cluster });
  for (const line of openingLines(find)) terminal.err(line);

  const onResume = (runs: number): void => terminal.err(labelled("goes on", `after ${plural(runs, "earlier run")}`));
  const options = { executable: process.argv[1], cluster, onResume };
  const warnings = new SetupWarnings();
  const onExperiments = (task: string): void => terminal.err(labelled("tries", `to ${task}`));

  const shrunk = await interruptible(terminal, "ending this run, and keeping the best plan so far", (signal) =>
    warnings.gather(async () => {
      const endMs = performance.now() + flags.budget;
      const byExperiment = await confirmByExperiment(find, { ...options, signal, onExperiments });
      const { ofFind, others, reportsOfOtherFailures = [] } = byExperiment;
      for (const report of reportsOfOtherFailures) terminal.err(labelled("also found", fromHere(report)));
      if (ofFind !== null) return { ofFind, others };

      for (const other of others) terminal.err(labelled("also found", fromHere(other.folder)));
      const budgetMs = endMs - performance.now();
      return showRepeats(terminal, (observer) => shrinkRun(find, { ...options, ...observer, budgetMs, signal }));
    }),
  );

  if ("ofFind" in shrunk) {
    const confirmed = { ...experimentDocument(find, shrunk.ofFind, shrunk.others), setup_warnings: warnings.list() };
    for (const line of experimentLines(confirmed)) terminal.out(line);
    terminal.document(confirmed);
    return exitCodes.valid;
  }

  const document = { ...shrinkDocument(find, shrunk), setup_warnings: warnings.list() };
  for (const line of shrinkLines(document, warnings.list())) terminal.out(line);
  terminal.document(document);
  writeJson(join(shrunk.folder, "result.json"), document);

  const hasRate = shrunk.end !== "interrupted" && shrunk.measurement.failures > 0;
  return hasRate ? exitCodes.valid : exitCodes.unknown;
}
