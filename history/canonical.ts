import { fieldOf } from "./field-of.js";
import type { JsonValue } from "./operation.js";

type Fields = { readonly [name: string]: JsonValue };

/** JSON with sorted fields, so that equal values give equal strings. */
export function canonical(value: JsonValue): string {
  return value === null || typeof value !== "object" ? JSON.stringify(value) : composed(value, canonical);
}

/** Whether two values have the same canonical text. Making the texts takes ten times as long. */
export function isSameJson(one: JsonValue | undefined, other: JsonValue | undefined): boolean {
  if (typeof one !== "object" || typeof other !== "object" || one === null || other === null) return one === other;
  if (Array.isArray(one) || Array.isArray(other))
    return (
      Array.isArray(one) &&
      Array.isArray(other) &&
      one.length === other.length &&
      one.every((item, at) => isSameJson(item, other[at]))
    );
  const names = Object.keys(one);
  return (
    names.length === Object.keys(other).length &&
    names.every((name) => Object.hasOwn(other, name) && isSameJson(fieldOf(one, name), fieldOf(other, name)))
  );
}

/** Like `canonical`, but a keyword or another form that JSON lacks stands as its file has it. */
export function asWritten(value: JsonValue): string {
  if (value === null || typeof value !== "object") return JSON.stringify(value);
  const { edn } = value as Fields;
  const isForm = typeof edn === "string" && Object.keys(value).length === 1 && /^\P{C}+$/u.test(edn);
  return isForm ? edn : composed(value, asWritten);
}

function composed(value: readonly JsonValue[] | Fields, print: (part: JsonValue) => string): string {
  if (Array.isArray(value) && value.every((item) => typeof item !== "object")) return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map((item: JsonValue) => print(item)).join(",")}]`;
  const fields = Object.entries(value as Fields);
  fields.sort(([left], [right]) => (left < right ? -1 : left > right ? 1 : 0));
  return `{${fields.map(([name, item]) => `${JSON.stringify(name)}:${print(item)}`).join(",")}}`;
}
