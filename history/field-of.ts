import type { JsonValue } from "./operation.js";

/** An object's field; undefined when the value is not an object or has no such field. */
export function fieldOf(value: JsonValue | undefined, name: string): JsonValue | undefined {
  if (value === undefined || value === null || typeof value !== "object" || Array.isArray(value)) return undefined;
  return (value as { readonly [name: string]: JsonValue })[name];
}
