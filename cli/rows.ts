// Prints the rows that campaign/ has made for `minos ci` and `minos ci add`.
import type { Row } from "../campaign/index.js";
import { folded, labelled } from "./labelled.js";
import type { Terminal } from "./terminal.js";

export function printRows(rows: readonly Row[], terminal: Pick<Terminal, "out">): void {
  const lines = rows.flatMap(({ label, text, isVerbatim }) =>
    isVerbatim ? labelled(label, text) : folded(label, text),
  );
  for (const line of lines) terminal.out(line);
}
