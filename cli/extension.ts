// The members of an extension that `cli/` reads.
import type { Register, Task } from "./cli.js";

export interface CliExtension {
  /** Commands of `minos`, such as `minos maelstrom`. */
  readonly commands?: readonly ExtensionCommand[];
}

export interface ExtensionCommand {
  readonly name: string;
  /** The heading under which `minos --help` lists the command. */
  readonly task: Task;
  /** What `minos --help` says about the command. */
  readonly summary: string;
  /** Imports the code of the command, which is done only when that command runs. */
  readonly load: () => Promise<Register>;
}
