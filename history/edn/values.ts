// Converts between JSON values and EDN forms, which are parsed EDN values. Forms that JSON lacks (keywords, sets,
// ratios, big integers, …) become `{"edn": "<canonical text>"}`, and are written back as that text.
import type { JsonValue } from "../operation.js";
import { exactNumber } from "../exact-number.js";
import type { Edn } from "./cells.js";
import { parseEdn } from "./parse.js";

/**
 * The functions for which the `:value` of a completion in Jepsen's files is an answer, such as the value that was read.
 * The completion of a write usually only repeats the `:value` of its call.
 */
export const answeringFunctions: readonly string[] = ["get", "dequeue", "contains"];

/** The keyword that Minos writes for an absent value. It cannot write nil, which Knossos takes for an unknown value. */
export const absentKeyword = ":minos/absent";
const absentName = absentKeyword.slice(1);

export function ednToJson(form: Edn): JsonValue {
  if (form.kind === "keyword" && form.name === absentName) return null;
  switch (form.kind) {
    case "nil":
      return null;
    case "boolean":
    case "string":
      return form.value;
    case "number":
      return form.value === null ? { edn: printEdn(form, true) } : form.value;
    case "list":
    case "vector":
      return form.integers === undefined ? form.items.map(ednToJson) : Array.from(form.integers);
    case "map":
      return form.entries.every(([key]) => key.kind === "string")
        ? objectOf(form.entries, printEdn)
        : { edn: printEdn(form, true) };
    default:
      return { edn: printEdn(form, true) };
  }
}

/** Turns the entries of a map into an object. `nameOf` names each key that is no string. */
export function objectOf(
  entries: readonly (readonly [Edn, Edn])[],
  nameOf: (key: Edn) => string | number,
  valueOf = ednToJson,
): JsonValue {
  let object: Record<string, JsonValue> = {};
  for (const entry of entries) {
    const name = entry[0].kind === "string" ? entry[0].value : nameOf(entry[0]);
    // Assigning to `__proto__` would set the prototype, so this one field is added by a literal instead.
    if (name === "__proto__") object = { ...object, [name]: valueOf(entry[1]) };
    else object[name] = valueOf(entry[1]);
  }
  return object;
}

/**
 * What `ednToJson` gives for an integer: a number if a double holds it exactly, and else `{edn: digits}`.
 * `digits` must have at most 21 digits, and no leading zero.
 */
export function integerOf(digits: string): JsonValue {
  return String(Number(digits)) === digits ? Number(digits) : { edn: digits };
}

/** The inverse of `ednToJson`. Strings are written as in JSON, since EDN knows the escapes that JSON.stringify uses. */
export function jsonToEdn(value: JsonValue): string {
  if (value === null) return "nil";
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value !== "object") return Object.is(value, -0) ? "0" : String(value);
  if (Array.isArray(value)) return `[${value.map((item: JsonValue) => jsonToEdn(item)).join(" ")}]`;

  const entries = Object.entries(value as { readonly [name: string]: JsonValue });
  const [only] = entries;
  const ednText = entries.length === 1 && only?.[0] === "edn" ? only[1] : null;
  if (typeof ednText === "string" && isOneForm(ednText)) return ednText;
  return `{${entries.map(([name, item]) => `${JSON.stringify(name)} ${jsonToEdn(item)}`).join(", ")}}`;
}

/** Whether this text is exactly one EDN value, and one that `ednToJson` would turn into `{edn: text}`. */
function isOneForm(text: string): boolean {
  try {
    const { forms, torn } = parseEdn(text);
    const [form] = forms;
    // If the text does not round-trip, this is an ordinary object with a field named "edn".
    return (
      torn === null &&
      forms.length === 1 &&
      form !== undefined &&
      JSON.stringify(ednToJson(form)) === JSON.stringify({ edn: text })
    );
  } catch {
    return false;
  }
}

/**
 * Prints a form, with maps and sets sorted. `isCanonical` also gives one spelling to numbers,
 * UUIDs and sequences, so that equal forms give equal strings.
 */
export function printEdn(form: Edn, isCanonical = false): string {
  const print = (item: Edn): string => printEdn(item, isCanonical);
  const printAll = (items: readonly Edn[]) => items.map(print);
  switch (form.kind) {
    case "nil":
      return "nil";
    case "boolean":
      return String(form.value);
    case "number":
      return isCanonical && form.spelling !== undefined
        ? exactNumber(form.spelling)
        : (form.spelling ?? String(form.value));
    case "char":
    case "printed":
      return form.text;
    case "string":
      return JSON.stringify(form.value);
    case "keyword":
      return `:${form.name}`;
    case "symbol":
      return form.name;
    case "list":
      return isCanonical ? `[${printAll(form.items).join(" ")}]` : `(${printAll(form.items).join(" ")})`;
    case "vector":
      return `[${printAll(form.items).join(" ")}]`;
    case "set":
      return `#{${printAll(form.items).sort().join(" ")}}`;
    case "map": {
      const entries = form.entries.map(([key, value]) => `${print(key)} ${print(value)}`);
      return `{${entries.sort().join(", ")}}`;
    }
    case "tagged": {
      const value = print(form.value);
      const ignoresCase = isCanonical && form.tag === "uuid";
      return `#${form.tag} ${ignoresCase ? value.toLowerCase() : value}`;
    }
  }
}
