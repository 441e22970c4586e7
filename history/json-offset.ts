// Finds the position of a JSON syntax error, for a message. JSON.parse reports it in words that differ between versions
// of Node.js, so this file scans the text again, with a small state machine that builds no values.

/* oxlint-disable no-control-regex -- JSON strings hold no control characters */
const whitespace = /[ \t\r\n]*/y;
/** A string, a number, `true`, `false` or `null`. */
const scalar =
  /"(?:[^"\\\u0000-\u001f]|\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4}))*"|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null/y;
/** A string, as in `scalar`. */
const fieldName = /"(?:[^"\\\u0000-\u001f]|\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4}))*"/y;

/** The offset of the first unexpected token, or the text's length if it ends too early. */
export function jsonErrorOffset(text: string): number {
  /** The open arrays and objects, innermost last. */
  const stack: ("[" | "{")[] = [];
  /** What may come next. "comma" follows a complete value, where the end of its container may come too. */
  let expected: "value" | "value or ]" | "name" | "name or }" | "colon" | "comma" = "value";
  let offset = 0;
  /** If the pattern matches at `offset`, moves past the match and returns true. */
  const consume = (pattern: RegExp): boolean => {
    pattern.lastIndex = offset;
    if (!pattern.test(text)) return false;
    offset = pattern.lastIndex;
    return true;
  };

  for (;;) {
    consume(whitespace);
    const character = text.charAt(offset);
    const container = stack.at(-1);
    // The outermost value is complete, so whatever follows is the error.
    if (expected === "comma" && container === undefined) return offset;

    const closesContainer =
      (character === "]" && container === "[" && (expected === "comma" || expected === "value or ]")) ||
      (character === "}" && container === "{" && (expected === "comma" || expected === "name or }"));
    if (closesContainer) {
      stack.pop();
      offset += 1;
      expected = "comma";
    } else if (expected === "comma" && character === ",") {
      offset += 1;
      expected = container === "[" ? "value" : "name";
    } else if (expected === "colon" && character === ":") {
      offset += 1;
      expected = "value";
    } else if ((expected === "name" || expected === "name or }") && consume(fieldName)) {
      expected = "colon";
    } else if (expected !== "value" && expected !== "value or ]") {
      return offset;
    } else if (character === "[" || character === "{") {
      stack.push(character);
      offset += 1;
      expected = character === "[" ? "value or ]" : "name or }";
    } else if (consume(scalar)) {
      expected = "comma";
    } else {
      return offset;
    }
  }
}
