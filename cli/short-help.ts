// For a command with many options: `--help` fits one screen, and `--help-all` shows every option.
import { Help, type Command } from "commander";

const columns = 80;

/** The part of a description that the short help leaves out: all from the end of its first sentence. */
const details = /\.(?: .*)?$/;
/** A default at the very end of a description, such as " (default: 5s)". */
const trailingDefault = / \(default: [^()]*\)$/;

function shortLine(term: string, description: string): string {
  const line = `  ${term}  ${description.replace(details, "")}`;
  const withDefault = line + (trailingDefault.exec(description)?.[0] ?? "");
  return withDefault.length <= columns ? withDefault : line;
}

/**
 * Limits `--help` to the options in `flags`, separated by spaces. Each gets one line: the first sentence of its
 * description, and its default if there is room. The command's own description is cut to its first paragraph.
 */
export function addShortHelp(command: Command, flags: string): void {
  let showsAll = false;
  command.option("--help-all", "Show all options, with details.").on("option:help-all", () => {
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
    const [purpose = ""] = command.description().split("\n\n");
    return [`Usage: ${help.commandUsage(command)}`, help.boxWrap(purpose, columns), "", ...lines, ""].join("\n");
  };

  command.configureHelp({
    formatHelp: (_, help) => (showsAll ? new Help().formatHelp(command, help) : shortHelp(help)),
  });
}
