// Formats output in two columns, a short label and its text:
//
//   report       results/latest/report.html
//   stats        1200 operations (1180 ok, 12 failed, 8 info); faults: kill ×3,
//                partition
import { stripVTControlCharacters } from "node:util";
import { masked } from "../history/index.js";
import { asTyped } from "../run/index.js";

const labelColumns = 12;
/** The width of the output if it leads to a pipe or a file, or to a terminal that does not tell its size. */
const defaultColumns = 80;

const terminalColumns = (): number => (process.stdout.isTTY && process.stdout.columns) || defaultColumns;

/**
 * Matches a space at which a line may end. That excludes the spaces of a command in backticks, which people copy. It also
 * excludes the space after "minos", because terminal.ts rewrites a command such as `minos logs` to the way in which the
 * user calls Minos, and finds the command only if both words are on one line. And no line may begin with "::", which
 * GitHub Actions would take for a command, even in text that a system has answered.
 */
const breakableSpace = /(?<!\bminos|`minos [^`]*) (?! *::)/;

/** One line. Colours in the label do not count towards its width. */
export function labelled(label: string, text: string): string {
  const width = stripVTControlCharacters(label).length;
  return `${label}${" ".repeat(Math.max(0, labelColumns - width))} ${text}`;
}

/** Like `labelled`, but wraps prose to the width of the terminal. A command or a path by itself belongs in `labelled`. */
export function folded(label: string, text: string): readonly string[] {
  const textColumns = terminalColumns() - labelColumns - 1;

  const lines: string[] = [];
  let line = "";
  // A secret with a space in it would no longer be recognised once it stands on two lines.
  for (const word of masked(text).split(breakableSpace)) {
    if (line === "") line = word;
    else if (asTyped(`${line} ${word}`).length <= textColumns) line = `${line} ${word}`;
    else {
      lines.push(line);
      line = word;
    }
  }
  lines.push(line);

  return lines.map((content, index) => labelled(index === 0 ? label : "", content));
}
