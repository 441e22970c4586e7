// minos run: one run, live progress, the verdict, the report's path.
import type { Command } from "commander";
import { prepareRun } from "../../campaign/index.js";
import type { Session } from "../cli.js";
import { addFreezeOptions, freezeForMs, type FreezeWords } from "../freeze-options.js";
import { addRunOptions, requestFrom, settingsFrom, type RunWords } from "../knob-options.js";
import { allowCodeOption } from "../options.js";
import { announce, runAndPrint } from "../perform-run.js";

export function registerRun(program: Command, session: Session): void {
  const command = program
    .command("run")
    .description("run one plan: start the system, inject faults, judge what clients saw, write a report")
    .option("--plan <file>", "a plan file (YAML or JSON; a stored plan.json repeats that run); flags override it")
    .addOption(allowCodeOption());
  addFreezeOptions(addRunOptions(command)).action(async (words: RunWords & FreezeWords) => {
    const { terminal } = session;
    const prepared = await prepareRun(requestFrom(words), settingsFrom(words));
    const { plan } = prepared;
    const freeze = freezeForMs(words, plan);
    announce(plan, terminal);
    session.exitCode = await runAndPrint({ ...prepared, freezeForMs: freeze }, words, terminal);
  });
}
