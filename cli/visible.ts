// Makes control characters visible. Minos prints text from nodes and from other people's files, and an escape sequence
// in such text could hide or forge lines on the user's terminal.

/** Matches the marks that reorder text (bidi overrides), and all control characters except tabs and line ends. */
const controls = /(?![\t\n]|\r\n)[\p{Cc}\u202A-\u202E\u2066-\u2069]/gu;

/**
 * The escape sequences for bold, dim, red, green, yellow and cyan, and their resets. None of them hides or moves text.
 */
const ownColors = String.raw`\u001B\[(?:1|2|22|3[12369])m`;
const controlsBesideColors = new RegExp(`(?!${ownColors})${controls.source}`, "gu");

const escaped = (control: string): string => `\\u${control.charCodeAt(0).toString(16).padStart(4, "0")}`;

/** Spells out control characters as JSON does, so a JSON text keeps its meaning. */
export const visible = (text: string): string => text.replaceAll(controls, escaped);

/** Spells out the first colon of each line that begins with "::", which GitHub Actions would carry out as a command. */
export const withoutWorkflowCommands = (text: string): string =>
  text.replaceAll(/^([^\S\n]*):(?=:)/gm, (_, indent: string) => indent + escaped(":"));

/** Like `visible`, but keeps the colours that Minos uses. */
export const visibleWithColors = (text: string): string => text.replaceAll(controlsBesideColors, escaped);
