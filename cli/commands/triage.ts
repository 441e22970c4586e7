// minos triage: groups stored violations by fingerprint, and shows the state of each group.
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Command } from "commander";
import { ResultsIndex, triage, type TriageGroup } from "../../campaign/index.js";
import { rerunOfStored } from "../../plan/index.js";
import { UsageError } from "../../common/index.js";
import { exitCodes } from "../../run/index.js";
import type { Session } from "../cli.js";
import { assertResultsFolder, resultsOption } from "../options.js";
import type { Terminal } from "../terminal.js";

export function registerTriage(command: Command, session: Session): void {
  command
    .description("group all stored violations by fingerprint: new, ongoing, rare or resolved")
    .addOption(resultsOption())
    .action(async (options: { readonly results: string }) => {
      if (!existsSync(options.results)) throw new UsageError(`there is no results folder ${options.results}`);
      assertResultsFolder(options.results);
      const { terminal } = session;
      const { runs, leftOut } = await new ResultsIndex(options.results).forTriage();
      const groups = triage(runs);
      for (const group of groups) printGroup(group, terminal);
      const unread = leftOut.map(({ id, valid, summary }) => ({
        path: join(options.results, id),
        damage: valid === null ? null : summary,
      }));
      for (const { path, damage } of unread)
        terminal.out(
          damage === null
            ? `unjudged ${path}: it is under way or was killed; minos report judges it`
            : `damaged  ${path}: ${damage}`,
        );
      const sum = groups.length === 0 ? "no violation" : `${groups.length} different violations`;
      const more = unread.length === 0 ? "" : `; ${unread.length} more left out`;
      terminal.out(`${groups.length === 0 ? "" : "\n"}${runs.length} runs in ${options.results}: ${sum}${more}`);
      terminal.document({ runs: runs.length, groups, left_out: unread });
      // A run that is left out may have shown a violation.
      const otherwise = unread.length > 0 ? exitCodes.unknown : exitCodes.valid;
      session.exitCode = groups.some(({ state }) => state === "new" || state === "ongoing")
        ? exitCodes.violation
        : otherwise;
    });
}

function printGroup(group: TriageGroup, terminal: Terminal): void {
  const { fingerprint, subject, state, count, now, before, first, last, cheapest } = group;
  const { bold, red, dim } = terminal.colors;
  const label = state === "new" || state === "ongoing" ? red(bold(state.padEnd(8))) : bold(state.padEnd(8));
  terminal.out(`${label} ${fingerprint}  in ${subject}, ${count} times`);
  terminal.out(`  ${cheapest.message}`);
  const counts = `this build ${now.shown} of ${now.runs} runs, earlier ones ${before.shown} of ${before.runs}`;
  terminal.out(dim(`  ${counts}; first ${first}, last ${last}`));
  terminal.out(`  rerun    ${rerunOfStored(cheapest.path)}`);
}
