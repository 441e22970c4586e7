// Base 91 for data in a script element. Two characters hold 13 bits, so data grows by 23 % instead
// of base64's 33 %. The alphabet lacks `<`, `>` and `&`, so no data can end the element or begin a
// comment. The page imports this file: no Node, no DOM.

const bitsOfPair = 13;
const alphabet = Array.from({ length: 0x7f - 0x21 }, (_, place) => 0x21 + place).filter(
  (code) => !"<>&".includes(String.fromCharCode(code)),
);
const pairMask = (1 << bitsOfPair) - 1;
const base = alphabet.length;

export function encodeAsText(bytes: Uint8Array): string {
  const codes = new Uint8Array(Math.ceil((bytes.length * 8) / bitsOfPair) * 2);
  let at = 0;
  let pending = 0;
  let count = 0;
  const pair = (value: number): void => {
    codes[at++] = alphabet[value % base] ?? 0;
    codes[at++] = alphabet[(value / base) | 0] ?? 0;
  };
  for (let place = 0; place < bytes.length; place++) {
    pending |= (bytes[place] ?? 0) << count;
    count += 8;
    if (count < bitsOfPair) continue;
    pair(pending & pairMask);
    pending >>>= bitsOfPair;
    count -= bitsOfPair;
  }
  if (count > 0) pair(pending);
  // An unpaired last character tells the reader to drop one byte of padding.
  return new TextDecoder().decode(codes) + (bytesIn(codes.length) > bytes.length ? surplus : "");
}

const surplus = "!";

function bytesIn(letters: number): number {
  return Math.floor((Math.floor(letters / 2) * bitsOfPair) / 8);
}

/** Decodes base 91. Throws a RangeError on a character outside the alphabet. */
export function decodeFromText(text: string): Uint8Array<ArrayBuffer> {
  const valueOf = new Int16Array(128).fill(-1);
  for (const [value, code] of alphabet.entries()) valueOf[code] = value;
  const value = (place: number): number => {
    const found = valueOf[text.charCodeAt(place)] ?? -1;
    if (found < 0) throw new RangeError(`letter ${place} of the report's data is not in its alphabet`);
    return found;
  };
  const bytes = new Uint8Array(bytesIn(text.length));
  let at = 0;
  let pending = 0;
  let count = 0;
  for (let place = 0; place + 1 < text.length; place += 2) {
    pending |= (value(place) + value(place + 1) * base) << count;
    count += bitsOfPair;
    while (count >= 8) {
      bytes[at++] = pending & 0xff;
      pending >>>= 8;
      count -= 8;
    }
  }
  return text.length % 2 === 0 ? bytes : bytes.subarray(0, -1);
}
