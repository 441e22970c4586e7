// Writes and reads integers in LEB128: seven bits in each byte, the lowest first, and the top bit set if more bytes
// follow. Small numbers thus take one byte. Signed integers are first mapped to unsigned ones ("zigzag", as in Protocol
// Buffers). The format holds every safe integer, because times in nanoseconds need far more than 32 bits. Node.js and
// the browser both run this file.

const initialCapacity = 1024;
/** The most bytes that one integer takes: a safe integer has 53 bits, which need eight bytes of seven bits each. */
const maxIntegerBytes = 8;

/** The largest magnitude that `ByteWriter.signed` accepts. Zigzag doubles it, and the result must be a safe integer. */
export const signedLimit = Math.floor(Number.MAX_SAFE_INTEGER / 2);

/** Maps 0, -1, 1, -2, … to 0, 1, 2, 3, … */
export const zigzag = (value: number): number => (value >= 0 ? value * 2 : -value * 2 - 1);
export const unzigzag = (raw: number): number => (raw % 2 === 0 ? raw / 2 : -(raw + 1) / 2);

/** Appends to a buffer that doubles when full. */
export class ByteWriter {
  #bytes = new Uint8Array(initialCapacity);
  #length = 0;

  get length(): number {
    return this.#length;
  }

  #reserve(count: number): void {
    const needed = this.#length + count;
    if (needed <= this.#bytes.length) return;
    const larger = new Uint8Array(Math.max(this.#bytes.length * 2, needed));
    larger.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = larger;
  }

  unsigned(value: number): void {
    if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`${value} is not an unsigned safe integer`);
    this.#reserve(maxIntegerBytes);

    let rest = value;
    // Shifts work on 32 bits only, so large values are divided down first.
    while (rest > 0x7fffffff) {
      this.#bytes[this.#length++] = (rest % 128) | 0x80;
      rest = Math.floor(rest / 128);
    }
    while (rest > 0x7f) {
      this.#bytes[this.#length++] = (rest & 0x7f) | 0x80;
      rest >>>= 7;
    }
    this.#bytes[this.#length++] = rest;
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#bytes[this.#length++] = value;
  }

  signed(value: number): void {
    if (!Number.isSafeInteger(value) || Math.abs(value) > signedLimit)
      throw new RangeError(`${value} is out of the range of a signed column`);
    this.unsigned(zigzag(value));
  }

  bytes(value: Uint8Array): void {
    this.#reserve(value.length);
    this.#bytes.set(value, this.#length);
    this.#length += value.length;
  }

  clear(): void {
    this.#length = 0;
  }

  /** The bytes written so far, without copying or removing them. Use or copy the result before you write more. */
  take(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }
}

/** Reads what a `ByteWriter` wrote. Every method throws a RangeError rather than read past the end. */
export class ByteReader {
  #position = 0;

  constructor(private readonly source: Uint8Array) {}

  get atEnd(): boolean {
    return this.#position === this.source.length;
  }

  unsigned(): number {
    let value = 0;
    let scale = 1;
    for (let count = 0; count < maxIntegerBytes; count++) {
      const byte = this.source[this.#position++];
      if (byte === undefined) throw new RangeError("the report's data ends in the middle of a number");
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
      scale *= 128;
    }
    throw new RangeError("a number in the report's data is longer than any safe integer");
  }

  byte(): number {
    const byte = this.source[this.#position++];
    if (byte === undefined) throw new RangeError("the report's data ends in the middle of a column");
    return byte;
  }

  signed(): number {
    return unzigzag(this.unsigned());
  }

  bytes(count: number): Uint8Array {
    const end = this.#position + count;
    if (end > this.source.length) throw new RangeError("the report's data ends in the middle of a section");
    const view = this.source.subarray(this.#position, end);
    this.#position = end;
    return view;
  }
}
