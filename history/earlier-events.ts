// Converts the events that earlier builds have written into a history of the current version, so that no checker has to
// know their names. The file itself stays as it is.
import type { Fields } from "./meaning/records.js";

/** The causes of an unknown verdict that were renamed or merged, each with the cause that stands for it today. */
const currentCauses: ReadonlyMap<unknown, string> = new Map([
  ["answers-malformed", "model-does-not-fit"],
  ["boot-not-reset", "state-not-reset"],
  ["fault-not-begun", "fault-unconfirmed"],
  ["network-not-reset", "state-not-reset"],
  ["no-contention", "load-shows-little"],
  ["reads-show-little", "load-shows-little"],
  ["unknown-outcomes", "indeterminate-operations"],
]);

/**
 * A copy of stored JSON in which each field `cause` has today's name. Verdicts and the records of campaigns quote the
 * causes of a history, so their readers call this too.
 */
export function withCurrentCauses<Value>(value: Value): Value {
  if (typeof value !== "object" || value === null) return value;
  // A list of numbers, such as a linearization, may have millions of entries.
  if (Array.isArray(value)) return (typeof value[0] === "number" ? value : value.map(withCurrentCauses)) as Value;

  const entries = Object.entries(value).map(([name, field]) => {
    const cause = name === "cause" ? currentCauses.get(field) : undefined;
    return [name, cause ?? withCurrentCauses(field)];
  });
  return Object.fromEntries(entries) as Value;
}

/** The event as this build would have written it. Anything that is not understood is left to the check of its shape. */
export function convertedEvent(event: Fields): Fields {
  const { type } = event;
  if (type === "node") return withLastWords(withCurrentCauses(event));
  return type === "runner" || type === "phase" ? withCurrentCauses(event) : event;
}

/** An exit once named the line of its panic in `panic`. Without that line, the crash would get another fingerprint. */
function withLastWords(event: Fields): Fields {
  const { panic, ...detail } = Object(event["detail"]) as Fields;
  if (event["what"] !== "exited" || typeof panic !== "string") return event;

  return { ...event, detail: { last_words: { line: panic, lines: [panic], ms_ago: 0 }, ...detail } };
}
