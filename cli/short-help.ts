// The two levels of a command's help. `--help` fits one screen, and shows only the few options that most people need.
// `--help-all` shows every option in full. cli.ts gives both to every command, and short-help.test.ts checks the limits.
import type { Command, Help } from "commander";
import { invocationOf } from "./examples.js";
import { helpOfExtension } from "./extension.js";

/** The options that `--help` shows, with the most important first. They may belong to a parent of the command. */
const commonOptionsByCommand: Readonly<Record<string, readonly string[]>> = {
  "minos run": ["system", "on", "compose", "client", "workload", "nemesis", "time-limit", "seed"],
  "minos check": ["model", "consistency", "initial", "explain"],
  "minos hunt": ["system", "compose", "kubernetes", "client", "program", "budget", "no-keep-going", "resume"],
  "minos init": ["compose", "kubernetes", "test", "language", "client"],
  "minos check-system": ["compose", "kubernetes", "client", "workload", "nodes"],
  "minos report": ["issue", "html", "svg", "png"],
  "minos logs": ["around", "window", "node", "grep"],
  "minos replay": ["allow-code", "budget", "system-version", "set", "trace"],
  "minos shrink": ["allow-code", "budget"],
  "minos campaign": ["system", "on", "compose", "client", "seed", "workload", "nemesis", "budget"],
  "minos ci": ["only", "budget", "junit"],
  "minos ci add": ["allow-code", "name", "known-bad"],
  "minos ci renew": [],
  "minos merge": ["out", "wait", "junit"],
  "minos doctor": ["compose", "kubernetes", "context", "system"],
  "minos clean": ["older", "dry-run"],
};

/** The names of the options that most users of the command need, or undefined if the table lacks the command. */
export const commonOptionsOf = (command: Command): readonly string[] | undefined =>
  commonOptionsByCommand[invocationOf(command)] ?? helpOfExtension(invocationOf(command))?.commonOptions;

const columns = 80;
/** A longer list of choices, such as that of the consistency models, is left to the full help. */
const maxChoices = 10;

/** The part of a description that the short help leaves out: all from the end of its first sentence. */
const details = /\.(?: .*)?$/;
/** A default at the very end of a description, such as " (default: 5s)". */
const trailingDefault = / \(default: [^()]*\)$/;

/** An argument, an option or a subcommand. */
interface Row {
  readonly term: string;
  readonly description: string;
  readonly choices?: readonly string[] | undefined;
}

/** The first sentence of the row's description, with its choices, and with its default if all fits into `width`. */
function summaryOf({ description, choices = [] }: Row, width: number): string {
  const sentence = description.replace(details, "");
  const addsChoices = choices.length <= maxChoices && choices.some((choice) => !sentence.includes(choice));
  const summary = addsChoices ? `${sentence}: ${choices.join(", ")}` : sentence;

  const withDefault = summary + (trailingDefault.exec(description)?.[0] ?? "");
  return withDefault.length <= width ? withDefault : summary;
}

function rowsOf(command: Command, help: Help): readonly Row[] {
  const accepted = [...command.options, ...(command.parent?.options ?? [])];
  const names = [...(commonOptionsOf(command) ?? []), "json", "help-all"];
  const options = names.flatMap((name) => accepted.find((option) => option.name() === name) ?? []);

  return [
    ...command.commands.map((inner) => ({ term: inner.name(), description: `A command to ${inner.summary()}` })),
    ...command.registeredArguments.map((argument) => ({
      term: argument.name(),
      description: help.argumentDescription(argument),
      choices: argument.argChoices,
    })),
    ...options.map((option) => ({
      term: option.flags,
      description: help.optionDescription(option),
      choices: option.argChoices,
    })),
  ];
}

/** The text of `--help`, without the examples. Of the command's description, it has only the first paragraph. */
function formatShortHelp(command: Command, help: Help): string {
  const rows = rowsOf(command, help);
  const indent = Math.max(...rows.map(({ term }) => `  ${term}  `.length));
  const width = columns - indent;
  const lines = rows.map((row) => {
    const summary = help.boxWrap(summaryOf(row, width), width);
    return `  ${row.term}`.padEnd(indent) + summary.replaceAll("\n", `\n${" ".repeat(indent)}`);
  });

  const [purpose = ""] = command.description().split("\n\n");
  return [`Usage: ${help.commandUsage(command)}`, help.boxWrap(purpose, columns), "", ...lines, ""].join("\n");
}

/** Makes the command's `--help` short, and adds `--help-all`. */
export function addShortHelp(command: Command): void {
  command.configureHelp({ formatHelp: formatShortHelp });

  command.option("--help-all", "Show all options, with details.").on("option:help-all", () => {
    // A command parses its options before its subcommand does, so `minos ci` also gets the flag of `minos ci add`.
    const [, nextArgument] = command.parent?.args ?? [];
    const asked = command.commands.find((inner) => inner.name() === nextArgument) ?? command;
    asked.configureHelp({}).help();
  });
}
