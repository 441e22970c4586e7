// What a reader makes of a text, for tests.
import type { HistoryDocument, ReadOptions } from "../../../history/document.js";
import { MalformedHistory } from "../../../history/malformed.js";
import { readHistory } from "../read-history.js";

/** Throws what it refuses. */
export function read(text: string, options: ReadOptions = {}): HistoryDocument {
  const document = readHistory(text, options);
  if (document instanceof MalformedHistory) throw document;
  return document;
}

/** The message of its refusal; throws when the text is read. */
export function refusal(text: string, options: ReadOptions = {}): string {
  const result = readHistory(text, options);
  if (result instanceof MalformedHistory) return result.message;
  throw new Error("it was read");
}

/** function, key, input, output, outcome, call, return. */
export function rows({ operations }: HistoryDocument) {
  return operations.map((operation) => [
    operation.function,
    operation.key,
    operation.input,
    operation.output,
    operation.outcome,
    operation.callNs,
    operation.returnNs,
  ]);
}
