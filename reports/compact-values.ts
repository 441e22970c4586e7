// Compresses the JSON text of values. A run's values differ mostly in their numbers (`17`,
// `{"expected":3,"new":9}`), so each is split into a shared template and its numbers. Most numbers
// were recently written to the same key, and are stored as an index into the key's recent numbers.
import { ByteReader, ByteWriter } from "./bytes.js";
import { NumberWriter, type NumberReader } from "./numbers.js";
import { Recent, Dictionary } from "./recent.js";

/** Stands for a number in a template. JSON text never holds a raw NUL, so it cannot be mistaken. */
const hole = "\u0000";
/** Longer values are cut for the page; the history file has them whole. */
export const textLimit = 2000;
const holesLimit = 16;
const maxDigits = 15;
const zero = "0".charCodeAt(0);

/** Replaces each number by a hole, and adds it to `numbers`. A text with too many stays whole. */
function templateOf(text: string, numbers: number[]): string {
  let template = "";
  let copied = 0;
  for (let at = 0; at < text.length; at++) {
    const from = at;
    let value = 0;
    for (let digit; at < text.length && (digit = text.charCodeAt(at) - zero) >= 0 && digit <= 9; at++)
      value = 10 * value + digit;
    // Printed again, the number must give the same digits.
    if (at === from || at - from > maxDigits || (at - from > 1 && text.charCodeAt(from) === zero)) continue;
    template += text.slice(copied, from) + hole;
    copied = at;
    numbers.push(value);
  }
  if (numbers.length > holesLimit) numbers.length = 0;
  return numbers.length === 0 ? text : template + text.slice(copied);
}

/** How many numbers of a key are remembered. As an index, this value announces a new number. */
const remembered = 24;

/** The recent numbers of each key, and the last new number. Writer and reader each keep a copy. */
class Memory {
  readonly #byKey = new Map<number, Recent>();
  fresh = 0;

  of(key: number): Recent {
    let recent = this.#byKey.get(key);
    if (recent === undefined) this.#byKey.set(key, (recent = new Recent(remembered)));
    return recent;
  }
}

function cut(text: string): string {
  return text.length <= textLimit
    ? text
    : `${text.slice(0, textLimit)}… (${text.length - textLimit} more characters, see history.jsonl)`;
}

/** Writes string columns that share their templates and recent numbers. */
export class TextWriter {
  readonly templates = new Dictionary();
  readonly #memory = new Memory();
  /** Numbers written so far, so that the reader can allocate once. */
  numbers = 0;
  /** The index of each number among the recent numbers of its key. */
  readonly places = new ByteWriter();
  /** New numbers, as differences. */
  readonly fresh = new NumberWriter();

  /** Appends a string of an operation on `key`. Null means that the field is absent; JSON's null is the string "null". */
  write(column: ByteWriter, text: string | null, key: number): void {
    if (text === null) return column.unsigned(0);
    const numbers: number[] = [];
    const template = templateOf(cut(text.includes(hole) ? text.replaceAll(hole, "\u2400") : text), numbers);
    column.unsigned(this.templates.of(template) + 1);
    for (const value of numbers) this.#number(value, key);
    this.numbers += numbers.length;
  }

  #number(value: number, key: number): void {
    const recent = this.#memory.of(key);
    const place = recent.placeOf(value);
    this.places.byte(place === -1 ? remembered : place);
    if (place === -1) {
      this.fresh.signed(value - this.#memory.fresh);
      this.#memory.fresh = value;
      recent.add(value);
    } else recent.first(place);
  }
}

/** A decoded column. Its strings are assembled on demand. */
export interface TextColumn {
  /** Template + 1 of each row, 0 where there is no text. */
  readonly template: Uint32Array;
  /** Where each row's numbers start in the reader's `numbers`. */
  readonly start: Uint32Array;
}

/** Reads string columns in the order in which they were written. */
export class TextReader {
  readonly #parts: readonly (readonly string[])[];
  readonly #memory = new Memory();
  readonly #numbers: Float64Array;
  #used = 0;

  constructor(
    templates: readonly string[],
    numbers: number,
    private readonly places: ByteReader,
    private readonly fresh: NumberReader,
  ) {
    this.#parts = templates.map((template) => template.split(hole));
    this.#numbers = new Float64Array(numbers);
  }

  readRow(source: ByteReader, into: TextColumn, row: number, key: number): void {
    const raw = source.unsigned();
    into.template[row] = raw;
    into.start[row] = this.#used;
    if (raw === 0) return;
    const parts = this.#parts[raw - 1];
    if (parts === undefined)
      throw new RangeError(`the report's data names template ${raw - 1}, which it does not have`);
    for (let hole = 1; hole < parts.length; hole++) this.#numbers[this.#used++] = this.#number(key);
  }

  #number(key: number): number {
    const recent = this.#memory.of(key);
    const place = this.places.byte();
    if (place < remembered) {
      const value = recent.at(place);
      recent.first(place);
      return value;
    }
    this.#memory.fresh += this.fresh.signed();
    recent.add(this.#memory.fresh);
    return this.#memory.fresh;
  }

  text(column: TextColumn, row: number): string | null {
    const raw = column.template[row] ?? 0;
    const parts = raw === 0 ? undefined : this.#parts[raw - 1];
    if (parts === undefined) return null;
    const start = column.start[row] ?? 0;
    let text = parts[0] ?? "";
    for (let place = 1; place < parts.length; place++) text += `${this.#numbers[start + place - 1]}${parts[place]}`;
    return text;
  }
}

export function textColumn(rows: number): TextColumn {
  return { template: new Uint32Array(rows), start: new Uint32Array(rows) };
}
