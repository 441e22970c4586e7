// Repeats the options of a command in the command that it suggests next. Only those that the user has typed are repeated,
// because the next command has the same defaults.
import type { Command } from "commander";
import { quoted } from "../run/index.js";

/** The options with a value that the user has typed, as they would stand in a shell. */
export function typedOptions(command: Command): readonly string[] {
  return command.options.flatMap((option) => {
    const name = option.attributeName();
    const value: unknown = command.getOptionValue(name);
    const isTyped = command.getOptionValueSource(name) === "cli" && typeof value === "string";
    return isTyped ? [`--${option.name()} ${quoted(value)}`] : [];
  });
}
