// Formats output in two columns, a short label and its text:
//
//   report       results/latest/report.html
//   stats        1200 operations (1180 ok, 12 failed, 8 info); faults: kill ×3,
//                partition
import { stripVTControlCharacters } from "node:util";
import { masked } from "../history/index.js";
import { asTyped, quotedValue } from "../run/index.js";
import type { Terminal } from "./terminal.js";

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

/** Stands for a space at which no line may end. It is a noncharacter, which no text should hold. */
const fixedSpace = "\uFDD0";

/** Splits prose where a line may end. A value that looks like a command stays whole, so that terminal.ts sees its quotes. */
function wordsOf(text: string): readonly string[] {
  const keepWhole = (value: string): string => (value.includes("minos ") ? value.replaceAll(" ", fixedSpace) : value);
  const words = text.replaceAll(quotedValue, keepWhole).split(breakableSpace);
  return words.map((word) => word.replaceAll(fixedSpace, " "));
}

/** One line. Colours in the label do not count towards its width. */
export function labelled(label: string, text: string): string {
  const width = stripVTControlCharacters(label).length;
  return `${label}${" ".repeat(Math.max(0, labelColumns - width))} ${text}`;
}

/** Fills lines of at most `columns` with these words. A word that is longer has a line to itself. */
function filledLines(words: readonly string[], columns: number): readonly string[] {
  const lines: string[] = [];
  let line = "";

  for (const word of words) {
    if (line === "") line = word;
    else if (stripVTControlCharacters(asTyped(`${line} ${word}`)).length <= columns) line = `${line} ${word}`;
    else {
      lines.push(line);
      line = word;
    }
  }
  return [...lines, line];
}

/** Like `labelled`, but wraps prose to the width of the terminal. A command or a path by itself belongs in `labelled`. */
export function folded(label: string, text: string): readonly string[] {
  // A secret with a space in it would no longer be recognised once it stands on two lines.
  const words = wordsOf(masked(text));
  const lines = filledLines(words, terminalColumns() - labelColumns - 1);

  return lines.map((content, index) => labelled(index === 0 ? label : "", content));
}

/** Matches the beginning of a command without backticks. Nothing marks its end, so the rest of its line stays together. */
const startOfCommand = /(?<!`[^`]*)\bminos (?=[a-z])/;
/** The further lines of a wrapped one are indented by this much more. */
const hangingIndent = "  ";

function wrappedLine(line: string, columns: number): string {
  const content = line.trimStart();
  const indent = line.slice(0, line.length - content.length);

  const commandIndex = startOfCommand.exec(content)?.index ?? content.length;
  const words = [...wordsOf(content.slice(0, commandIndex))];
  const lastWord = `${words.pop() ?? ""}${content.slice(commandIndex)}`;

  const lines = filledLines([...words, lastWord], columns - indent.length - hangingIndent.length);
  return indent + lines.join(`\n${indent}${hangingIndent}`);
}

/** The part of a stream that tells whether it leads to a screen, and how wide that is. */
type Screen = Partial<Pick<NodeJS.WriteStream, "isTTY" | "columns">>;

/**
 * Wraps text without labels, such as an error, so that a screen does not break it within words. In a pipe or a file the text
 * stays as it is, because people and programs search logs for whole messages.
 */
export function wrappedFor({ isTTY = false, columns }: Screen, text: string): string {
  if (!isTTY) return text;

  const lines = masked(text).split("\n");
  return lines.map((line) => wrappedLine(line, columns || defaultColumns)).join("\n");
}

/** A terminal that passes all results through `wrappedFor`. */
export const wrappingResults = (terminal: Terminal): Terminal => ({
  ...terminal,
  out: (text) => terminal.out(wrappedFor(process.stdout, text)),
});

/** The numbered steps that repeat a failure. */
export const stepLines = (steps: readonly string[]): readonly string[] =>
  steps.flatMap((step, index) => folded(`step ${index + 1}`, step));
