// What the reader of Minos' own format makes of a text, for tests.
import type { HistoryDocument } from "../document.js";
import { MalformedHistory } from "../malformed.js";
import { readOwnHistory } from "../read-own-history.js";

/** Throws what the reader refuses. */
export function readOwn(text: string): HistoryDocument {
  const document = readOwnHistory(text);
  if (document instanceof MalformedHistory) throw document;
  return document;
}
