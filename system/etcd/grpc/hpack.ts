// The headers of HTTP/2 (RFC 7541), for a connection that allows its server no dynamic table.

/** A request's headers as plain literals. Each name and value is shorter than 127 bytes. */
export function encodeHeaders(headers: Readonly<Record<string, string>>): Buffer {
  const literal = (text: string): string => `${String.fromCharCode(text.length)}${text}`;
  const fields = Object.entries(headers).map(([name, value]) => `\0${literal(name)}${literal(value)}`);
  return Buffer.from(fields.join(""), "latin1");
}

/** The fields of a block that spell out their names. Those of gRPC are among them. Throws for a malformed block. */
export function decodeHeaders(block: Buffer): ReadonlyMap<string, string> {
  const headers = new Map<string, string>();
  let at = 0;
  const integer = (bits: number): number => {
    const max = 2 ** bits - 1;
    let value = block.readUInt8(at++) & max;
    for (let factor = 1, goesOn = value === max; goesOn; factor *= 0x80) {
      const byte = block.readUInt8(at++);
      value += (byte & 0x7f) * factor;
      goesOn = byte >= 0x80;
    }
    return value;
  };
  const text = (): string => {
    const isCoded = block.readUInt8(at) >= 0x80;
    const length = integer(7);
    const bytes = block.subarray(at, (at += length));
    if (bytes.length < length) throw new Error("a header ends inside a text");
    return isCoded ? decodeHuffman(bytes) : bytes.toString("latin1");
  };
  while (at < block.length) {
    const first = block.readUInt8(at);
    // A field of the static table, or a new size of the dynamic one.
    if (first >= 0x80 || first >> 5 === 1) integer(first >= 0x80 ? 7 : 5);
    else if (integer(first >= 0x40 ? 6 : 4) === 0) headers.set(text(), text());
    else text();
  }
  return headers;
}

/**
 * The symbols of the Huffman code by the length of their codes (appendix B). The code is canonical, so
 * the lengths determine it. gRPC escapes all characters that have longer codes.
 */
const symbolsOfLength: Readonly<Record<number, string>> = {
  5: "012aceiost",
  6: " %-./3456789=A_bdfghlmnpru",
  7: ":BCDEFGHIJKLMNOPQRSTUVWYjkqvwxyz",
  8: "&*,;XZ",
  10: '!"()?',
  11: "'+|",
  12: "#>",
  13: "\0$@[]~",
  14: "^}",
  15: "<`{",
  19: "\\",
};
const longestCode = 19;

function decodeHuffman(bytes: Buffer): string {
  let text = "";
  // `rank` is the code so far, minus the first code of its length.
  let rank = 0;
  let length = 0;
  for (const byte of bytes)
    for (let bit = 7; bit >= 0; bit--) {
      rank = 2 * rank + ((byte >> bit) & 1);
      const symbols = symbolsOfLength[++length] ?? "";
      if (rank < symbols.length) {
        text = text + symbols.charAt(rank);
        rank = 0;
        length = 0;
      } else if (length < longestCode) rank -= symbols.length;
      else throw new Error("a header holds a character that gRPC does not allow");
    }
  return text;
}
