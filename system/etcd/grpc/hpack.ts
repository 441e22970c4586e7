// HPACK (RFC 7541), the encoding of headers in HTTP/2. This is only the part that gRPC needs on a connection which
// allows its server no dynamic table: plain literals for requests, and literals and Huffman codes for responses.

/** A request's headers as plain literals. Each name and value is shorter than 127 bytes. */
export function encodeHeaders(headers: Readonly<Record<string, string>>): Buffer {
  const literal = (text: string): string => `${String.fromCharCode(text.length)}${text}`;
  // The byte 0 begins a field whose name and value are both spelt out.
  const fields = Object.entries(headers).map(([name, value]) => `\0${literal(name)}${literal(value)}`);
  return Buffer.from(fields.join(""), "latin1");
}

/**
 * Decodes the fields of a block whose names are spelt out, which those of gRPC always are. Fields whose names come from
 * the static table, such as `:status`, are skipped. Throws for a malformed block.
 */
export function decodeHeaders(block: Buffer): ReadonlyMap<string, string> {
  const headers = new Map<string, string>();
  let offset = 0;

  /** An integer begins in the low bits of a byte. If those are all set, it continues with seven bits per byte. */
  const readInteger = (prefixBits: number): number => {
    const max = 2 ** prefixBits - 1;
    let value = block.readUInt8(offset++) & max;
    for (let factor = 1, continues = value === max; continues; factor *= 0x80) {
      const byte = block.readUInt8(offset++);
      value += (byte & 0x7f) * factor;
      continues = byte >= 0x80;
    }
    return value;
  };

  const readText = (): string => {
    const isHuffman = block.readUInt8(offset) >= 0x80;
    const length = readInteger(7);
    const bytes = block.subarray(offset, offset + length);
    offset += length;
    if (bytes.length < length) throw new Error("an HTTP/2 header of etcd's answer ends in the middle of a string");
    return isHuffman ? decodeHuffman(bytes) : bytes.toString("latin1");
  };

  // The high bits of its first byte tell the kind of a field (section 6).
  while (offset < block.length) {
    const firstByte = block.readUInt8(offset);
    const isIndexed = firstByte >= 0x80;
    const isTableSizeUpdate = firstByte >> 5 === 1;
    if (isIndexed || isTableSizeUpdate) {
      readInteger(isIndexed ? 7 : 5);
      continue;
    }

    const indexOfName = readInteger(firstByte >= 0x40 ? 6 : 4);
    const name = indexOfName === 0 ? readText() : null;
    const value = readText();
    if (name !== null) headers.set(name, value);
  }
  return headers;
}

/**
 * The characters of the Huffman code (appendix B), by the number of bits of their codes. The code is canonical: the
 * codes of one length are consecutive numbers, in the order given here, so this table determines them all. The
 * characters that are missing cannot occur, because gRPC escapes them.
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
  // `length` is the number of bits read since the last character, and `rank` is their value minus the first code of
  // that length. If `rank` is the index of a character of that length, that character is complete.
  let rank = 0;
  let length = 0;
  for (const byte of bytes)
    for (let bit = 7; bit >= 0; bit--) {
      rank = 2 * rank + ((byte >> bit) & 1);
      length += 1;
      const symbols = symbolsOfLength[length] ?? "";
      if (rank < symbols.length) {
        text = text + symbols.charAt(rank);
        rank = 0;
        length = 0;
      } else if (length < longestCode) rank -= symbols.length;
      else throw new Error("a header holds a character that gRPC does not allow");
    }
  return text;
}
