// Gives a command the fields of minos.yaml (plan/project-file.ts) as the defaults of its options.
//
// The values are set before the command's action and before the hooks of extensions, as if the user had typed them. So no
// other code needs to know of the file, and each command that Minos prints or stores names its system in full.
import { basename, resolve } from "node:path";
import type { Command } from "commander";
import { orUsageError, UsageError } from "../common/index.js";
import {
  misnamedFile,
  namesSystem,
  nearMissesOf,
  projectFile,
  readPlanFile,
  readProjectFile,
  signOfProject,
} from "../plan/index.js";
import { batchVariable, optionNamed, type OptionName, type OptionValues } from "../run/index.js";
import type { Register } from "./cli.js";
import { flagOf, isStoredPlan } from "./run-options.js";
import type { Terminal } from "./terminal.js";

type Flags = { readonly [Name in "plan" | "mutant"]?: string };

/** The commands that choose a system. The others repeat or show a stored run, whose plan has all its options. */
export const commandsWithProjectDefaults: readonly string[] = ["run", "hunt", "campaign", "check-system", "doctor"];

export const addProjectDefaults: Register = (command, { terminal }) => {
  command.hook("preAction", () => {
    // A run of a hunt or a campaign gets all its options from its parent, and a resumed one from its folder.
    const isDecided = batchVariable in process.env || command.getOptionValue("resume") !== undefined;
    if (isDecided) return;

    const skipped: string[] = [];
    for (const [name, value] of Object.entries(defaultsFor(command, terminal))) {
      const isTaken = orUsageError(projectFile, () => setDefault(command, name as OptionName, value));
      if (!isTaken) skipped.push(name);
    }

    // `minos doctor` makes no run, so most fields mean nothing to it.
    if (skipped.length > 0 && command.name() !== "doctor")
      terminal.err(`minos ${command.name()} does not use these fields of ${projectFile}: ${skipped.join(", ")}`);
  });
};

/** Throws UsageError if the project file is wrong or misnamed, or if the command would test the included store by accident. */
function defaultsFor(command: Command, terminal: Terminal): OptionValues {
  const { plan } = command.opts<Flags>();
  assertNoMisnamedFile(command);

  const project = readProjectFile();
  if (project === null) return defaultsWithoutFile(command);

  const otherSubject = otherSubjectOf(command, project);
  if (otherSubject !== undefined) {
    terminal.err(`${projectFile} is not used, because you have given ${otherSubject}`);
    return defaultsForOtherSubject(command);
  }

  const ofPlan = plan === undefined ? {} : readPlanFile(plan).options;
  return Object.fromEntries(Object.entries(project).filter(([name]) => !(name in ofPlan)));
}

function defaultsWithoutFile(command: Command): OptionValues {
  if (namesSystem(command.opts())) return {};

  const sign = signOfProject();
  if (sign === undefined) return {};
  if (otherSubjectOf(command, {}) !== undefined) return defaultsForOtherSubject(command);

  // `minos doctor` tests nothing, and helps before there is a project file. It only must not miss one.
  if (command.name() === "doctor" && basename(sign.path) !== projectFile) return {};
  throw new UsageError(
    `no system to test was given, and this folder has no ${projectFile}, but there is ${sign.path}`,
    `${sign.advice}; to test the included store, add --system store`,
  );
}

/** In a project, nobody means the included store by leaving the system out, as a campaign file may do. */
function defaultsForOtherSubject(command: Command): OptionValues {
  command.setOptionValue("requireSystem", true);
  return command.opts<Flags>().mutant === undefined ? {} : { system: "store" };
}

/** Throws UsageError for a near miss of the project file's name, if the command would use a file with the right name. */
function assertNoMisnamedFile(command: Command): void {
  const { plan = "" } = command.opts<Flags>();
  const misnamed = nearMissesOf(projectFile).find((path) => resolve(path) !== resolve(plan));
  if (misnamed !== undefined && otherSubjectOf(command, { compose: "", kubernetes: "" }) === undefined)
    throw misnamedFile(misnamed, projectFile);
}

/** The option or the argument by which the user has asked for another test than that of the project, if any. */
function otherSubjectOf(command: Command, project: OptionValues): string | undefined {
  const { plan } = command.opts<Flags>();
  // A stored plan may come from a stranger, whose settings must not reach the project's code unasked.
  if (plan !== undefined && (isStoredPlan(plan) || namesSystem(readPlanFile(plan).options))) return plan;

  // Another compose file, or other manifests, only replace those of the project. Its client stays.
  const otherFiles = (["compose", "kubernetes"] as const).filter((name) => project[name] === undefined);
  const isGiven = (name: string): boolean => command.getOptionValue(name) !== undefined;
  const option = ["system", "program", "mutant", ...otherFiles].find(isGiven);
  return option === undefined ? command.args[0] : `--${option}`;
}

/** Gives an option this value, unless the user has typed another. Returns false if the command has no such option. */
function setDefault(command: Command, name: OptionName, value: number | string): boolean {
  const { flag, type } = optionNamed(name);
  const text = type.format(value);

  // `minos check-system` has an argument in place of --system, but reads its value too.
  const own = command.options.find(({ long }) => long === `--${flag}`);
  const option = own ?? (name === "system" ? flagOf(name) : undefined);
  if (option === undefined) return false;

  const attribute = option.attributeName();
  const typed: unknown = command.getOptionValue(attribute);
  if (typed === undefined) command.setOptionValue(attribute, option.parseArg?.(text, undefined) ?? text);
  // As with a plan, --set adds to the settings of the file. If a setting comes twice, its last value counts.
  else if (name === "settings" && typeof typed === "string")
    command.setOptionValueWithSource(attribute, `${text},${typed}`, "cli");
  return true;
}
