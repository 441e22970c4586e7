// Starts servers that need some steps before they run.
import type { Launch } from "../../cluster/index.js";

/** Runs a shell script with arguments. `needs`: as in `Executable`. */
export function shellScript(
  script: string,
  args: readonly string[],
  needs: readonly string[],
): Pick<Launch, "program" | "args"> {
  return { program: { kind: "executable", path: "/bin/sh", needs }, args: ["-ec", script, "sh", ...args] };
}
