// A fast path for the messages between nodes. A run that keeps no trace needs to know only the sender, the receiver and
// the type of such a message, and that its line is valid JSON. A regular expression shows all that several times as
// fast as `JSON.parse`, because it builds no values.
//
// The expression matches only typical lines: no spaces, no escapes, the fields in the usual order, and little nesting.
import type { Message } from "./protocol.js";

const { raw } = String;
/** The content of a string without escapes. */
const stringContent = raw`[^"\\\x00-\x1f]*`;
const scalar = raw`"${stringContent}"|-?(?:0|[1-9]\d*)(?:\.\d+)?|true|false|null`;

/** A pattern for a list of items between two brackets. After each item comes either a comma and an item, or `close`. */
const listPattern = (open: string, item: string, close: string): string =>
  `\\${open}(?:${item}(?:,(?!\\${close})|(?=\\${close})))*\\${close}`;

/** A pattern for a JSON value with at most this many levels of arrays and objects. */
function valuePattern(levels: number): string {
  if (levels === 0) return `(?:${scalar})`;

  const inner = valuePattern(levels - 1);
  const array = listPattern("[", inner, "]");
  const object = listPattern("{", `"${stringContent}":${inner}`, "}");
  return `(?:${scalar}|${array}|${object})`;
}

/** A body whose first field is its only "type". */
const body = raw`\{"type":"(${stringContent})"(?:,(?!"type")"${stringContent}":${valuePattern(4)})*\}`;
const typicalLine = new RegExp(raw`^\{"src":"(\w+)","dest":"(\w+)","body":${body}\}$`);
/** Longer lines are not tried, because the regular expression needs more stack the longer the line is. */
const maxLength = 100_000;

/**
 * Returns the message of a typical line, with only the `type` in its body. Null does not mean that the line is wrong:
 * it must then be parsed.
 */
export function skimMessage(line: string): Message | null {
  const found = line.length > maxLength ? null : typicalLine.exec(line);
  return found === null ? null : { src: found[1] ?? "", dest: found[2] ?? "", body: { type: found[3] } };
}
