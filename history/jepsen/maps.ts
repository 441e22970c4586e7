// Reads maps like {:type :invoke, :process 0, :f :read}. JSON has strings instead of keywords.
import type { TextPlace } from "../document.js";
import type { Edn } from "../edn/parse.js";
import { printEdn } from "../edn/values.js";
import { MalformedHistory, ownHistoryHint } from "../malformed.js";
import { plainName, type FieldMeaning } from "../meaning/fields.js";
import { functionNamed, isEntryType, isFinal, short, untag, type Entry } from "./entry.js";
import { isTransaction } from "./keyed.js";
import { guardLimits } from "../read-file.js";

/** `defaults` stand in for missing fields, and `meanings` rename others. Throws MalformedHistory. */
export function entryOfMap(
  form: Edn,
  placeOf: (form: Edn) => TextPlace,
  defaults?: ReadonlyMap<string, Edn>,
  meanings?: ReadonlyMap<string, FieldMeaning>,
): Entry {
  guardLimits();
  const map = untag(form);
  const bad = (problem: string, at: Edn = form) => new MalformedHistory(problem, placeOf(at));
  if (map.kind !== "map")
    throw bad(`expected a map like {:type :invoke, :process 0, :f :read, …}, found ${short(form)}`);
  const fields = renamed(fieldsOf(map.entries), meanings);
  const typeForm = fields.get("type") ?? null;
  const type = nameIn(typeForm);
  if (!isEntryType(type)) {
    const found = `${short(typeForm)}${typeForm === null ? ownHistoryHint : ""}`;
    throw bad(`:type must be one of :invoke, :ok, :fail, :info, found ${found}`, typeForm ?? form);
  }
  const who = fields.get("process") ?? defaults?.get("process");
  if (who === undefined) throw bad(":process is missing: give each event the number of its client");
  // Other named processes only write notes, like the nemesis.
  const isNote = nameIn(who) === "nemesis" || (type === "info" && nameIn(who) !== null);
  const process = isNote ? null : who.kind === "number" && Number.isSafeInteger(who.value) ? who.value : "unclear";
  if (process === "unclear") throw bad(`:process must be an integer or :nemesis, found ${short(who)}`, who);
  const f = fields.get("f") ?? defaults?.get("f") ?? null;
  // Elle's short form omits :f, because every operation is a transaction.
  const name = f === null && isTransaction(fields.get("value") ?? null) ? "txn" : nameIn(f);
  if (process !== null && name === null) throw bad(`:f must be a keyword, found ${short(f)}`, f ?? form);
  if (process === null && type === "ok" && ["get", "put", "cas"].includes(functionNamed(name ?? "")))
    throw bad(`the :process of a ${name} must be an integer, found ${short(who)}`, who);
  const error = fields.get("error");
  return {
    type,
    process,
    function: functionNamed(name ?? (f === null ? "" : printEdn(f))),
    value: fields.get("value") ?? null,
    key: fields.get("key") ?? null,
    error: error === undefined || error.kind === "nil" ? null : error.kind === "string" ? error.value : printEdn(error),
    time: fields.has("time") ? timeIn(fields.get("time")) : otherTimeIn(fields),
    fields,
    place: placeOf(form),
  };
}

const taken: ReadonlySet<string> = new Set(["type", "process", "value", "time", "index"]);
const noFields: Entry["fields"] = new Map();

/** Drops the fields that the entry already holds. They take most of the memory of a long history. */
export function lean(entry: Entry): Entry {
  let fields: Map<string, Edn> | null = null;
  for (const [name, form] of entry.fields)
    if (!taken.has(name) && (name !== "f" || (entry.function === "get" && isFinal(entry))))
      (fields ??= new Map()).set(name, form);
  return { ...entry, fields: fields ?? noFields };
}

/** Indexes fields by name, and removes a namespace that all of them share. */
function fieldsOf(entries: readonly (readonly [Edn, Edn])[]): ReadonlyMap<string, Edn> {
  const fields = new Map<string, Edn>();
  for (const [key, value] of entries) {
    const name = nameIn(key);
    if (name !== null) fields.set(name, value);
  }
  const [first = ""] = fields.keys();
  const prefix = first.slice(0, first.indexOf("/") + 1);
  if (prefix === "" || [...fields.keys()].some((name) => !name.startsWith(prefix))) return fields;
  return new Map([...fields].map(([name, value]) => [name.slice(prefix.length), value]));
}

function renamed(fields: ReadonlyMap<string, Edn>, meanings?: ReadonlyMap<string, FieldMeaning>) {
  if (meanings === undefined || meanings.size === 0) return fields;
  const kept = new Map([...fields].filter(([name]) => !meanings.has(plainName(name))));
  for (const [name, value] of fields) {
    const meaning = meanings.get(plainName(name));
    if (meaning !== undefined && meaning !== "ignored") kept.set(meaning, value);
  }
  return kept;
}

export function nameIn(form: Edn | null): string | null {
  if (form?.kind === "keyword") return form.name;
  return form?.kind === "string" ? form.value.replace(/^:/, "") : null;
}

/** Jepsen writes -1 for no time. Other negative times are real: System.nanoTime has any origin. */
function timeIn(form: Edn | undefined): Entry["time"] {
  if (form?.kind === "number" && /^-?\d+N?$/.test(form.text))
    return form.value === -1 ? null : BigInt(form.text.replace("N", ""));
  const plain = form === undefined ? null : untag(form);
  const text = plain?.kind === "number" ? plain.text : plain?.kind === "string" ? plain.value : "";
  if (/^-?\d+$/.test(text)) return BigInt(text);
  // A date may have more digits than `Date` keeps.
  const [date, micros = ""] = /^\d{4}-\d\d-\d\d[T ][\d:]+(?:\.\d{3}(\d+))?/.exec(text) ?? [];
  const [over = NaN, under = 1] = text.split("/").map((part) => (part === "" ? NaN : Number(part.replace(/M$/, ""))));
  const time = date === undefined ? over / under : Date.parse(text) + Number(`0.${micros}`);
  return Number.isFinite(time) && time !== -1 ? time : null;
}

/** Times under other names have any unit, but they too may contradict the lines. */
function otherTimeIn(fields: ReadonlyMap<string, Edn>): number | null {
  for (const name of fields.keys()) {
    const time = isOtherTime(name) ? timeIn(fields.get(name)) : null;
    if (time !== null) return Number(time);
  }
  return null;
}

export function isOtherTime(name: string): boolean {
  return name.startsWith("t") && /^(?:ts|timestamp|time)(?:[-_]?[nmuNMU]?s)?$/.test(name);
}
