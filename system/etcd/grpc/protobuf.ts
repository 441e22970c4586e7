// As much of Protocol Buffers as etcd's messages need. A message is a sequence of fields. Each begins with a tag,
// which is 8 × the field's number + its wire type. A varint is an integer in seven bits per byte, the lowest first.
// Source: https://protobuf.dev/programming-guides/encoding/

const wireType = { varint: 0, fixed64: 1, withLength: 2, fixed32: 5 } as const;

/**
 * The fields of a message to send, as pairs of field number and value. A value that is a list is a nested message.
 * A value `{ id }` is an integer of 64 bits, in the form that `Message.id` returns.
 */
export type Fields = readonly (readonly [number: number, value: number | string | Fields | { readonly id: string }])[];

export function encode(fields: Fields): number[] {
  const bytes: number[] = [];
  for (const [number, value] of fields) {
    const isId = typeof value === "object" && "id" in value;
    const isVarint = typeof value === "number" || isId;
    pushVarint(bytes, 8 * number + (isVarint ? wireType.varint : wireType.withLength));

    if (typeof value === "number") pushVarint(bytes, value);
    else if (isId) bytes.push(...Buffer.from(value.id || "00", "hex"));
    else {
      const content = typeof value === "string" ? Buffer.from(value) : encode(value);
      pushVarint(bytes, content.length);
      for (let index = 0; index < content.length; index++) bytes.push(content[index] ?? 0);
    }
  }
  return bytes;
}

function pushVarint(bytes: number[], value: number): void {
  let rest = value;
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) bytes.push((rest % 0x80) | 0x80);
  bytes.push(rest);
}

/** The value of a field for an integer of 64 bits. */
export function idOf(value: bigint): { readonly id: string } {
  const bytes: number[] = [];
  let rest = value;
  for (; rest >= 0x80n; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  return { id: Buffer.from([...bytes, Number(rest)]).toString("hex") };
}

/** A received message. Each method searches the bytes for its field, and throws if they are malformed. */
export class Message {
  #offset = 0;

  constructor(
    private readonly bytes: Buffer,
    private readonly start = 0,
    private readonly end = bytes.length,
  ) {}

  /** The first nested message with this number; null if there is none. */
  message(number: number): Message | null {
    return this.#seek(number) ? this.#readNested() : null;
  }

  /** The first string with this number. Empty if there is none, because the encoding leaves out empty strings. */
  text(number: number): string {
    const nested = this.message(number);
    return nested === null ? "" : this.bytes.toString("utf8", nested.start, nested.end);
  }

  /** The first integer with this number, or 0 if there is none. Above 2^53 it is rounded, so use `id` for ids. */
  integer(number: number): number {
    return this.#seek(number) ? this.#readVarint() : 0;
  }

  /**
   * The first integer with this number, for ids of up to 64 bits, which a JavaScript number would round. The result is
   * its encoded bytes in hex, so it can be compared and sent back. Empty if the field is absent, which means 0.
   */
  id(number: number): string {
    if (!this.#seek(number)) return "";
    const from = this.#offset;
    this.#readVarint();
    return this.bytes.toString("hex", from, this.#offset);
  }

  /** The bytes of each nested message with this number. */
  all(number: number): readonly Buffer[] {
    const found: Buffer[] = [];
    for (let from = this.start; this.#seek(number, from); from = this.#offset) {
      const { start, end } = this.#readNested();
      found.push(this.bytes.subarray(start, end));
    }
    return found;
  }

  /** Moves to the value of the next field with this number. Returns false if there is none. */
  #seek(number: number, from = this.start): boolean {
    for (this.#offset = from; this.#offset < this.end;) {
      const tag = this.#readVarint();
      if (tag >> 3 === number) return true;

      const type = tag & 7;
      if (type === wireType.varint) this.#readVarint();
      else if (type === wireType.withLength) this.#readNested();
      else if (type === wireType.fixed64) this.#skip(8);
      else if (type === wireType.fixed32) this.#skip(4);
      else throw new Error(`etcd's answer has the unknown wire type ${type}`);
    }
    return false;
  }

  #readNested(): Message {
    const length = this.#readVarint();
    this.#skip(length);
    return new Message(this.bytes, this.#offset - length, this.#offset);
  }

  #skip(length: number): void {
    this.#offset += length;
    if (this.#offset > this.end) throw new Error("etcd's answer ends inside a field");
  }

  #readVarint(): number {
    for (let value = 0, factor = 1; this.#offset < this.end; factor *= 0x80) {
      const byte = this.bytes[this.#offset++] ?? 0;
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return value;
    }
    throw new Error("etcd's answer ends inside a number");
  }
}
