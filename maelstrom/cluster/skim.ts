// Of a message between nodes, a hunt needs only its names, its type, and that it is JSON. A pattern
// shows that for typical lines several times as fast as `JSON.parse`, because it builds no values.
import type { Message } from "./protocol.js";

const { raw } = String;
/** Without escapes. */
const letters = raw`[^"\\\x00-\x1f]*`;
const scalar = raw`"${letters}"|-?(?:0|[1-9]\d*)(?:\.\d+)?|true|false|null`;

const listOf = (open: string, item: string, close: string): string =>
  `\\${open}(?:${item}(?:,(?!\\${close})|(?=\\${close})))*\\${close}`;

function valueOf(levels: number): string {
  if (levels === 0) return `(?:${scalar})`;
  const inner = valueOf(levels - 1);
  return `(?:${scalar}|${listOf("[", inner, "]")}|${listOf("{", `"${letters}":${inner}`, "}")})`;
}

const body = raw`\{"type":"(${letters})"(?:,(?!"type")"${letters}":${valueOf(4)})*\}`;
const defaultLine = new RegExp(raw`^\{"src":"(\w+)","dest":"(\w+)","body":${body}\}$`);
/** The stack of a match grows with the line. */
const maxLength = 100_000;

/** The message of a line, with only the `type` in its body. Null says nothing: the line must then be parsed. */
export function skimMessage(line: string): Message | null {
  const found = line.length > maxLength ? null : defaultLine.exec(line);
  return found === null ? null : { src: found[1] ?? "", dest: found[2] ?? "", body: { type: found[3] } };
}
