// Prints the rows that campaign/ has made for `minos ci` and `minos ci add`, and the warnings of a command with many runs.
import type { Row, SetupWarnings } from "../campaign/index.js";
import { folded, labelled } from "./labelled.js";
import type { Terminal } from "./terminal.js";

/** The rows for the warnings about the set-up that the runs of a command have had. */
export const warningRows = (warnings: SetupWarnings): readonly Row[] =>
  warnings.list().map((text) => ({ label: "warning", text }));

export function printRows(rows: readonly Row[], terminal: Pick<Terminal, "out">): void {
  const lines = rows.flatMap(({ label, text, isVerbatim }) =>
    isVerbatim ? labelled(label, text) : folded(label, text),
  );
  for (const line of lines) terminal.out(line);
}
