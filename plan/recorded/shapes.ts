// Classifies recorded values by shape, to notice reads that cannot come from the writes.
import { getOrCreate } from "../../checker/index.js";
import { fieldOf, type History, type JsonValue, type Operation } from "../../history/index.js";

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
    const shapes = shapesOf(items);
    return shapes.size === 0 ? "lists" : `lists of ${[...shapes].sort().join(" and ")}`;
  }
  if (typeof value !== "object")
    return typeof value === "number" ? "numbers" : typeof value === "string" ? "texts" : "booleans";
  const edn = carriedEdn(value);
  if (edn === null || edn.startsWith("{")) return "maps";
  if (edn.startsWith("#{")) return "sets";
  if (edn.startsWith(":")) return "keywords";
  return /^[-+]?\d/.test(edn) ? "numbers" : "other values";
}

export function shapesOf(values: readonly JsonValue[]): ReadonlySet<string> {
  const shapes = new Set<string>();
  let last: string | null = null;
  for (const value of values) {
    const shape = shapeOf(value);
    if (shape !== null && shape !== last) shapes.add((last = shape));
  }
  return shapes;
}

export function isCompound(shape: string): boolean {
  return shape.startsWith("lists") || shape === "maps" || shape === "sets";
}

/** Whether one value can have a shape from both sets. */
export function mayMeet(some: ReadonlySet<string>, others: ReadonlySet<string>): boolean {
  const hasList = (shapes: ReadonlySet<string>): boolean => [...shapes].some((shape) => shape.startsWith("lists"));
  const meetsEmpty = (some.has("lists") && hasList(others)) || (others.has("lists") && hasList(some));
  return meetsEmpty || [...some].some((shape) => others.has(shape));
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

/** All that the choice of a model asks about one value. */
function outlineOf(value: JsonValue): string | null {
  if (typeof value !== "object" || value === null)
    return value === "" ? "empty" : Number.isSafeInteger(value) ? "integer" : shapeOf(value);
  if (Array.isArray(value)) return `${shapeOf(value)} ${value.length === 0} ${isTransaction(value)}`;
  return shapeOf(value);
}

const samples = new WeakMap<History, readonly Operation[]>();

/** The first of all operations that are alike in function, outcome and the outlines of their values. */
export function samplesOf(history: History): readonly Operation[] {
  type Tree = Map<unknown, Tree>;
  const seen: Tree = new Map();
  let branches = 0;
  const branch = (): Tree => ((branches += 1), new Map());
  const below = (tree: Tree, step: unknown): Tree => getOrCreate(tree, step, branch);
  const isNew = (index: number): boolean => {
    const name = history.function(index);
    const input = history.input(index);
    const before = branches;
    let tree = below(below(seen, name), history.outcome(index));
    if (name === "cas") for (const value of writtenBy(name, input)) tree = below(tree, outlineOf(value));
    const key = history.keys[history.keyNumber(index)] ?? null;
    tree = below(tree, typeof key === "object" && key !== null && isPart(key));
    below(below(tree, outlineOf(input)), outlineOf(history.output(index)));
    return branches > before;
  };
  return getOrCreate(samples, history, () => [...history.where(isNew)]);
}

export function writtenBy(name: string, input: JsonValue): readonly JsonValue[] {
  if (name !== "cas" || input === null || typeof input !== "object" || Array.isArray(input)) return [input];
  return [fieldOf(input, "expected") ?? null, fieldOf(input, "new") ?? null];
}
