// Compares and prints JSON values by their content, whatever the order of an object's fields.
import { fieldOf } from "./field-of.js";
import type { JsonValue } from "./operation.js";

type Fields = { readonly [name: string]: JsonValue };

/** JSON with sorted fields, so that equal values give equal strings. */
export function canonical(value: JsonValue): string {
  return value === null || typeof value !== "object" ? JSON.stringify(value) : printContainer(value, canonical);
}

/** Whether two values have the same canonical text. This is ten times as fast as making the texts. */
export function isSameJson(left: JsonValue | undefined, right: JsonValue | undefined): boolean {
  if (typeof left !== "object" || typeof right !== "object" || left === null || right === null) return left === right;

  if (Array.isArray(left) && Array.isArray(right))
    return left.length === right.length && left.every((item, index) => isSameJson(item, right[index]));
  if (Array.isArray(left) || Array.isArray(right)) return false;

  const names = Object.keys(left);
  return (
    names.length === Object.keys(right).length &&
    names.every((name) => Object.hasOwn(right, name) && isSameJson(fieldOf(left, name), fieldOf(right, name)))
  );
}

/** A text without control characters, which could garble a terminal. */
const printable = /^\P{C}+$/u;

/**
 * Like `canonical`, but for messages. The readers store an EDN value that JSON lacks, such as a keyword, as
 * `{"edn": ":ok"}`. This prints such a value as its file has it: `:ok`.
 */
export function asWritten(value: JsonValue): string {
  if (value === null || typeof value !== "object") return JSON.stringify(value);

  const { edn } = value as Fields;
  const isEdnValue = typeof edn === "string" && Object.keys(value).length === 1 && printable.test(edn);
  return isEdnValue ? edn : printContainer(value, asWritten);
}

/** Prints a list, or an object with its fields sorted, and uses `print` for the values in it. */
function printContainer(value: readonly JsonValue[] | Fields, print: (child: JsonValue) => string): string {
  if (Array.isArray(value) && value.every((item) => typeof item !== "object")) return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map((item: JsonValue) => print(item)).join(",")}]`;

  // No two fields have the same name, so the comparison needs no case for equality.
  const fields = Object.entries(value as Fields).sort(([left], [right]) => (left < right ? -1 : 1));
  const printed = fields.map(([name, item]) => `${JSON.stringify(name)}:${print(item)}`);
  return `{${printed.join(",")}}`;
}
