import type { JsonValue } from "../../history/index.js";

/**
 * Decodes the JSON text that a system has served. Any other text becomes `{ damaged: text }`, a value that no client
 * has written, so the checker reports it. Throwing instead would record the read as failed, and hide the wrong data.
 */
export function storedValue(text: string): JsonValue {
  try {
    return JSON.parse(text) as JsonValue;
  } catch {
    return { damaged: text.trimEnd() };
  }
}
