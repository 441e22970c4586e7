// Helpers for generators that turn texts from the code into paragraphs of a page.

const maxColumns = 130;

export const capitalized = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/**
 * Breaks a paragraph into lines, but never within a link or a piece of code. `indent` begins each line after the first,
 * as an item of a list needs it.
 */
export function wrapped(paragraph: string, indent = ""): string {
  const [first = "", ...words] = paragraph.match(/(?:`[^`]*`|\[[^\]]*\]|\S)+/g) ?? [];

  const lines: string[] = [];
  let line = first;
  for (const word of words) {
    if (line.length + 1 + word.length <= maxColumns) line = `${line} ${word}`;
    else {
      lines.push(line);
      line = indent + word;
    }
  }
  return [...lines, line].join("\n");
}
