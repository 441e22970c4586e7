// Turns the encodings in which job queues wrap their arguments into text, so that ids and keys can be found in it.
//
//   Celery   JSON or pickle, in Base64          RQ     pickle, compressed
//   Huey     pickle                             bytea  hexadecimal digits behind `\x`
//
// Values and results have one character for each byte. Nothing of a pickle is carried out: its numbers and strings are only listed.
import { unzipSync } from "node:zlib";

const maxUnpackedBytes = 65_536;
const maxDepth = 3;

const encodedWord = /\\x(?:[\da-f]{2})+|[\w+/-]{12,}={0,2}|(?<=")[\w+/]{2,11}={1,2}(?=")/g;
const isPrintable = (text: string): boolean => /^[\t\n\r -~]+$/.test(text);

/** The text that a value holds. What is not encoded stays as it is. */
export function unpacked(value: string, depth = 0): string {
  if (depth === maxDepth) return value;

  const content = contentOf(value);
  if (content !== undefined) return unpacked(content, depth + 1);

  return value.replaceAll(encodedWord, (word) => {
    const bytes = word.startsWith("\\") ? Buffer.from(word.slice(2), "hex") : Buffer.from(word, "base64");
    const decoded = bytes.toString("latin1");
    const text = contentOf(decoded) ?? decoded;
    // Any long word can be decoded, but mostly into noise.
    const isReadable = text !== decoded || isPrintable(text) || /\d{10}|^\[\[|^\{"/.test(text);
    return isReadable ? unpacked(text, depth + 1) : word;
  });
}

/** What a compressed value or a pickle holds. Undefined for any other value. */
function contentOf(value: string): string | undefined {
  const first = value.charCodeAt(0);
  const second = value.charCodeAt(1);
  const isCompressed = (first === 0x78 && (first * 256 + second) % 31 === 0) || (first === 0x1f && second === 0x8b);
  const isPickle = first === 0x80 && second >= 2 && second <= 5;
  if (!isCompressed && !isPickle) return undefined;

  const bytes = Buffer.from(value, "latin1");
  try {
    return isPickle ? textOfPickle(bytes) : unzipSync(bytes, { maxOutputLength: maxUnpackedBytes }).toString("latin1");
  } catch {
    return undefined;
  }
}

/** The opcodes of Python's module `pickletools`, by the number of bytes that follow them. The others have no argument. */
const opcodes = {
  integers: new Map([
    ["K", 1],
    ["M", 2],
    ["J", 4],
  ]),
  /** The bytes give the length of a string, or for `\x8a` that of a long integer. */
  lengths: new Map([...withSize("UC\x8c\x8a", 1), ...withSize("TXB\x8b", 4), ...withSize("\x8d\x8e\x96", 8)]),
  others: new Map([
    ...withSize("\x80\x82hq", 1),
    ...withSize("\x83", 2),
    ...withSize("\x84jr", 4),
    ...withSize("G\x95", 8),
  ]),
};

function withSize(signs: string, size: number): readonly (readonly [string, number])[] {
  return signs.split("").map((sign) => [sign, size]);
}

/** Lists the strings and integers of a pickle. A string names the integer after it, as in `order=17`. */
function textOfPickle(bytes: Buffer): string {
  let text = "";
  let position = 0;
  const addInteger = (size: number): void => {
    text += `${/[a-z]$/i.test(text) ? "=" : ", "}${size > 0 && size <= 6 ? bytes.readUIntLE(position, size) : 0}`;
  };

  while (position < bytes.length) {
    const opcode = bytes.toString("latin1", position, position + 1);
    position += 1;

    const integerSize = opcodes.integers.get(opcode);
    const lengthSize = opcodes.lengths.get(opcode);
    if (integerSize !== undefined) addInteger(integerSize);
    position += integerSize ?? opcodes.others.get(opcode) ?? 0;
    // The name of a class is two lines in the older protocols.
    if (opcode === "c") position = bytes.indexOf("\n", bytes.indexOf("\n", position) + 1) + 1 || bytes.length;
    if (lengthSize === undefined) continue;

    const length = bytes.readUIntLE(position, Math.min(lengthSize, 6));
    position += lengthSize;
    if (opcode === "\x8a") addInteger(length);
    else text += `, ${bytes.toString("latin1", position, position + length)}`;
    position += length;
  }
  return text;
}
