import type { JsonValue } from "../../history/index.js";

/**
 * Decodes the JSON text that a system has served. Any other text becomes `{ damaged: text }`, which no client
 * has written. An error would turn the read into a refusal, and hide the wrong data from the checker.
 */
export function storedValue(text: string): JsonValue {
  try {
    return JSON.parse(text) as JsonValue;
  } catch {
    return { damaged: text.trimEnd() };
  }
}
