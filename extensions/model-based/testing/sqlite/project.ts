// Runs the built command on the store of this folder, in a folder of the test's own.
import { join } from "node:path";
import { minos, temporaryFolder } from "../../../../test/testing/minos.js";

export const system = ["--system", join(import.meta.dirname, "system.mjs")];

/** The functions and faults of the small program that each planted bug has. */
export const programsByBug = {
  "stale-newest": "append, newest, trim, newest",
  "reused-number": "append, remove, a restart, append",
  "undone-trim": "append, append, trim, trim, a restart, list",
} as const;

export function sqliteProject() {
  const folder = temporaryFolder();
  /** `bugs` are those that the store has during this command. */
  const run = (bugs: string, ...args: readonly string[]) => minos(args, { cwd: folder, environment: { BUGS: bugs } });
  return { folder, run };
}
