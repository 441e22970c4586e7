// Finds values that JSON cannot carry. Minos stores and compares values as JSON, where every Map and every Set becomes
// `{}`, and NaN becomes null. Different values could then look equal and hide a violation, so such values are refused.

const maxDepth = 200;

/** Names the first part of a value that JSON cannot carry, such as "a Date". Null if there is none. */
export function notJsonIn(value: unknown, depth = 0): string | null {
  if (value === null || typeof value === "string" || typeof value === "boolean") return null;
  if (typeof value === "number") return Number.isFinite(value) ? null : String(value);
  if (typeof value !== "object") return value === undefined ? "undefined" : `a ${typeof value}`;
  if (depth > maxDepth) return `a cycle, or more than ${maxDepth} levels`;

  const isList = Array.isArray(value);
  // An instance of a class may hide its state from JSON, so only plain objects pass. A test runner may run code with
  // its own copy of `Object.prototype`, so any prototype that has no prototype itself counts as plain.
  const prototype: unknown = Object.getPrototypeOf(value);
  if (!isList && prototype !== Object.prototype && prototype !== null && Object.getPrototypeOf(prototype) !== null)
    return `an instance of ${value.constructor.name}`;
  if (Object.getOwnPropertySymbols(value).some((name) => Object.prototype.propertyIsEnumerable.call(value, name)))
    return "a field that is named by a symbol";

  for (const part of isList ? (value as readonly unknown[]) : Object.values(value)) {
    // An undefined field is a field that is left out.
    const found = part === undefined && !isList ? null : notJsonIn(part, depth + 1);
    if (found !== null) return found;
  }
  return null;
}

/** The error message for a result of `notJsonIn`. `place` names the value that was checked. */
export function notJsonMessage(place: string, found: string): string {
  return `${place} must hold only JSON values, and holds ${found}; turn others into strings, lists or plain objects`;
}

/** Whether a value is an object or a list. */
export const isComposite = (value: unknown): boolean => typeof value === "object" && value !== null;
