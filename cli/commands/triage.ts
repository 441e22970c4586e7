// minos triage: groups the violations of all stored runs, and says for each group whether it is new, ongoing, rare or
// resolved. Violations belong together if they have the same fingerprint, a short text that describes their kind.
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Command } from "commander";
import { ResultsIndex, triage, type TriageGroup } from "../../campaign/index.js";
import { rerunOfStored } from "../../plan/index.js";
import { UsageError, plural } from "../../common/index.js";
import { exitCodes, type ExitCode } from "../../run/index.js";
import type { Session } from "../cli.js";
import { assertResultsFolder, resultsOption } from "../options.js";
import type { Terminal } from "../terminal.js";

export function registerTriage(command: Command, session: Session): void {
  command
    .description(
      "Sort the violations of all stored runs into groups that probably have the same cause. Minos marks each group as new, ongoing, rare or resolved, so that you see which ones need attention.",
    )
    .addOption(resultsOption())
    .action(async (options: { readonly results: string }) => {
      session.exitCode = await performTriage(options.results, session.terminal);
    });
}

/** Whether the group needs attention, and makes the command fail. */
const isOpen = ({ state }: TriageGroup): boolean => state === "new" || state === "ongoing";

async function performTriage(resultsFolder: string, terminal: Terminal): Promise<ExitCode> {
  if (!existsSync(resultsFolder))
    throw new UsageError(
      `there is no results folder ${resultsFolder}`,
      "make a run first with minos run, or name another folder with --results",
    );
  assertResultsFolder(resultsFolder);

  const { runs, leftOut } = await new ResultsIndex(resultsFolder).forTriage();
  const groups = triage(runs);
  for (const group of groups) printGroup(group, terminal);

  // A run is left out if it has no verdict yet, or if its files are damaged.
  const skipped = leftOut.map(({ id, valid, summary }) => ({
    path: join(resultsFolder, id),
    damage: valid === null ? null : summary,
  }));
  for (const { path, damage } of skipped) {
    if (damage === null)
      terminal.out(`unjudged ${path}: this run is still going or was killed; minos report judges what it has recorded`);
    else terminal.out(`damaged  ${path}: ${damage}`);
  }

  const gap = groups.length === 0 ? "" : "\n";
  const found = groups.length === 0 ? "no violation" : plural(groups.length, "different violation");
  const more = skipped.length === 0 ? "" : `; ${skipped.length} more left out`;
  terminal.out(`${gap}${plural(runs.length, "run")} in ${resultsFolder}: ${found}${more}`);
  terminal.document({ runs: runs.length, groups, left_out: skipped });

  if (groups.some(isOpen)) return exitCodes.violation;
  // A run that is left out may have shown a violation.
  return skipped.length > 0 ? exitCodes.unknown : exitCodes.valid;
}

function printGroup(group: TriageGroup, terminal: Terminal): void {
  // `cheapest` is the run that is suggested for repeating the violation. `now` counts the runs of the latest build, and
  // `before` the runs of earlier builds. In both, `shown` is how many of these runs had the violation.
  const { fingerprint, subject, state, count, now, before, first, last, cheapest } = group;
  const { bold, red, dim } = terminal.colors;
  const label = isOpen(group) ? red(bold(state.padEnd(8))) : bold(state.padEnd(8));

  terminal.out(`${label} ${fingerprint}  in ${subject}, ${plural(count, "time")}`);
  terminal.out(`  ${cheapest.message}`);
  const counts = `this build ${now.shown} of ${plural(now.runs, "run")}, earlier ones ${before.shown} of ${before.runs}`;
  terminal.out(dim(`  ${counts}; first ${first}, last ${last}`));
  terminal.out(`  rerun    ${rerunOfStored(cheapest.path)}`);
}
