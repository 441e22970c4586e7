// What the texts of errors and statuses say about an operation. Every program spells them in its
// own way: `:not-found`, "ErrNoKey", "KEY_NOT_FOUND".
import { fieldOf } from "../field-of.js";
import type { JsonValue } from "../operation.js";

/**
 * What an error or a status says about its operation.
 * - `success`: there was no error.
 * - `empty`: the queue was empty.
 * - `absent`: the key had no value.
 * - `mismatch`: a comparison failed.
 * - `refused`: the operation certainly did not happen.
 * - `unknown`: it may have happened.
 * - `other`: Minos does not know this text.
 */
export type Reason = "success" | "empty" | "absent" | "mismatch" | "refused" | "unknown" | "other";

/**
 * The patterns of each reason, for a text in lower case without punctuation. The first match counts. The patterns for
 * `empty` are narrow, because "empty response" and "retries exhausted" say nothing about a queue.
 */
const reasonPatterns: readonly (readonly [Reason, RegExp])[] = [
  ["success", /^(?:|ok|okay|success(?:ful)?|succeeded|done|acked|ack|stored|nil|null|none|noerr(?:or)?|0|2\d\d)$/],
  ["success", /^(?:committed|applied|written|completed|(?:status|code|result|200)(?:ok|success))$/],
  [
    "empty",
    /^(?:(?:the)?queue(?:is|was)?)?(?:empty|exhausted|drained)(?:queue)?$|^no(?:more|such)?(?:message|element|item|job)s?(?:available|left)?$/,
  ],
  ["empty", /^no(?:more)?(?:message|element|item|job)s?(?:available|left)?in(?:the)?queue|^nothingto(?:dequeue|pop)$/],
  ["empty", /^(?:the)?queue.{1,40}(?:is|was)empty$|^(?:type|error|reason)(?:queue)?(?:empty|exhausted)(?:queue)?$/],
  ["absent", /^(?:key)?(?:notfound|(?:does)?notexists?|absent)$|^no(?:such)?key$|^404$/],
  [
    "unknown",
    /time[ds]?out|deadline|maybe|unknown|indeterminate|ambiguous|uncertain|cancel|unavailable|connectionreset|^(?:info|pending|failed|failure|error|5\d\d)$/,
  ],
  ["mismatch", /mismatch|notmatch|precondition|notequal|^(?:bad|wrong)?version$|^(?:cas|compare)fail|^412$/],
  [
    "refused",
    /^(?:con(?:nection|n)?|permission|access)?(?:refused|rejected|denied|abort(?:ed)?|roll(?:ed)?back|notapplied|notstored|fail)$/,
  ],
];

/** Classifies an error or a status. Of `[:not-found "no key 7"]`, the first keyword counts. */
export function reasonIn(text: string): Reason {
  if (text === "") return "success";
  const [, head] = /^\[:([\w-]+)/.exec(text) ?? [];
  const reason = head === undefined ? "other" : reasonIn(head);
  if (reason !== "other") return reason;

  // Drop a prefix such as the "Err" of Go's "ErrNoKey", and all but letters and digits.
  const word = text
    .slice(0, 200)
    .replace(/^(?:Err(?=[A-Z])|ERR[_ ]|:?err-)/, "")
    .toLowerCase()
    .replaceAll(/[^\p{L}\d]/gu, "");
  // Go's JSON encoder writes most errors as `{}`. Such a text has no letters, but must not pass for "no error".
  if (word === "" && text.trim() !== "") return "other";
  return reasonPatterns.find(([, pattern]) => pattern.test(word))?.[0] ?? "other";
}

/** Like `reasonIn`, for the value of a field. Null and false are no error. */
export function reasonOf(value: JsonValue): Reason {
  if (value === null || value === false) return "success";
  return reasonIn(stringOf(value) ?? JSON.stringify(value));
}

/** The text of a string, or of a keyword or another form that JSON lacks. */
export function stringOf(value: JsonValue | undefined): string | null {
  const word = typeof value === "string" ? value : fieldOf(value, "edn");
  return typeof word === "string" ? word : null;
}

/** Reads a value as a flag: true, "yes" and 1 are true, and their opposites are false. Null for anything else. */
export function flagOf(value: JsonValue): boolean | null {
  if (typeof value === "boolean") return value;
  const word = (typeof value === "number" ? String(value) : (stringOf(value) ?? "")).replace(/^:/, "").toLowerCase();
  if (/^(?:true|yes|1)$/.test(word)) return true;
  return /^(?:false|no|0)$/.test(word) ? false : null;
}

/**
 * Whether a value is only the word "failed" or "failure". That may mean "it did not happen", or only "no answer came".
 */
export function saysFailed(value: JsonValue): boolean {
  return /^:?fail(?:ed|ure)$/i.test(stringOf(value) ?? "");
}
