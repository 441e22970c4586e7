// One accessor for each field of a register's inputs and answers, such as `{expected, new}` or `{status, observed}`.
// Each returns undefined if the value is no object or lacks the field. `fieldOf(value, name)` does the same, but access
// by a constant name is several times faster than access by a variable.
import type { JsonValue } from "../../../history/index.js";

type Fields = { readonly [name in "expected" | "new" | "status" | "observed" | "previous"]?: JsonValue };

function isObject(value: JsonValue): boolean {
  return value !== null && typeof value === "object" && !Array.isArray(value);
}

export const expectedIn = (value: JsonValue) => (isObject(value) ? (value as Fields).expected : undefined);
export const newIn = (value: JsonValue) => (isObject(value) ? (value as Fields).new : undefined);
export const statusIn = (value: JsonValue) => (isObject(value) ? (value as Fields).status : undefined);
export const observedIn = (value: JsonValue) => (isObject(value) ? (value as Fields).observed : undefined);
export const previousIn = (value: JsonValue) => (isObject(value) ? (value as Fields).previous : undefined);
