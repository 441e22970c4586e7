// minos triage: groups stored violations by fingerprint, and shows the state of each group.
import { existsSync } from "node:fs";
import type { Command } from "commander";
import { exitCodes, quoted, readRuns, triage, UsageError, type TriageGroup } from "../../campaign/index.js";
import type { Session } from "../cli.js";
import type { Terminal } from "../terminal.js";

export function registerTriage(program: Command, session: Session): void {
  program
    .command("triage")
    .description("group all stored violations by fingerprint: new, ongoing, rare or resolved")
    .option("--store <folder>", "the folder of stored runs", "store")
    .action(async (words: { readonly store: string }) => {
      if (!existsSync(words.store)) throw new UsageError(`there is no store ${words.store}`);
      const { terminal } = session;
      const runs = await readRuns(words.store);
      const groups = triage(runs);
      for (const group of groups) printGroup(group, terminal);
      const sum = groups.length === 0 ? "no violation" : `${groups.length} different violations`;
      terminal.out(`${groups.length === 0 ? "" : "\n"}${runs.length} runs in ${words.store}: ${sum}`);
      terminal.document({ runs: runs.length, groups });
      session.exitCode = groups.some(({ state }) => state === "new" || state === "ongoing")
        ? exitCodes.violation
        : exitCodes.valid;
    });
}

function printGroup(
  { fingerprint, subject, state, count, now, before, first, last, cheapest }: TriageGroup,
  terminal: Terminal,
): void {
  const { bold, red, dim } = terminal.colors;
  const word = state === "new" || state === "ongoing" ? red(bold(state.padEnd(8))) : bold(state.padEnd(8));
  terminal.out(`${word} ${fingerprint}  in ${subject}, ${count} times`);
  terminal.out(`  ${cheapest.sentence}`);
  terminal.out(
    dim(
      `  this build ${now.shown} of ${now.runs} runs, earlier ones ${before.shown} of ${before.runs}; first ${first}, last ${last}`,
    ),
  );
  terminal.out(`  again    minos run --plan ${quoted(`${cheapest.path}/plan.json`)}`);
}
