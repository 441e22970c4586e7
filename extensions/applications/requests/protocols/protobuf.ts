// Lists the numbers and the texts in a message of Protocol Buffers, without its schema (https://protobuf.dev/programming-guides/encoding/).
//
//   order { number: 17  tags: "gift" }      f1f1=17   f1f2=gift
//
// The numbers of the fields stand in for their names, so that ../possible-keys.ts gives a value the same label in each message.
import { effectIds } from "../../../../history/index.js";

const wireTypes = { varint: 0, fixed64: 1, bytes: 2, fixed32: 5 };
const maxDepth = 8;
const maxValues = 4_096;
/** A longer name with digits would pass for a generated key. */
const maxNameLength = 7;

class Reader {
  #position = 0;

  constructor(private readonly bytes: Buffer) {}

  get isAtEnd(): boolean {
    return this.#position >= this.bytes.length;
  }

  take(length: number): Buffer {
    const start = this.#position;
    this.#position += length;
    if (this.#position > this.bytes.length) throw new RangeError("the message ends within a field");
    return this.bytes.subarray(start, this.#position);
  }

  varint(): bigint {
    let value = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = this.take(1).readUInt8(0);
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    throw new RangeError("a varint has at most ten bytes");
  }
}

const mayBeId = (number: bigint): boolean => number >= effectIds.min && number <= effectIds.max;

/** The types `sint32` and `sint64` hold twice a positive number. Only a schema could tell, so an id counts in both forms. */
const readingsOf = (varint: bigint): readonly bigint[] =>
  varint % 2n === 0n && mayBeId(varint / 2n) ? [varint, varint / 2n] : [varint];

/** Returns undefined if the bytes are not what `read` expects. */
function tryToRead<Result>(bytes: Buffer, read: (reader: Reader) => Result): Result | undefined {
  try {
    return read(new Reader(bytes));
  } catch {
    return undefined;
  }
}

function packedNumbers(reader: Reader): readonly bigint[] {
  const numbers: bigint[] = [];
  while (!reader.isAtEnd && numbers.length < maxValues) numbers.push(...readingsOf(reader.varint()));
  return numbers;
}

/** A field with a length holds a text, a message, a packed list of numbers, or any bytes. */
function valuesOfBytes(bytes: Buffer, name: string, depth: number): readonly string[] {
  const text = bytes.toString("latin1");
  if (/^[ -~]*$/.test(text)) return [`${name}=${text}`];

  const nested = depth < maxDepth ? tryToRead(bytes, (reader) => valuesOfFields(reader, name, depth + 1)) : undefined;
  const numbers = tryToRead(bytes, packedNumbers) ?? [];
  // A list of ids may look like a message by chance, and a message may look like a list.
  const isListOfIds = numbers.some(mayBeId) && numbers.every((number) => number >= effectIds.min);
  if (isListOfIds) return [`${name}=[${numbers.join()}]`];

  // Other bytes stay bare, because ../unpack.ts knows an encoding by the first ones.
  return nested ?? [text];
}

function valuesOfFields(reader: Reader, outerName: string, depth: number): readonly string[] {
  const values: string[] = [];

  while (!reader.isAtEnd && values.length < maxValues) {
    const tag = reader.varint();
    if (tag < 8n || tag >= 2n ** 32n) throw new RangeError("no field has this number");

    const name = `${outerName}f${tag >> 3n}`.slice(-maxNameLength);
    switch (Number(tag & 7n)) {
      case wireTypes.varint:
        values.push(`${name}=${readingsOf(reader.varint()).join(" ")}`);
        break;
      case wireTypes.fixed64:
        values.push(`${name}=${reader.take(8).readBigUInt64LE()}`);
        break;
      case wireTypes.fixed32:
        values.push(`${name}=${reader.take(4).readUInt32LE()}`);
        break;
      case wireTypes.bytes:
        values.push(...valuesOfBytes(reader.take(Number(reader.varint())), name, depth));
        break;
      default:
        throw new RangeError("no field has this type");
    }
  }
  return values;
}

/** The values of a message. Bytes in another format, such as JSON, count as one text. */
export function valuesOfProtobuf(message: Buffer): readonly string[] {
  const text = message.toString("latin1");
  if (/^\s*\{\s*"/.test(text)) return [text];
  return tryToRead(message, (reader) => valuesOfFields(reader, "", 0)) ?? [text];
}
