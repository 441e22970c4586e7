// Invalid UTF-8 is refused with its position, because replacement could make two values equal.
import { describe, expect, test } from "vitest";
import { assertUtf8 } from "./decode.js";
import { MalformedHistory } from "./malformed.js";
import { memorySource } from "./source.js";

const bytes = (...parts: readonly (string | number)[]): Uint8Array =>
  Buffer.concat(parts.map((part) => (typeof part === "string" ? Buffer.from(part) : Buffer.from([part]))));

function placeOf(source: Uint8Array): string {
  try {
    assertUtf8(memorySource(source));
    return Buffer.from(source).toString();
  } catch (error) {
    if (error instanceof MalformedHistory) return error.message;
    throw error;
  }
}

describe("assertUtf8", () => {
  test("UTF-8 is decoded, a byte order mark kept for the reader to drop", () => {
    expect(placeOf(bytes('{:a "zażółć 🦉"}\n'))).toBe('{:a "zażółć 🦉"}\n');
    expect(placeOf(bytes("\uFEFF[]"))).toBe("\uFEFF[]");
    expect(placeOf(bytes())).toBe("");
  });

  test("an invalid byte is named with line, column and value", () => {
    expect(placeOf(bytes("ab\nżc", 0xff, "d\n"))).toBe("line 2, column 3: expected UTF-8, found byte 0xff");
    expect(placeOf(bytes(0x80))).toBe("line 1, column 1: expected UTF-8, found byte 0x80");
    // A character that is cut off by the end of its line, though not of the file.
    expect(placeOf(bytes("ab", 0xc5, "\ncd\n"))).toBe("line 1, column 3: expected UTF-8, found byte 0xc5");
  });

  test("a character cut off at the very end is no error", () => {
    expect(placeOf(bytes("ab\nc", 0xc5))).toBe("ab\nc\uFFFD");
  });
});
