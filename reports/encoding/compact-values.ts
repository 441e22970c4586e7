// Compresses the JSON texts of inputs, outputs and errors. The values of a run differ mostly in their numbers, so each
// text is split into a template, which many values share, and its numbers:
//
//   {"expected":3,"new":9}   →   the template {"expected":_,"new":_}, and the numbers 3 and 9
//
// A number in an answer was usually written to the same key shortly before. So each key has a list of its recent
// numbers, and such a number is stored as its index in that list. Any other number is stored as its difference from
// the previous new number, which is small if a workload writes rising values.
import { ByteReader, ByteWriter } from "./bytes.js";
import { Dictionary } from "./dictionary.js";
import { NumberWriter, type NumberReader } from "./numbers.js";
import { MoveToFrontList } from "./move-to-front.js";

/** Stands for a number in a template. JSON text never holds a raw NUL, so this cannot be confused with real text. */
const placeholder = "\u0000";
/** The printable symbol ␀. If a text that is not valid JSON does hold a NUL, this symbol replaces it. */
const visibleNul = "\u2400";
/** A report truncates values that have more characters than this. The history file has them whole. */
export const textLimit = 2000;
/** A text with more numbers than this is stored whole, as its own template. */
const maxPlaceholders = 16;
/** Only numbers with at most this many digits are taken out of a text, because longer ones may not be safe integers. */
const maxDigits = 15;
const zeroCode = "0".charCodeAt(0);

/** Replaces each number by a placeholder, and adds it to `numbers`. A text with too many numbers stays whole. */
function extractNumbers(text: string, numbers: number[]): string {
  let template = "";
  // The text before this index has already been copied into `template`.
  let copiedUntil = 0;
  for (let index = 0; index < text.length; index++) {
    const start = index;
    let value = 0;
    for (; index < text.length; index++) {
      const digit = text.charCodeAt(index) - zeroCode;
      if (digit < 0 || digit > 9) break;
      value = 10 * value + digit;
    }

    // Digits stay in the template unless printing their number gives the same digits again. "007" would become "7".
    const digits = index - start;
    const hasLeadingZero = digits > 1 && text.charCodeAt(start) === zeroCode;
    if (digits === 0 || digits > maxDigits || hasLeadingZero) continue;

    template += text.slice(copiedUntil, start) + placeholder;
    copiedUntil = index;
    numbers.push(value);
  }

  if (numbers.length > maxPlaceholders) numbers.length = 0;
  return numbers.length === 0 ? text : template + text.slice(copiedUntil);
}

/** How many recent numbers each key keeps. */
const recentCapacity = 24;
/** This value is stored in place of an index for a number that is not among the recent ones. No list is that long. */
const newNumberIndex = recentCapacity;

/** The recent numbers of each key, and the last new number. Writer and reader each keep a copy. */
class NumberHistory {
  readonly #byKey = new Map<number, MoveToFrontList>();
  lastNewNumber = 0;

  recentOf(key: number): MoveToFrontList {
    let recent = this.#byKey.get(key);
    if (recent === undefined) {
      recent = new MoveToFrontList(recentCapacity);
      this.#byKey.set(key, recent);
    }
    return recent;
  }
}

function truncate(text: string): string {
  if (text.length <= textLimit) return text;
  return `${text.slice(0, textLimit)}… (${text.length - textLimit} more characters, see history.jsonl)`;
}

/** Writes string columns that share their templates and recent numbers. */
export class TextWriter {
  readonly templates = new Dictionary();
  readonly #history = new NumberHistory();
  /** How many numbers were written so far. The reader needs this to allocate its array once. */
  numberCount = 0;
  /** The index of each number among the recent numbers of its key. */
  readonly recentIndices = new ByteWriter();
  /** The numbers that were not recent, each as its difference from the previous one. */
  readonly newNumbers = new NumberWriter();

  /**
   * Appends a text to `column`. `key` is the index of the key of the text's operation. A null `text` means that the
   * field is absent; JSON's null is the text "null".
   */
  write(column: ByteWriter, text: string | null, key: number): void {
    if (text === null) return column.unsigned(0);

    const escaped = text.includes(placeholder) ? text.replaceAll(placeholder, visibleNul) : text;
    const numbers: number[] = [];
    const template = extractNumbers(truncate(escaped), numbers);
    // The column holds the template's index plus one, because 0 stands for an absent field.
    column.unsigned(this.templates.intern(template) + 1);
    for (const value of numbers) this.#writeNumber(value, key);
    this.numberCount += numbers.length;
  }

  #writeNumber(value: number, key: number): void {
    const recent = this.#history.recentOf(key);
    const index = recent.indexOf(value);
    if (index !== -1) {
      this.recentIndices.byte(index);
      recent.moveToFront(index);
      return;
    }

    this.recentIndices.byte(newNumberIndex);
    this.newNumbers.signed(value - this.#history.lastNewNumber);
    this.#history.lastNewNumber = value;
    recent.add(value);
  }
}

/** A decoded column of texts. `TextReader.text` assembles a text only when the page needs it. */
export interface TextColumn {
  /** For each row, the index of its template plus one, or 0 if the row has no text. */
  readonly template: Uint32Array;
  /** For each row, the index of its first number in the array in which `TextReader` keeps all numbers. */
  readonly start: Uint32Array;
}

/** Reads string columns in the order in which they were written. */
export class TextReader {
  /** Each template, split at its placeholders. */
  readonly #templateParts: readonly (readonly string[])[];
  readonly #history = new NumberHistory();
  readonly #numbers: Float64Array;
  #numbersRead = 0;

  constructor(
    templates: readonly string[],
    numberCount: number,
    private readonly recentIndices: ByteReader,
    private readonly newNumbers: NumberReader,
  ) {
    this.#templateParts = templates.map((template) => template.split(placeholder));
    this.#numbers = new Float64Array(numberCount);
  }

  /** Reads the next text from `source`, and stores it as `row` of `column`. `key` is the index of the row's key. */
  readRow(source: ByteReader, column: TextColumn, row: number, key: number): void {
    const storedIndex = source.unsigned();
    column.template[row] = storedIndex;
    column.start[row] = this.#numbersRead;
    if (storedIndex === 0) return;

    const parts = this.#templateParts[storedIndex - 1];
    if (parts === undefined)
      throw new RangeError(
        `the report's data is damaged: it refers to template ${storedIndex - 1}, which it does not contain`,
      );
    for (let index = 1; index < parts.length; index++) this.#numbers[this.#numbersRead++] = this.#readNumber(key);
  }

  #readNumber(key: number): number {
    const recent = this.#history.recentOf(key);
    const index = this.recentIndices.byte();
    if (index < newNumberIndex) {
      const value = recent.at(index);
      recent.moveToFront(index);
      return value;
    }

    this.#history.lastNewNumber += this.newNumbers.signed();
    recent.add(this.#history.lastNewNumber);
    return this.#history.lastNewNumber;
  }

  /** Assembles the text of a row that `readRow` has read. Returns null if the row has no text. */
  text(column: TextColumn, row: number): string | null {
    const storedIndex = column.template[row] ?? 0;
    const parts = storedIndex === 0 ? undefined : this.#templateParts[storedIndex - 1];
    if (parts === undefined) return null;

    const start = column.start[row] ?? 0;
    let text = parts[0] ?? "";
    for (let index = 1; index < parts.length; index++) text += `${this.#numbers[start + index - 1]}${parts[index]}`;
    return text;
  }
}

/** Allocates an empty column for this number of rows. */
export function textColumn(rows: number): TextColumn {
  return { template: new Uint32Array(rows), start: new Uint32Array(rows) };
}
