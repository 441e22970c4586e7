// Refuses the options that a command would ignore.
//
// A command declares the options of all its ways to work, such as a new campaign and a resumed one, and each way reads only some.
// commander cannot know which, so each way says that here before it does anything. Only typed options count, because the defaults
// and the fields of minos.yaml are meant for all ways.
import type { Command, Option } from "commander";
import { UsageError } from "../common/index.js";

/** An option and its negation, such as --keyed and --no-keyed, share one value. */
function isTyped(option: Option, command: Command): boolean {
  const name = option.attributeName();
  return command.getOptionValueSource(name) === "cli" && option.negate === (command.getOptionValue(name) === false);
}

/** The options that the user has typed, also those that belong to a parent command. */
const typedOptionsOf = (command: Command | null): readonly Option[] =>
  command === null
    ? []
    : [...command.options.filter((option) => isTyped(option, command)), ...typedOptionsOf(command.parent)];

/** Throws UsageError if the user has typed one of these options. `situation` follows "has no effect", as in "without --trace". */
export function refuseOptions(command: Command, names: readonly string[], situation: string, hint?: string): void {
  const ignored = typedOptionsOf(command).find((option) => names.includes(option.name()));
  if (ignored !== undefined)
    throw new UsageError(`${ignored.long} has no effect ${situation}`, hint ?? "leave the option out");
}

/** Like `refuseOptions`, for all options but these and --json. An option that is added later is thus refused, and not ignored. */
export function refuseOptionsBut(command: Command, names: readonly string[], situation: string, hint?: string): void {
  const others = typedOptionsOf(command)
    .map((option) => option.name())
    .filter((name) => name !== "json" && !names.includes(name));
  refuseOptions(command, others, situation, hint);
}

export const optionNamesOf = (command: Command): readonly string[] => command.options.map((option) => option.name());
