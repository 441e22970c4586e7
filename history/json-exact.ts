// Finds what JSON.parse accepts silently, although it could falsify a verdict or crash the checker:
// - a duplicate field, where the last one would win;
// - a number that a double cannot hold, so that two numbers could become equal;
// - nesting that would overflow the stack later.
import { doubleOf, exactNumber } from "./exact-number.js";

/** Deeper values than this are refused. */
const maxJsonDepth = 200;

/** A place at which the parsed value does not represent its text. */
export interface Inexact {
  /** Offset in the text. */
  readonly offset: number;
  readonly problem: string;
}

/** One token of valid JSON: a string, a number, a punctuation mark or a literal. */
const jsonToken = /"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*|[[\]{}:,]|true|false|null/g;

/** Whether a double holds this decimal number so exactly that it prints as the same number again. */
export function isExactNumber(text: string): boolean {
  return String(Number(text)) === text || doubleOf(exactNumber(text)) !== null;
}

function isWithinDepth(value: unknown, maxDepth: number): boolean {
  if (typeof value !== "object" || value === null) return true;
  if (maxDepth <= 0) return false;
  const children: readonly unknown[] = Array.isArray(value) ? value : Object.values(value);
  return children.every((child) => isWithinDepth(child, maxDepth - 1));
}

/**
 * Checks that `value`, the result of JSON.parse, represents the text exactly, and returns null if it does.
 * `depth` is the number of lists and objects that enclose the text.
 */
export function inexactJson(text: string, value: unknown, depth = 0): Inexact | null {
  // The fast path: if the value prints as its text, apart from spaces, it was read exactly. A deeply nested value is
  // not printed, because printing could overflow the stack. A short text cannot be nested deeply, so its depth is not
  // measured.
  const isShallow = text.length < maxJsonDepth || isWithinDepth(value, maxJsonDepth - depth);
  const printed = isShallow ? JSON.stringify(value) : "";
  if (printed === text || printed === text.replaceAll(" ", "")) return null;

  // For each open object, the names of its fields so far. An open list has null.
  const openContainers: (Set<string> | null)[] = [];
  // The token before the current one. At a colon, that is the name of a field.
  let previous = "";
  let previousOffset = 0;
  for (const match of text.matchAll(jsonToken)) {
    const [token] = match;
    const offset = match.index;
    if (token === "{" || token === "[") {
      if (depth + openContainers.length >= maxJsonDepth)
        return { offset, problem: `nested deeper than ${maxJsonDepth} values` };
      openContainers.push(token === "{" ? new Set() : null);
    } else if (token === "}" || token === "]") {
      openContainers.pop();
    } else if (token === ":") {
      const names = openContainers.at(-1);
      const name = JSON.parse(previous) as string;
      if (names?.has(name) === true) return { offset: previousOffset, problem: `field ${previous} is given twice` };
      names?.add(name);
    } else if (/^[-\d]/.test(token) && !isExactNumber(token)) {
      return {
        offset,
        problem: `number ${token.slice(0, 40)} cannot be represented exactly in JavaScript; write it as a string`,
      };
    }
    previous = token;
    previousOffset = offset;
  }
  return null;
}

/** The offset of a field's value in the text of an object, or the offset of the object if it lacks the field. */
export function offsetOfField(text: string, name: string): number {
  let depth = 0;
  let previous = "";
  let isValueNext = false;
  for (const match of text.matchAll(jsonToken)) {
    const [currentToken] = match;
    if (isValueNext) return match.index;
    if (currentToken === "{" || currentToken === "[") depth += 1;
    else if (currentToken === "}" || currentToken === "]") depth -= 1;
    else if (currentToken === ":" && depth === 1) isValueNext = JSON.parse(previous) === name;
    previous = currentToken;
  }
  return Math.max(0, text.search(/\S/));
}
