// An entry is one event of a Jepsen history as the file has it, before Minos has decided what it means. It comes from
// an EDN or JSON map, or from a line of history.txt or jepsen.log. This file also has the helpers that look into its
// forms, which are its parsed EDN values (see edn/cells.ts).
import {
  knownFunction,
  printEdn,
  type Edn,
  type Outcome,
  type Packed,
  type TextPlace,
} from "../../../history/index.js";

/** One event of the file. `Entries.at` makes a new object each time, so the reader may change its fields. */
export interface Entry {
  type: "invoke" | Outcome;
  /** Null for the nemesis. */
  readonly process: number | null;
  /** Minos' name for the `:f`: `get` and `put` for Jepsen's read and write. An unknown name stays as it is. */
  function: string;
  /** Null if the line has no `:value` at all. The value nil is a form of the kind "nil". */
  value: Edn | null;
  /** The value of a separate `:key` field. */
  key: Edn | null;
  error: string | null;
  /** All other fields of the line, including the error. */
  readonly fields: readonly (readonly [name: string, form: Edn])[];
  readonly place: TextPlace;
  /**
   * Only in a history of Kafka-style logs (see log.ts): the packed input or output of the operation, which replaces
   * `value`. Else null.
   */
  steps: Packed | null;
}

/**
 * What many events have in common: their type, their function and the names of their fields. The reader examines these
 * once for each shape, and not for each event. A *slot* is the position of a field within its event, from 0, or -1 for
 * a missing field.
 */
export interface Shape {
  /** The index of the shape in the table of the reader that uses it, or -1 until that reader has seen it. */
  number: number;
  readonly type: Entry["type"];
  function: string;
  /** False for the nemesis, and for other named processes. */
  readonly isClient: boolean;
  readonly hasValue: boolean;
  readonly hasKey: boolean;
  /** The names of `Entry.fields`. */
  readonly names: readonly string[];
  /** The slots of the value and the key, if the events have them, and then those of `names`. */
  readonly slots: readonly number[];
  /** The slots of `:process`, `:index` and `:time`. */
  readonly process: number;
  readonly index: number;
  readonly time: number;
  /** The slots of other fields whose name suggests a time. */
  readonly otherTimes: readonly number[];
}

/** The fields that are not among `Entry.fields`. */
const standardFields: readonly string[] = ["type", "process", "value", "key", "time", "index"];
/** Such as `ts`, `timestamp` or `time_ms`. */
const nameOfTime = /^(?:ts|timestamp|time)(?:[-_]?[nmuNMU]?s)?$/;

/** Makes a shape. `name` is Minos' name of the function, and `slots` has the slot of each field by its name. */
export function shapeOf(
  type: Entry["type"],
  name: string,
  isClient: boolean,
  slots: ReadonlyMap<string, number>,
): Shape {
  const slotOf = (field: string): number => slots.get(field) ?? -1;
  const names = [...slots.keys()].filter((field) => !standardFields.includes(field));
  return {
    number: -1,
    type,
    function: name,
    isClient,
    hasValue: slots.has("value"),
    hasKey: slots.has("key"),
    names,
    slots: ["value", "key", ...names].map(slotOf).filter((slot) => slot >= 0),
    process: slotOf("process"),
    index: slotOf("index"),
    time: slotOf("time"),
    otherTimes: names.filter((field) => nameOfTime.test(field)).map(slotOf),
  };
}

/**
 * If `ScannedEvent.nanoseconds` has this value, the unit of the time is not known. `ScannedEvent.seconds` then holds
 * the whole recorded number.
 */
export const noUnit = -(2 ** 30);

/**
 * The event that has just been scanned. Its forms are still the scanner's integers, called cells (see edn/cells.ts).
 * A reader fills the same object again and again.
 */
