// A hash of what operations mean. It is the same for a run and for its stored history, however the
// file is spaced and whatever the order of its fields.
import { createHash } from "node:crypto";
import type { JsonValue, Operation } from "./operation.js";

/** The SHA-256, in hexadecimal. */
export function digestOf(operations: Iterable<Operation>): string {
  const digest = new Digest();
  for (const { process, function: name, key, input, output, outcome, callNs, returnNs } of operations) {
    digest.number(process);
    digest.number(callNs);
    digest.value(returnNs);
    digest.value(outcome);
    digest.value(name);
    digest.value(key);
    digest.value(input);
    digest.value(output);
  }
  return digest.end();
}

/** A byte before each value says what follows. */
const tag = { null: 0, false: 1, true: 2, number: 3, text: 4, list: 5, object: 6 } as const;

/** It hashes bytes, because JSON text takes five times as long to make. */
class Digest {
  readonly #hash = createHash("sha256");
  readonly #view = new DataView(new ArrayBuffer(2 ** 16));
  #used = 0;

  value(value: JsonValue): void {
    if (typeof value === "number") {
      this.#head(tag.number, 0);
      this.number(value);
    } else if (typeof value === "string") {
      this.#head(tag.text, value.length);
      for (let at = 0; at < value.length; at++) this.#view.setUint16(this.#take(2), value.charCodeAt(at), true);
    } else if (value === null || typeof value === "boolean")
      this.#head(value === null ? tag.null : value ? tag.true : tag.false, 0);
    else if (Array.isArray(value)) {
      this.#head(tag.list, value.length);
      for (const item of value as readonly JsonValue[]) this.value(item);
    } else this.#object(value as { readonly [name: string]: JsonValue });
  }

  /** Adding 0 turns -0 into 0, as JSON does. */
  number(value: number): void {
    this.#view.setFloat64(this.#take(8), value + 0, true);
  }

  end(): string {
    this.#flush();
    return this.#hash.digest("hex");
  }

  #object(fields: { readonly [name: string]: JsonValue }): void {
    const names = Object.keys(fields);
    // `sort` costs more than all else, and most objects have one or two fields.
    if (names.length > 2) names.sort();
    else if ((names[0] ?? "") > (names[1] ?? "")) names.reverse();
    this.#head(tag.object, names.length);
    for (const name of names) {
      this.value(name);
      this.value(fields[name] ?? null);
    }
  }

  #head(kind: number, length: number): void {
    this.#view.setUint32(this.#take(4), length * 8 + kind, true);
  }

  #take(bytes: number): number {
    if (this.#used + bytes > 2 ** 16) this.#flush();
    this.#used += bytes;
    return this.#used - bytes;
  }

  #flush(): void {
    this.#hash.update(new Uint8Array(this.#view.buffer, 0, this.#used));
    this.#used = 0;
  }
}
