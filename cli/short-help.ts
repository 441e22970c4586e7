// For a command with many options: `--help` fits one screen, and `--help-all` shows every option.
import { Help, type Command } from "commander";

const columns = 80;

/** The part of a description that the short help leaves out: all from the first semicolon, or from the default. */
const details = /(?:;| \(default: ).*/;
/** A default at the very end of a description, such as " (default: 5s)". */
const trailingDefault = / \(default: [^()]*\)$/;

function shortLine(term: string, description: string): string {
  const line = `  ${term}  ${description.replace(details, "")}`;
  const withDefault = line + (trailingDefault.exec(description)?.[0] ?? "");
  return withDefault.length <= columns ? withDefault : line;
}

/**
 * Limits `--help` to the options in `flags`, separated by spaces. Each gets one line: its description up to
 * the first semicolon, and its default if there is room.
 */
export function addShortHelp(command: Command, flags: string, examples: readonly string[]): void {
  let showsAll = false;
  command.option("--help-all", "show all options, with details").on("option:help-all", () => {
    showsAll = true;
    command.help();
  });

  const shortHelp = (help: Help): string => {
    const names = [...flags.split(" "), "json", "help-all"];
    const options = names.flatMap((name) => command.options.filter((option) => option.name() === name));
    const rows = [
      ...command.registeredArguments.map((argument) => [argument.name(), help.argumentDescription(argument)] as const),
      ...options.map((option) => [option.flags, help.optionDescription(option)] as const),
    ];

    const width = Math.max(...rows.map(([term]) => term.length));
    const lines = rows.map(([term, description]) => shortLine(term.padEnd(width), description));
    const head = [`Usage: ${help.commandUsage(command)}`, command.summary()];
    return [...head, "", ...lines, "", "Examples:", ...examples.map((example) => `  ${example}`), ""].join("\n");
  };

  command.configureHelp({
    formatHelp: (_, help) => (showsAll ? new Help().formatHelp(command, help) : shortHelp(help)),
  });
}
