// Starts a server through a shell script, for servers that need some preparation before they run.
import type { Launch } from "../../cluster/index.js";

/**
 * Runs the text of a script with arguments. `needs` lists the files and programs that a container image must have for
 * it.
 */
export function shellScript(
  script: string,
  args: readonly string[],
  needs: readonly string[],
): Pick<Launch, "program" | "args"> {
  return { program: { kind: "executable", path: "/bin/sh", needs }, args: ["-ec", script, "sh", ...args] };
}
