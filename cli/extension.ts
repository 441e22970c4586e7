// The members of an extension that `cli/` reads.
import { installedExtensions } from "../common/index.js";
import type { Register, Task } from "./cli.js";

export interface CliExtension {
  /** Commands of `minos` that the extension adds. */
  readonly commands?: readonly ExtensionCommand[];
}

/** What the help of a command shows, besides what the command's own code declares. */
export interface CommandHelp {
  /** The command lines with which the help ends. */
  readonly examples: readonly string[];
  /** The options that `--help` shows, without their dashes. `--help-all` shows the others too. */
  readonly commonOptions: readonly string[];
  /** The page in docs/ that explains the command, for docs/commands.md. */
  readonly guide?: string;
}

export interface ExtensionCommand extends CommandHelp {
  readonly name: string;
  /** The heading under which `minos --help` lists the command. */
  readonly task: Task;
  /** What `minos --help` says about the command. */
  readonly summary: string;
  /** Imports the code of the command, which is done only when that command runs. */
  readonly load: () => Promise<Register>;
  /** The help of its subcommands, by their names. */
  readonly subcommands?: Readonly<Record<string, CommandHelp>>;
}

export const commandsOfExtensions = () => installedExtensions<CliExtension>().flatMap(({ commands = [] }) => commands);

/** The help of an extension's command that is called in this way, such as `minos NAME`. */
export function helpOfExtension(invocation: string): CommandHelp | undefined {
  const [, name, innerName] = invocation.split(" ");
  const command = commandsOfExtensions().find((candidate) => candidate.name === name);
  return innerName === undefined ? command : command?.subcommands?.[innerName];
}
