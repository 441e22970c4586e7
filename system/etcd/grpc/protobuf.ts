// As much of Protocol Buffers as etcd's messages need: varints and fields with a length.
// Source: https://protobuf.dev/programming-guides/encoding/

/** The fields of a message to send. A list is a nested message. An `id` comes from `Message.id`. */
export type Fields = readonly (readonly [number: number, value: number | string | Fields | { readonly id: string }])[];

export function encode(fields: Fields): number[] {
  const bytes: number[] = [];
  for (const [number, value] of fields) {
    const isId = typeof value === "object" && "id" in value;
    pushVarint(bytes, 8 * number + (typeof value === "number" || isId ? 0 : 2));
    if (typeof value === "number") pushVarint(bytes, value);
    else if (isId) bytes.push(...Buffer.from(value.id || "00", "hex"));
    else {
      const content = typeof value === "string" ? Buffer.from(value) : encode(value);
      pushVarint(bytes, content.length);
      for (let at = 0; at < content.length; at++) bytes.push(content[at] ?? 0);
    }
  }
  return bytes;
}

function pushVarint(bytes: number[], value: number): void {
  let rest = value;
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) bytes.push((rest % 0x80) | 0x80);
  bytes.push(rest);
}

/** A received message. Each method throws if its bytes are malformed. */
export class Message {
  #at = 0;

  constructor(
    private readonly bytes: Buffer,
    private readonly start = 0,
    private readonly end = bytes.length,
  ) {}

  /** The first nested message with this number; null if there is none. */
  message(number: number): Message | null {
    return this.#seek(number) ? this.#nested() : null;
  }

  /** The first string with this number. The encoding leaves out an empty one. */
  text(number: number): string {
    const nested = this.message(number);
    return nested === null ? "" : this.bytes.toString("utf8", nested.start, nested.end);
  }

  /** The encoding leaves out 0. Beyond 2^53, the result is only near. */
  integer(number: number): number {
    return this.#seek(number) ? this.#varint() : 0;
  }

  /** An integer of up to 64 bits, as a text that is good for comparing. Empty for 0. */
  id(number: number): string {
    if (!this.#seek(number)) return "";
    const from = this.#at;
    this.#varint();
    return this.bytes.toString("hex", from, this.#at);
  }

  /** The bytes of each nested message with this number. */
  all(number: number): readonly Buffer[] {
    const found: Buffer[] = [];
    for (let from = this.start; this.#seek(number, from); from = this.#at) {
      const { start, end } = this.#nested();
      found.push(this.bytes.subarray(start, end));
    }
    return found;
  }

  /** Moves behind the next tag of this field. */
  #seek(number: number, from = this.start): boolean {
    for (this.#at = from; this.#at < this.end;) {
      const tag = this.#varint();
      if (tag >> 3 === number) return true;
      const type = tag & 7;
      if (type === 0) this.#varint();
      else if (type === 2) this.#nested();
      else if (type === 1 || type === 5) this.#skip(type === 1 ? 8 : 4);
      else throw new Error(`etcd's answer has the unknown wire type ${type}`);
    }
    return false;
  }

  #nested(): Message {
    const length = this.#varint();
    this.#skip(length);
    return new Message(this.bytes, this.#at - length, this.#at);
  }

  #skip(length: number): void {
    this.#at += length;
    if (this.#at > this.end) throw new Error("etcd's answer ends inside a field");
  }

  #varint(): number {
    for (let value = 0, factor = 1; this.#at < this.end; factor *= 0x80) {
      const byte = this.bytes[this.#at++] ?? 0;
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return value;
    }
    throw new Error("etcd's answer ends inside a number");
  }
}
