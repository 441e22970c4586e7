// Compresses numbers of very different sizes, such as the gaps between events. The magnitude of such a number is
// predictable, but its low bits are noise, which would only disturb deflate. So a number is split like a float:
//
//   1000 = binary 1 11 1101000   →   a symbol for the exponent 9 and the two bits 11, and the low bits 1101000
//
// A symbol is one byte, and each exponent has four of them. Symbols and low bits go into separate streams.
import { ByteReader, ByteWriter, unzigzag, zigzag } from "./bytes.js";

/**
 * A number below this value is stored directly as its symbol. The symbols from this value on stand for exponents,
 * beginning with the exponent 3, because 8 = 2³.
 */
const firstExponentSymbol = 8;
/** This symbol announces a negative number n, which follows as -n - 1. */
const negativeSymbol = 255;
/** At most this many bits are written or read at once, because JavaScript's shifts work on 32 bits only. */
const bitsAtOnce = 16;

/** Packs values of any number of bits into bytes, the lowest bit first. */
class BitWriter {
  readonly bytes = new ByteWriter();
  /** The bits that do not fill a byte yet. */
  #pending = 0;
  #pendingBits = 0;

  write(value: number, bits: number): void {
    let rest = value;
    for (let remaining = bits; remaining > 0; remaining -= bitsAtOnce) {
      const chunkBits = Math.min(remaining, bitsAtOnce);
      const scale = 2 ** chunkBits;
      this.#pending |= (rest % scale) << this.#pendingBits;
      rest = Math.floor(rest / scale);
      this.#pendingBits += chunkBits;
      while (this.#pendingBits >= 8) {
        this.bytes.byte(this.#pending & 0xff);
        this.#pending >>>= 8;
        this.#pendingBits -= 8;
      }
    }
  }

  /** Fills the last byte with zeros. Write no more afterwards. */
  end(): void {
    if (this.#pendingBits > 0) this.bytes.byte(this.#pending);
    this.#pending = 0;
    this.#pendingBits = 0;
  }
}

class BitReader {
  #pending = 0;
  #pendingBits = 0;

  constructor(private readonly source: ByteReader) {}

  read(bits: number): number {
    let value = 0;
    let scale = 1;
    for (let remaining = bits; remaining > 0; remaining -= bitsAtOnce) {
      const chunkBits = remaining < bitsAtOnce ? remaining : bitsAtOnce;
      while (this.#pendingBits < chunkBits) {
        this.#pending |= this.source.byte() << this.#pendingBits;
        this.#pendingBits += 8;
      }
      value += (this.#pending & ((1 << chunkBits) - 1)) * scale;
      scale *= 1 << chunkBits;
      this.#pending >>>= chunkBits;
      this.#pendingBits -= chunkBits;
    }
    return value;
  }
}

/** Writes safe integers. Negative ones cost an extra byte. */
export class NumberWriter {
  readonly symbols = new ByteWriter();
  readonly bits = new BitWriter();

  /** `precision` is how many bits are kept below the highest set bit. Longer numbers are rounded. */
  constructor(private readonly precision = 53) {}

  write(value: number): void {
    if (!Number.isSafeInteger(value)) throw new RangeError(`${value} is not a safe integer`);
    if (value < 0) {
      this.symbols.byte(negativeSymbol);
      this.write(-value - 1);
      return;
    }
    if (value < firstExponentSymbol) {
      this.symbols.byte(value);
      return;
    }

    // The highest bit is always 1, so the symbol holds only the exponent and the two bits after the highest one.
    const exponent = exponentOf(value);
    // `lowBits` counts the bits after the top three. Rounding removes the last `droppedBits` of them.
    const droppedBits = Math.max(0, exponent - this.precision);
    const lowBits = exponent - 2;
    const topThreeBits = Math.floor(value / 2 ** lowBits);
    this.symbols.byte(firstExponentSymbol + (exponent - 3) * 4 + (topThreeBits & 3));
    const low = value - topThreeBits * 2 ** lowBits;
    this.bits.write(Math.floor(low / 2 ** droppedBits), lowBits - droppedBits);
  }

  /** Writes in zigzag form (`bytes.ts`), which saves the extra byte in columns in which negative numbers are common. */
  signed(value: number): void {
    this.write(zigzag(value));
  }
}

/** The position of the highest set bit. `Math.clz32` works only on 32 bits, so larger values are divided first. */
function exponentOf(value: number): number {
  if (value <= 0x7fffffff) return 31 - Math.clz32(value);
  return 31 + exponentOf(Math.floor(value / 0x80000000));
}

/** Reads what a `NumberWriter` of the same precision wrote. A rounded number comes back as the middle of its range. */
export class NumberReader {
  readonly #symbols: ByteReader;
  readonly #bits: BitReader;
  readonly #precision: number;

  constructor(symbols: Uint8Array, bits: Uint8Array, precision = 53) {
    this.#symbols = new ByteReader(symbols);
    this.#bits = new BitReader(new ByteReader(bits));
    this.#precision = precision;
  }

  get atEnd(): boolean {
    return this.#symbols.atEnd;
  }

  read(): number {
    const symbol = this.#symbols.byte();
    if (symbol < firstExponentSymbol) return symbol;
    if (symbol === negativeSymbol) return -this.read() - 1;

    // This reverses `NumberWriter.write`. Four symbols share an exponent, and a symbol's last two bits are the two bits
    // after the number's leading 1. Adding 4 (binary 100) to them puts that leading 1 back.
    const exponent = ((symbol - firstExponentSymbol) >> 2) + 3;
    const droppedBits = exponent > this.#precision ? exponent - this.#precision : 0;
    const lowBits = exponent - 2;
    const low = this.#bits.read(lowBits - droppedBits);
    const value = (4 + ((symbol - firstExponentSymbol) & 3)) * 2 ** lowBits + low * 2 ** droppedBits;
    return droppedBits === 0 ? value : value + 2 ** (droppedBits - 1);
  }

  signed(): number {
    return unzigzag(this.read());
  }
}