export class ScannedEvent {
  shape = shapeOf("info", "", false, new Map());
  process = 0;
  /**
   * The time in two parts, because nanoseconds since 1970 do not fit one number. Both parts have the sign of the time.
   * `seconds` is NaN if the event has no time.
   */
  seconds = NaN;
  nanoseconds = 0;
  /** By slot: the index of the first cell of the field's value. */
  readonly starts: number[] = [];
}

const noFields: Entry["fields"] = [];

/** Makes an entry. `formOf` is asked for the form in each of the shape's slots, in their order. */
export function entryOf(shape: Shape, process: number | null, place: TextPlace, formOf: (slot: number) => Edn): Entry {
  const { type, function: name, names, slots } = shape;
  let index = 0;
  const value = shape.hasValue ? formOf(slots[index++] ?? 0) : null;
  const key = shape.hasKey ? formOf(slots[index++] ?? 0) : null;
  const fields = names.length === 0 ? noFields : names.map((field) => [field, formOf(slots[index++] ?? 0)] as const);
  const error = names.length === 0 ? null : errorTextOf(fieldIn({ fields }, "error"));
  return { type, process, function: name, value, key, error, fields, place, steps: null };
}

function errorTextOf(form: Edn | null): string | null {
  if (form === null || form.kind === "nil") return null;
  return form.kind === "string" ? form.value : printEdn(form);
}

/** The form of the field with this name, or null if the entry has none. */
export function fieldIn({ fields }: Pick<Entry, "fields">, name: string): Edn | null {
  for (const field of fields) if (field[0] === name) return field[1];
  return null;
}

/** The name in a keyword, or in the string that stands for it in JSON. Null for any other form. */
export function nameIn(form: Edn | null): string | null {
  if (form?.kind === "keyword") return form.name;
  return form?.kind === "string" ? form.value.replace(/^:/, "") : null;
}

/** Minos' name for a function. A name that Minos does not know stays as it is. */
export function functionNamed(name: string): string {
  return knownFunction(name) ?? name;
}

/** Whether the file marks the entry as a read at the end of the test. */
export function isFinal(entry: Entry): boolean {
  if (entry.fields.length === 0) return false;
  const flag = fieldIn(entry, "final?") ?? fieldIn(entry, "final");
  // Some tests mark a final read by its function, such as `:final-read`. maps.ts keeps `:f` among the fields only in
  // that case, so the presence of `:f` is enough.
  return excerptOf(flag) === "true" || fieldIn(entry, "f") !== null;
}

export const entryTypes = ["invoke", "ok", "fail", "info"] as const satisfies readonly Entry["type"][];

export function isEntryType(name: string | null): name is Entry["type"] {
  return entryTypes.some((known) => known === name);
}

/** Whether the outcome is indeterminate. This includes a dequeue that does not report what it took. */
export function isIndeterminate({ type, function: name, value }: Entry): boolean {
  return type === "info" || (type === "ok" && value === null && (name === "dequeue" || name === "drain"));
}

/** Removes tags such as `#jepsen.history.Op{…}`. */
export function untag(form: Edn): Edn {
  return form.kind === "tagged" ? untag(form.value) : form;
}

/** The items of a form of one of these kinds, whatever its tags. Null for any other form. */
export function itemsIn(form: Edn | null, ...kinds: readonly ("vector" | "list" | "set")[]): readonly Edn[] | null {
  const plain = form === null ? null : untag(form);
  return plain !== null && "items" in plain && kinds.includes(plain.kind) ? plain.items : null;
}

/** The items of a vector of two, whatever its tags. Null for any other form. */
export function pairOf(form: Edn | null): readonly [Edn, Edn] | null {
  const plain = form === null ? null : untag(form);
  return plain?.kind === "vector" && plain.items.length === 2 ? (plain.items as readonly [Edn, Edn]) : null;
}

/** The beginning of a form's text, for messages. */
export function excerptOf(form: Edn | null): string {
  return form === null ? "none" : printEdn(form).slice(0, 60);
}
