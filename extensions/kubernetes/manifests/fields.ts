// Reads the fields of objects that nobody has validated yet. That is the job of the API server, which knows the schemas.
// Charts also render many fields as null. So a field of an unexpected type counts as absent here.
import type { Labels } from "./types.js";

export type Fields = Readonly<Record<string, unknown>>;

export const isFields = (value: unknown): value is Fields =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/** Returns the value at a path such as `spec.replicas`, or undefined. */
export const valueAt = (root: unknown, path: string): unknown =>
  path.split(".").reduce((value, key) => (isFields(value) ? (value[key] ?? undefined) : undefined), root);

export function textAt(root: unknown, path: string): string {
  const value = valueAt(root, path);
  return typeof value === "string" ? value : "";
}

export function numberAt(root: unknown, path: string): number | undefined {
  const value = valueAt(root, path);
  return typeof value === "number" ? value : undefined;
}

export function listAt(root: unknown, path: string): readonly unknown[] {
  const value = valueAt(root, path);
  return Array.isArray(value) ? value : [];
}

export function fieldsAt(root: unknown, path: string): Fields {
  const value = valueAt(root, path);
  return isFields(value) ? value : {};
}

/** Returns a map of texts, such as labels or the data of a Secret. */
export function textsAt(root: unknown, path: string): Labels {
  const entries = Object.entries(fieldsAt(root, path));
  return Object.fromEntries(entries.map(([key, value]) => [key, typeof value === "string" ? value : ""]));
}

/** Returns all maps in a value, at any depth and including the value itself. */
export function mapsIn(value: unknown): readonly Fields[] {
  if (Array.isArray(value)) return value.flatMap(mapsIn);
  return isFields(value) ? [value, ...Object.values(value).flatMap(mapsIn)] : [];
}

/** Returns all texts in a value, without the keys of its maps. */
export function textsIn(value: unknown): readonly string[] {
  if (typeof value === "string") return [value];
  return typeof value === "object" && value !== null ? Object.values(value).flatMap(textsIn) : [];
}

/** Returns a copy of a value in which `change` has replaced each map, the inner ones first. */
export function withMapsChanged<Value>(value: Value, change: (map: Fields) => Fields): Value {
  if (Array.isArray(value)) return value.map((item: unknown) => withMapsChanged(item, change)) as Value;
  if (!isFields(value)) return value;

  const entries = Object.entries(value).map(([key, field]) => [key, withMapsChanged(field, change)] as const);
  return change(Object.fromEntries(entries)) as Value;
}

export const withoutKeys = <Value>(map: Readonly<Record<string, Value>>, keys: RegExp): Record<string, Value> =>
  Object.fromEntries(Object.entries(map).filter(([key]) => !keys.test(key)));

/** A text, and the name of the field, variable or option whose value it is. */
export interface NamedText {
  readonly name: string;
  readonly text: string;
}

/** Returns the name under which a map holds the value of `field`. A variable has its name beside its value. */
export const nameOfValue = (map: Fields, field: string): string =>
  (/^values?$/.test(field) && (textAt(map, "name") || textAt(map, "key"))) || field;

/** Returns the name of an item in a list. That is the option before it, as in `[--join, db]`, or else the list's own. */
export function nameOfItem(list: readonly unknown[], index: number, nameOfList: string): string {
  const before = list[index - 1];
  return typeof before === "string" && /^--?[a-z][\w.-]*$/i.test(before) ? before : nameOfList;
}

/** Returns all texts in a value, at any depth. */
export function namedTextsIn(value: unknown, name = ""): readonly NamedText[] {
  if (typeof value === "string") return [{ name, text: value }];
  if (Array.isArray(value)) return value.flatMap((item, index) => namedTextsIn(item, nameOfItem(value, index, name)));
  if (!isFields(value)) return [];
  return Object.entries(value).flatMap(([field, inner]) => namedTextsIn(inner, nameOfValue(value, field)));
}
