// For a command with many options: `--help` fits one screen, and `--help-all` shows every option.
import { Help, type Command } from "commander";

const columns = 80;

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
    const options = [...flags.split(" "), "json", "help-all"].flatMap((flag) =>
      command.options.filter((option) => option.name() === flag),
    );
    const rows = [
      ...command.registeredArguments.map((one) => [one.name(), help.argumentDescription(one)] as const),
      ...options.map((one) => [one.flags, help.optionDescription(one)] as const),
    ];
    const width = Math.max(...rows.map(([term]) => term.length));
    const lines = rows.map(([term, description]) => {
      const line = `  ${term.padEnd(width)}  ${description.replace(/(?:;| \(default: ).*/, "")}`;
      const withDefault = line + (/ \(default: [^()]*\)$/.exec(description)?.[0] ?? "");
      return withDefault.length <= columns ? withDefault : line;
    });
    const head = [`Usage: ${help.commandUsage(command)}`, command.summary()];
    return [...head, "", ...lines, "", "Examples:", ...examples.map((one) => `  ${one}`), ""].join("\n");
  };
  command.configureHelp({
    formatHelp: (_, help) => (showsAll ? new Help().formatHelp(command, help) : shortHelp(help)),
  });
}
