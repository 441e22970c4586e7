// Tells the user what has become of the files of an earlier build, where Minos cannot simply convert them.
import { existsSync, lstatSync } from "node:fs";
import { join } from "node:path";
import type { Command } from "commander";
import { orElse } from "../common/index.js";
import { batchVariable, defaultResultsFolder, describeDroppedParts } from "../run/index.js";
import type { Register } from "./cli.js";
import { folded } from "./labelled.js";

const earlierResultsFolder = "store";

/** Makes a command and its subcommands begin with the notes that apply. */
export const addNotesOnEarlierFiles: Register = (command, { terminal }) => {
  command.hook("preAction", (_, performed) => {
    // The parent of a run in a hunt or a campaign has said it already.
    if (batchVariable in process.env) return;

    const notes = [noteOnResultsFolder(performed), noteOnPlan(performed)].filter((note) => note !== null);
    for (const line of notes.flatMap((note) => folded("note", note))) terminal.err(line);
  });
};

/** What to change in a project that has its runs only in the results folder of earlier builds. */
function noteOnResultsFolder(command: Command): string | null {
  if (command.getOptionValueSourceWithGlobals("results") === "cli" || existsSync(defaultResultsFolder)) return null;

  const isLink = (path: string): boolean => orElse(false, () => lstatSync(path).isSymbolicLink());
  const hasRuns = ["latest", "hunts/latest"].some((link) => isLink(join(earlierResultsFolder, link)));
  return hasRuns
    ? `your earlier runs are in ${earlierResultsFolder}/, but Minos keeps its runs in ${defaultResultsFolder}/; ` +
        "rename that folder, and change its name in your .gitignore and in the paths that your workflow uploads"
    : null;
}

/** Which parts of its plan a command will not repeat. Only the commands that have `--allow-code` run a stored plan. */
function noteOnPlan(command: Command): string | null {
  if (!command.options.some(({ long }) => long === "--allow-code")) return null;

  const [folder] = command.args;
  const { plan = folder && join(folder, "plan.json") } = command.opts<{ plan?: string }>();
  return plan === undefined ? null : describeDroppedParts(plan);
}
