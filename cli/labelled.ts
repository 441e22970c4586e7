// Formats output in two columns, a short label and its text:
//
//   report       results/latest/report.html
//   stats        1200 operations (1180 ok, 12 failed, 8 info); faults: kill ×3,
//                partition
import { stripVTControlCharacters } from "node:util";

const columns = 80;
const labelColumns = 12;

/** One line. Colours in the label do not count towards its width. */
export function labelled(label: string, text: string): string {
  const width = stripVTControlCharacters(label).length;
  return `${label}${" ".repeat(Math.max(0, labelColumns - width))} ${text}`;
}

/** Like `labelled`, but wraps a long text into several lines. */
export function folded(label: string, text: string): readonly string[] {
  const textColumns = columns - labelColumns - 1;
  // The text is never wrapped right after "minos". terminal.ts rewrites a command such as `minos logs` to the way in
  // which the user calls Minos, and finds the command only if both words are on one line.
  const words = text.split(/(?<!\bminos) /);

  const lines: string[] = [];
  let line = "";
  for (const word of words) {
    if (line === "") line = word;
    else if (line.length + 1 + word.length <= textColumns) line = `${line} ${word}`;
    else {
      lines.push(line);
      line = word;
    }
  }
  lines.push(line);

  return lines.map((content, index) => labelled(index === 0 ? label : "", content));
}
