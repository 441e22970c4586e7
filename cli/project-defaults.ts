// Gives a command the fields of minos.yaml (plan/project-file.ts) as the defaults of its options.
//
// The values are set before the command's action and before the hooks of extensions, as if the user had typed them. So no
// other code needs to know of the file, and each command that Minos prints or stores names its system in full.
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Command } from "commander";
import { upwards, UsageError } from "../common/index.js";
import { namesSystem, projectFile, readPlanFile, readProjectFile } from "../plan/index.js";
import { batchVariable, optionNamed, quoted, type OptionName, type OptionValues } from "../run/index.js";
import type { Register } from "./cli.js";
import type { Terminal } from "./terminal.js";

type Flags = Readonly<Record<string, unknown>>;

/** The commands that choose a system. The others repeat or show a stored run, whose plan has all its options. */
export const commandsWithProjectDefaults: readonly string[] = ["run", "hunt", "campaign", "check-system", "doctor"];

export const addProjectDefaults: Register = (command, { terminal }) => {
  command.hook("preAction", () => {
    // A run of a hunt or a campaign gets all its options from its parent, and a resumed one from its folder.
    const isDecided = batchVariable in process.env || command.getOptionValue("resume") !== undefined;
    if (isDecided) return;

    for (const [name, value] of Object.entries(defaultsFor(command, terminal)))
      setDefault(command, name as OptionName, value);
  });
};

/** Throws UsageError if the project file is wrong, or lies in a folder above this one. */
function defaultsFor(command: Command, terminal: Terminal): OptionValues {
  const flags = command.opts<Flags>();
  const ofPlan = typeof flags["plan"] === "string" ? readPlanFile(flags["plan"]).options : {};
  if (namesSystem(ofPlan)) return {};

  if (!existsSync(projectFile)) {
    if (otherSubjectOf(command, {}) === undefined && flags["client"] === undefined) assertNoProjectAbove();
    return {};
  }

  const project = readProjectFile() ?? {};
  const otherSubject = otherSubjectOf(command, project);
  if (otherSubject === undefined)
    return Object.fromEntries(Object.entries(project).filter(([name]) => !(name in ofPlan)));

  terminal.err(`${projectFile} is not used, because ${otherSubject} says what to test`);
  // The command that repeats a run of a mutant must name the store, or it would test this project instead.
  return flags["mutant"] === undefined ? {} : { system: "store" };
}

/** The option or the argument by which the user has asked for another system than that of the project, if any. */
function otherSubjectOf(command: Command, project: OptionValues): string | undefined {
  const isGiven = (name: string): boolean => command.getOptionValue(name) !== undefined;
  // Another compose file, or other manifests, only replace those of the project. Its client stays.
  const otherFiles = (["compose", "kubernetes"] as const).filter((name) => project[name] === undefined);

  const option = ["system", "program", "mutant", ...otherFiles].find(isGiven);
  return option === undefined ? command.args[0] : `--${option}`;
}

/** The paths in a project file begin in its own folder. From below it, a bare command would test the included store. */
function assertNoProjectAbove(): void {
  const folder = [...upwards(dirname(process.cwd()))].find((above) => existsSync(join(above, projectFile)));
  if (folder === undefined) return;

  throw new UsageError(
    `this folder has no ${projectFile}, but one above it has`,
    `run the command in ${quoted(folder)}, or add --system store to test the included store`,
  );
}

/** Gives an option this value, unless the user has typed another. A command skips a field for which it has no option. */
function setDefault(command: Command, name: OptionName, value: number | string): void {
  const { flag, type } = optionNamed(name);
  const text = type.format(value);
  const option = command.options.find(({ long }) => long === `--${flag}`);

  // `minos check-system` has an argument in place of --system.
  if (option === undefined) {
    if (name === "system") command.setOptionValue(name, text);
    return;
  }

  const attribute = option.attributeName();
  const typed: unknown = command.getOptionValue(attribute);
  if (typed === undefined) command.setOptionValue(attribute, option.parseArg?.(text, undefined) ?? text);
  // As with a plan, --set adds to the settings of the file. If a setting comes twice, its last value counts.
  else if (name === "settings" && typeof typed === "string") command.setOptionValue(attribute, `${text},${typed}`);
}
