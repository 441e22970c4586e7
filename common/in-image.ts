// What a process knows if `minos` has started it in the image of Minos, beside the Docker engine (docker/compose/beside/).
import { packageInfo } from "./package-root.js";

/** The user may set this variable to `always` or `never`. In the image, its value is `inside`. */
export const inImageVariable = "MINOS_IN_IMAGE";
/** Holds the width of the user's terminal, if standard error leads there from the image. */
const columnsVariable = "MINOS_TERMINAL_COLUMNS";
/** Is set if standard output leads to the user's terminal too. FORCE_COLOR would also colour the client's answers. */
const outputVariable = "MINOS_TERMINAL_OUTPUT";

export const runsInImage = (): boolean => process.env[inImageVariable] === "inside";

/** Whether this Minos is the one that the Dockerfile has installed, whose files the user's shell cannot reach. */
export const isInstalledInImage = (): boolean => packageInfo().root === "/opt/minos";

/** The variables that describe the terminal of this process to `adoptUsersTerminal`. */
export const terminalVariables = (): Readonly<Record<string, string>> => ({
  ...(process.stdout.isTTY && { [outputVariable]: "1" }),
  ...(process.stderr.isTTY && { [columnsVariable]: String(process.stderr.columns) }),
});

/**
 * Lets each output stream that leads to the user's terminal count as one. The container has no terminal of its own,
 * because that would merge the results with the progress.
 */
export function adoptUsersTerminal(): void {
  const columns = process.env[columnsVariable];
  if (columns !== undefined) Object.assign(process.stderr, { isTTY: true, columns: Number(columns) });
  if (outputVariable in process.env) Object.assign(process.stdout, { isTTY: true, columns: process.stderr.columns });

  // The children of this process write to pipes.
  delete process.env[columnsVariable];
  delete process.env[outputVariable];
}
