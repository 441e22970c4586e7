// Builds the `minos` program from its commands, with the library commander, and runs one command.
//
// Each file in commands/ exports a `Register` function, which declares the command's options and its action. An action
// prints through the `Terminal` of its `Session`, and sets the exit code there. Any error that it throws is printed
// here and becomes one of the documented exit codes. process.ts handles what belongs to the process, such as signals.
import { Command, CommanderError } from "commander";
import { packageInfo } from "../common/index.js";
import { exitCodes, moduleErrorOf, type ExitCode } from "../run/index.js";
import { printError } from "./print-error.js";
import { createTerminal, jsonHelp, type CommandTerminal } from "./terminal.js";
import { extensions } from "../plan/index.js";

/** The terminal of a command, and its exit code. The code stays 0 unless the command sets it. */
export interface Session {
  readonly terminal: CommandTerminal;
  exitCode: ExitCode;
}

/** Gives a command its description, its options and its action. */
export type Register = (command: Command, session: Session) => void;

/** The commands whose code is loaded, by name. The others only appear in the help, and must not be called. */
export type Commands = ReadonlyMap<string, Register>;

const footer = `
Exit codes: 0 valid, 1 violation, 2 unknown, 254 bad usage, 255 crash.
Durations carry a unit: 60s, 500ms. Progress goes to standard error.`;

/** Looks for --json in the raw arguments, so that it also works when they do not parse. */
export function wantsJson(args: readonly string[]): boolean {
  const end = args.indexOf("--");
  return (end < 0 ? args : args.slice(0, end)).includes("--json");
}

/** Runs one command. With --json it prints exactly one document, however the command ends. */
export async function runCli(
  commands: Commands,
  args: readonly string[],
  terminal: CommandTerminal = createTerminal(wantsJson(args)),
): Promise<ExitCode> {
  const session: Session = { terminal, exitCode: exitCodes.valid };

  try {
    const program = programOf(commands, session);

    // `minos help typo` is parsed as `minos typo`, because only then does commander suggest a correction.
    const [first, second = ""] = args;
    const isHelpForUnknownCommand =
      first === "help" && /^\w/.test(second) && program.commands.every((command) => command.name() !== second);
    await program.parseAsync(["node", "minos", ...args.slice(isHelpForUnknownCommand ? 1 : 0)]);
    return session.exitCode;
  } catch (error) {
    // commander also throws after it has printed the help or the version.
    if (error instanceof CommanderError && error.exitCode === 0) return exitCodes.valid;
    return printError(moduleErrorOf(error) ?? error, terminal);
  } finally {
    terminal.end();
  }
}

/** The commands, with their arguments and options. */
export function programOf(commands: Commands, session: Session): Command {
  const program = new Command("minos");
  program
    .description("Tests replicated systems under faults: injects faults, records what clients see, judges the history.")
    .version(packageInfo().version)
    .showSuggestionAfterError()
    .addHelpText("after", footer);

  for (const [task, summaries] of Object.entries(summariesByTask)) {
    program.commandsGroup(task);
    for (const [name, summary] of Object.entries(summaries)) {
      const command = program.command(name).summary(summary);
      commands.get(name)?.(command, session);
    }
  }

  program.configureHelp({ subcommandTerm: (command) => command.name() });
  program.commandsGroup("Learn more:").helpCommand("help [command]", "show the options of a command: minos help run");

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
  }
  return program;
}

const withSubcommands = (command: Command): readonly Command[] => [
  command,
  ...command.commands.flatMap(withSubcommands),
];

/**
 * The headings and summaries of `minos --help`, in order. The summaries are here and not in the files of the commands,
 * so that printing the help loads none of those files.
 */
const summariesByTask: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  "Find a bug:": {
    run: "test a system under faults, and judge what clients saw",
    check: "judge a history that Minos, Jepsen or another tool recorded",
    ...Object.fromEntries(extensions.map(({ command, summary }) => [command, summary])),
    hunt: "search many short runs for a bug, without any hint",
  },
  "Set up your system:": {
    systems: "list the real systems that Minos knows",
    init: "write the files for a first test",
    "check-system": "test your client, compose file or description",
  },
  "Understand a failure:": {
    report: "write the report of a run, as a page or a picture",
    logs: "print the logs of all nodes in order of time",
    trace: "print the messages of a simulated run, or of programs",
    replay: "repeat what a hunt found, or check its fix",
    shrink: "take a violation to a small plan that fails often",
    bisect: "find the commit that introduced a failure",
  },
  "Run many tests:": {
    campaign: "run many seeds, workloads and faults, with one summary",
    ci: "keep failed runs as regressions, and run them",
    jobs: "spread a campaign or a hunt over many machines",
    merge: "join the results of many machines",
    triage: "group the stored violations",
    serve: "browse the stored runs",
  },
  "Look after this machine:": {
    doctor: "say what works here, and what is missing",
    clean: "remove what dead runs left behind, or old runs",
  },
};
