// Classifies recorded values by shape, to notice reads that cannot come from the writes.
import { fieldOf, type JsonValue } from "../../history/index.js";

/** EDN values without a JSON form are stored as `{"edn": "<text>"}`. */
function carriedEdn(value: JsonValue): string | null {
  const edn = fieldOf(value, "edn");
  return typeof edn === "string" && Object.keys(value ?? {}).length === 1 ? edn : null;
}

export function listOf(value: JsonValue): readonly JsonValue[] | null {
  return Array.isArray(value) ? (value as readonly JsonValue[]) : null;
}

/** The shape of a value: `numbers`, `lists of numbers`, or `lists` if empty. Null for nil. */
export function shapeOf(value: JsonValue): string | null {
  if (value === null) return null;
  const items = listOf(value);
  if (items !== null) {
    const shapes = new Set(items.flatMap((item) => shapeOf(item) ?? []));
    return shapes.size === 0 ? "lists" : `lists of ${[...shapes].sort().join(" and ")}`;
  }
  if (typeof value !== "object")
    return { number: "numbers", string: "texts", boolean: "booleans" }[typeof value as "number"];
  const edn = carriedEdn(value);
  if (edn === null || edn.startsWith("{")) return "maps";
  if (edn.startsWith("#{")) return "sets";
  if (edn.startsWith(":")) return "keywords";
  return /^[-+]?\d/.test(edn) ? "numbers" : "other values";
}

export function isCompound(shape: string): boolean {
  return shape.startsWith("lists") || shape === "maps" || shape === "sets";
}

/** Whether one value can have a shape from both sets. */
export function mayMeet(some: ReadonlySet<string>, others: ReadonlySet<string>): boolean {
  return [...some].some((shape) => others.has(shape) || [...others].some((other) => oneIsAnyList(shape, other)));
}

function oneIsAnyList(one: string, other: string): boolean {
  return (one === "lists" && other.startsWith("lists")) || (other === "lists" && one.startsWith("lists"));
}

/** Common names of the operations inside a transaction. */
const partNames = "r|w|rw|read|write|append|get|put|set|cas|add|inc|insert|update|delete|del|send|poll";
const partName = new RegExp(`^:?(?:${partNames})$`);
const partMap = new RegExp(`:(?:f|fn|op|type|action) (?::|")(?:${partNames})[\\s,"}]`);

/** One read or write of a transaction: `[:r 61 nil]`, `["w",61,1]`, `{:f :append, …}`. */
export function isPart(value: JsonValue): boolean {
  const items = listOf(value);
  if (items !== null) {
    const [name = null] = items;
    return typeof name === "string" ? partName.test(name) : (carriedEdn(name)?.startsWith(":") ?? false);
  }
  const edn = carriedEdn(value);
  if (edn !== null) return edn.startsWith("{") && partMap.test(edn);
  return ["f", "fn", "op", "type", "action"].some((field) => {
    const name = fieldOf(value, field);
    return typeof name === "string" && partName.test(name);
  });
}

/** Whether the value is a list of transaction parts, or one part with a known name. */
export function isTransaction(value: JsonValue): boolean {
  const items = listOf(value);
  if (items === null || items.length === 0) return false;
  if (items.every((item) => isPart(item))) return true;
  const [name = null] = items;
  const text = carriedEdn(name);
  return items.length === 3 && text !== null && partName.test(text);
}
