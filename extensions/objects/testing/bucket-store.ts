// A server of buckets in memory, with one deliberate mistake or none.
import type { ClientRequest } from "../../../cluster/index.js";
import { fieldOf, type JsonValue } from "../../../history/index.js";

export type BucketMistake =
  | "finds the files of a dropped bucket again"
  | "spares the newest entry in a clear"
  | "forgets its removals in a change"
  | "loses an entry in a resize"
  | "loses the bucket in a change"
  | "keeps the timer of a permanent entry"
  | "ignores extensions";

/** Returns what performs a request. Entries expire `lateByMs` after their time. */
export function bucketStore(
  mistake?: BucketMistake,
  lateByMs = 0,
): (request: ClientRequest, nowMs: number) => JsonValue {
  /** For each bucket, the time at which each entry ends. */
  const files = new Map<JsonValue, Map<number, number>>();
  const catalogue = new Set<JsonValue>();
  const removed = -1;

  return ({ function: name, key, input }, nowMs) => {
    const endsMs = files.get(key) ?? new Map<number, number>();
    files.set(key, endsMs);
    const entries = [...endsMs].filter(([, endMs]) => nowMs < endMs).map(([entry]) => entry);
    const entry = Number(fieldOf(input, "entry") ?? input);

    switch (name) {
      case "bucket-list":
        return catalogue.has(key) ? entries : null;
      case "bucket-create":
        if (!catalogue.has(key) && mistake !== "finds the files of a dropped bucket again") endsMs.clear();
        catalogue.add(key);
        break;
      case "bucket-drop":
        return catalogue.delete(key);
      case "bucket-clear":
        if (mistake === "spares the newest entry in a clear") entries.pop();
        for (const cleared of entries) endsMs.delete(cleared);
        break;
      case "bucket-change":
        if (mistake === "loses the bucket in a change") catalogue.delete(key);
        if (mistake === "forgets its removals in a change")
          for (const [old, endMs] of endsMs) if (endMs === removed) endsMs.set(old, Infinity);
        break;
      case "bucket-resize":
        if (mistake === "loses an entry in a resize") endsMs.delete(entries[0] ?? 0);
        break;
      case "bucket-remove":
        endsMs.set(entry, removed);
        break;
      case "bucket-put":
        if (!endsMs.has(entry) || mistake !== "keeps the timer of a permanent entry") endsMs.set(entry, Infinity);
        break;
      case "bucket-put-expiring":
        if (!endsMs.has(entry) || mistake !== "ignores extensions")
          endsMs.set(entry, nowMs + Number(fieldOf(input, "ttl_ms")) + lateByMs);
    }
    return null;
  };
}
