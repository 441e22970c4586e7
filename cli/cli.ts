// Builds the `minos` program from its commands, with the library commander, and runs one command.
//
// Each file in commands/ exports a `Register` function, which declares the command's options and its action. An action
// prints through the `Terminal` of its `Session`, and sets the exit code there. Any error that it throws is printed
// here and becomes one of the documented exit codes. process.ts handles what belongs to the process, such as signals.
import { Command, CommanderError } from "commander";
import { packageInfo, unknownName } from "../common/index.js";
import { exitCodes, moduleErrorOf, type ExitCode } from "../run/index.js";
import { addExamples } from "./examples.js";
import { printError } from "./print-error.js";
import { addShortHelp } from "./short-help.js";
import { createTerminal, jsonHelp, type CommandTerminal } from "./terminal.js";
import { commandsOfExtensions } from "./extension.js";

/** The terminal of a command, and its exit code. The code stays 0 unless the command sets it. */
export interface Session {
  readonly terminal: CommandTerminal;
  exitCode: ExitCode;
}

/** Gives a command its description, its options and its action. */
export type Register = (command: Command, session: Session) => void;

/** The commands whose code is loaded, by name. The others only appear in the help, and must not be called. */
export type Commands = ReadonlyMap<string, Register>;

/** Skips the action of a command, because an extension has carried the command out (`CommandParts` in extension.ts). */
export class HandedOver extends Error {
  constructor(readonly exitCode: ExitCode) {
    super("an extension has carried out the command");
  }
}

const footer = `
To see Minos find a bug in the included store:  minos run --mutant M14 --seed 1
To test your own system, begin with:            minos init

Exit codes: 0 valid, 1 violation, 2 unknown, 254 bad usage, 255 crash.
Durations need a unit, as in 500ms, 60s or 2m. Progress goes to standard error.`;

/** The arguments before `--`. Those after it are passed on, and mean nothing to this command. */
function ownArguments(args: readonly string[]): readonly string[] {
  const end = args.indexOf("--");
  return end < 0 ? args : args.slice(0, end);
}

/** Looks for --json in the raw arguments, so that it also works when they do not parse. */
export const wantsJson = (args: readonly string[]): boolean => ownArguments(args).includes("--json");

/** Runs one command. With --json it prints exactly one document, however the command ends. */
export async function runCli(
  commands: Commands,
  args: readonly string[],
  terminal: CommandTerminal = createTerminal(wantsJson(args)),
): Promise<ExitCode> {
  const session: Session = { terminal, exitCode: exitCodes.valid };

  try {
    const program = programOf(commands, session);
    await program.parseAsync(["node", "minos", ...withHelpAsOption(program, args)]);
    return session.exitCode;
  } catch (error) {
    if (error instanceof HandedOver) return error.exitCode;
    // commander also throws after it has printed the help or the version.
    if (error instanceof CommanderError && error.exitCode === 0) return exitCodes.valid;
    return printError(moduleErrorOf(error) ?? error, terminal);
  } finally {
    terminal.end();
  }
}

/**
 * Turns `help ci add` into `ci add --help`, because commander's own `help` reads only one name. Other arguments are
 * returned as they are. Throws UsageError for an unknown subcommand.
 */
function withHelpAsOption(program: Command, args: readonly string[]): readonly string[] {
  const flags = args.filter((arg) => arg.startsWith("-"));
  const [first, name, innerName] = args.filter((arg) => !arg.startsWith("-"));
  if (first !== "help" || name === undefined) return args;

  // `minos help typo` is parsed as `minos typo`, because only then does commander suggest a correction.
  const command = program.commands.find((candidate) => candidate.name() === name);
  if (command === undefined) return [name, ...flags];

  const innerNames = command.commands.map((inner) => inner.name());
  if (innerName === undefined || innerNames.length === 0) return [name, ...flags, "--help"];
  if (!innerNames.includes(innerName)) throw unknownName(`command of minos ${name}`, innerName, innerNames);
  return [name, innerName, ...flags, "--help"];
}

/** The commands, with their arguments and options. */
export function programOf(commands: Commands, session: Session): Command {
  const program = new Command("minos");
  program
    .description(
      "Minos tests replicated systems, and the applications that are built on them. It injects faults such as crashes and partitions, records what the clients see, and checks that against what the system promises.",
    )
    .version(packageInfo().version, "-V, --version", "Print the version of Minos.")
    .helpOption("-h, --help", "Show this help.")
    .showSuggestionAfterError()
    .addHelpText("after", footer);

  for (const [task, summaries] of Object.entries(summariesByTask)) {
    program.commandsGroup(`${task}:`);
    const added = commandsOfExtensions().filter((command) => command.task === task);
    const rows = [...Object.entries(summaries), ...added.map(({ name, summary }) => [name, summary] as const)];
    for (const [name, summary] of rows) {
      const command = program.command(name).summary(summary);
      commands.get(name)?.(command, session);
    }
  }

  program.configureHelp({ subcommandTerm: (command) => command.name() });
  program.commandsGroup("Learn more:").helpCommand("help [command]", "explain a command, as in: minos help run");

  // Make commander print through the terminal, and throw instead of exiting. With --json, help becomes a document.
  const { terminal } = session;
  // commander may write the help in several pieces, and the document must hold all of them.
  let helpText = "";
  const writeOut = (text: string): void => {
    helpText += text;
    if (terminal.json) terminal.document({ text: helpText });
    else terminal.output.write(text);
  };
  const writeErr = (text: string): void => terminal.err(text.trimEnd());
  for (const command of withSubcommands(program)) {
    command.exitOverride().configureOutput({ outputError: () => undefined, writeOut, writeErr });
    if (!command.options.some(({ long }) => long === "--json")) command.option("--json", jsonHelp);
    if (command !== program) addShortHelp(command);
    addExamples(command);
  }
  return program;
}

export const withSubcommands = (command: Command): readonly Command[] => [
  command,
  ...command.commands.flatMap(withSubcommands),
];

/**
 * The headings and summaries of `minos --help`, in order. The summaries are here and not in the files of the commands,
 * so that printing the help loads none of those files.
 */
const summariesByTask = {
  "Find a bug": {
    run: "test a system under faults, and check what its clients saw",
    check: "check a history that Minos, Jepsen or another tool recorded",
    hunt: "search for bugs in many short runs with varied faults",
  },
  "Set up your system": {
    init: "write the files for a first test",
    "check-system": "find mistakes in your client, compose file or system module",
  },
  "Understand a failure": {
    report: "write the report of a run, as a page or a picture",
    logs: "print the logs of all nodes in order of time",
    replay: "repeat a failed run, or check that its bug is fixed",
    shrink: "reduce a failed run to the few faults that it needs",
  },
  "Run many tests": {
    campaign: "run many seeds, workloads and faults, with one summary",
    ci: "keep failed runs as regression tests, and run them",
    merge: "join the results of many machines",
  },
  "Look after this machine": {
    doctor: "say what works here, and what is missing",
    clean: "clean up after killed runs, or remove old results",
  },
};

/** A heading of `minos --help`. */
export type Task = keyof typeof summariesByTask;
