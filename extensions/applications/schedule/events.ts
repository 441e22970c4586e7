// What a history records for the two promises of job systems (docs/applications.md#exclusive-and-scheduled-jobs): how long a call to the outside service was
// open, and for which time a piece of scheduled work was due.
import {
  defineEvent,
  object,
  isString,
  isInteger,
  isNumber,
  isBoolean,
  listOf,
  type JsonValue,
} from "../../../history/index.js";

/** A call to the outside service has got its answer, or its caller has given up. */
export type ClosedCall = {
  readonly caller: string;
  readonly ids: readonly number[];
  readonly open_ms: number;
  readonly is_abandoned: boolean;
};

const isoTime = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d(?:\.\d+)?)?(Z|[+-]\d\d:?\d\d)?$/;

/** Reads seconds or milliseconds since 1970, or a time in ISO 8601, whose default zone is UTC. Null for anything else. */
export function dueMsOf(value: JsonValue): number | null {
  if (typeof value !== "string" && typeof value !== "number") return null;

  const text = String(value);
  if (/^\d{10}(?:\.\d+)?$/.test(text)) return Math.round(Number(text) * 1000);
  if (/^\d{13}$/.test(text)) return Number(text);

  const [time, zone] = isoTime.exec(text) ?? [];
  const timeMs = time === undefined ? NaN : Date.parse(zone === undefined ? `${time}Z` : time);
  return Number.isNaN(timeMs) ? null : timeMs;
}

/** A field of a query, a form or JSON, such as `scheduled_at`, `scheduledFor` or `scheduled-time`. */
const dueField = /(?<![\w-])scheduled[-_]?(?:at|for|time)(?:=([^&\s]+)|"\s*:\s*(?:"([^"]+)"|([\d.]+)))/i;

/** The time for which the text of a call says that its work was scheduled, or null if it names none. */
export function dueMsIn(text: string): number | null {
  const [, encoded, ...ofJson] = dueField.exec(text) ?? [];
  return dueMsOf(encoded === undefined ? ofJson.join("") : new URLSearchParams(`time=${encoded}`).get("time"));
}

/** Only a run whose jobs must not overlap records the ends of its calls. */
export const callClosed = defineEvent<ClosedCall>({
  what: "call-closed",
  detail: object<ClosedCall>({
    caller: isString,
    ids: listOf(isInteger),
    open_ms: isNumber,
    is_abandoned: isBoolean,
  }),
  mark: () => "none",
});
