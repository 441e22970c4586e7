// Reads the statements and the rows in the packets of MySQL as text, so that Minos can follow the keys among them.
//
// A prepared statement has its parameters and its rows in binary, with a type for each. Only integers and strings can be keys, so
// the other values are merely passed.

/** The sizes of the integers, by their types. */
const integerSizes: Readonly<Record<number, number>> = { 0x01: 1, 0x02: 2, 0x03: 4, 0x08: 8, 0x09: 4, 0x0d: 2 };
/** The sizes of FLOAT, DOUBLE and NULL. All further types begin with their length. */
const otherSizes: Readonly<Record<number, number>> = { 0x04: 4, 0x05: 8, 0x06: 0 };
const doubleType = 0x05;
const nullInTextRow = 0xfb;
const uuidBytes = 16;
/** In the definition of a column, the type stands this far from the end. */
const typeFromEnd = 6;

/** Reads a length-encoded integer, whose first byte is either its value or a code for its size. */
export function integerAt(bytes: Buffer, start: number): { readonly value: number; readonly end: number } {
  const first = bytes.readUInt8(start);
  const size = { 0xfc: 2, 0xfd: 3, 0xfe: 8 }[first];
  if (size === undefined) return { value: first, end: start + 1 };
  return { value: bytes.readUIntLE(start + 1, Math.min(size, 6)), end: start + 1 + size };
}

class Cursor {
  constructor(
    private readonly bytes: Buffer,
    private position: number,
  ) {}

  get isAtEnd(): boolean {
    return this.position >= this.bytes.length;
  }

  take(length: number): Buffer {
    this.position += length;
    return this.bytes.subarray(this.position - length, this.position);
  }

  integer(): number {
    const { value, end } = integerAt(this.bytes, this.position);
    this.position = end;
    return value;
  }

  text(): string {
    const isNull = this.bytes[this.position] === nullInTextRow;
    const length = this.integer();
    const bytes = this.take(isNull ? 0 : length);
    const text = bytes.toString("latin1");
    const isUuid = bytes.length === uuidBytes && /[^ -~]/.test(text);
    return isUuid ? bytes.toString("hex").replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-") : text;
  }

  /** `nulls` has a bit for each value that is missing, from the bit `firstBit` on. */
  binaryValues(types: readonly number[], nulls: Buffer, firstBit: number): readonly string[] {
    return types.map((type, index) => {
      const bit = firstBit + index;
      if ((nulls.readUInt8(bit >> 3) & (1 << (bit & 7))) !== 0) return "";

      const size = integerSizes[type] ?? otherSizes[type];
      if (size === undefined) return this.text();

      // A driver for JavaScript sends every number as a DOUBLE.
      const bytes = this.take(size);
      if (type === doubleType) return String(bytes.readDoubleLE());
      return type in integerSizes ? String(size === 8 ? bytes.readBigUInt64LE() : bytes.readUIntLE(0, size)) : "";
    });
  }
}

/** A statement as it was prepared. A caller sends the types of its parameters only when they change. */
export interface PreparedText {
  readonly text: string;
  parameterCount: number;
  types: readonly number[];
}

/** The statement that COM_STMT_EXECUTE carries out, with its parameters in the places of its question marks. */
export function executedText(body: Buffer, statement: PreparedText, hasAttributes: boolean): string {
  if (statement.parameterCount === 0) return statement.text;

  // The command, the statement's id, the flags and a count of iterations come first.
  const cursor = new Cursor(body, 10);
  const count = hasAttributes ? cursor.integer() : statement.parameterCount;
  const nulls = cursor.take(Math.ceil(count / 8));
  if (cursor.take(1)[0] === 1)
    statement.types = Array.from({ length: count }, () => {
      const type = cursor.take(2).readUInt8(0);
      if (hasAttributes) cursor.text();
      return type;
    });

  const parameters = cursor.binaryValues(statement.types, nulls, 0).values();
  return statement.text.replaceAll("?", () => parameters.next().value ?? "");
}

export const typeOfColumn = (definition: Buffer): number => definition.at(-typeFromEnd) ?? 0;

export function valuesOfBinaryRow(body: Buffer, types: readonly number[]): readonly string[] {
  const cursor = new Cursor(body, 1);
  return cursor.binaryValues(types, cursor.take(Math.ceil((types.length + 2) / 8)), 2);
}

export function valuesOfTextRow(body: Buffer): readonly string[] {
  const cursor = new Cursor(body, 0);
  const values: string[] = [];
  while (!cursor.isAtEnd) values.push(cursor.text());
  return values;
}
