// Keeps the hosts for as long as a command lasts. A shrink, for example, makes many small batches, and each would
// otherwise start a host of its own.
import type { Command } from "commander";
import { keepHosts } from "../../campaign/index.js";

/** If the command throws, the hosts end with its process instead. */
export function addKeptHosts(command: Command): void {
  let hosts: ReturnType<typeof keepHosts> | undefined;
  command.hook("preAction", () => {
    hosts = keepHosts();
  });
  command.hook("postAction", () => hosts?.release());
}
