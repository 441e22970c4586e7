// Classifies what a history records by its *value shape*: a rough type in words, such as `numbers` or `lists of texts`.
// If a history writes numbers and reads lists of numbers, it cannot be of a register. `object-kind.ts` draws such
// conclusions, and its messages quote the shapes.
import { fieldOf, type History, type JsonValue, type Operation } from "../../history/index.js";

/** The text of an EDN value that has no JSON form, which is stored as `{"edn": "<text>"}`. Null for any other value. */
function carriedEdn(value: JsonValue): string | null {
  const edn = fieldOf(value, "edn");
  return typeof edn === "string" && Object.keys(value ?? {}).length === 1 ? edn : null;
}

/** The value if it is a list, and else null. */
export function listOf(value: JsonValue): readonly JsonValue[] | null {
  return Array.isArray(value) ? (value as readonly JsonValue[]) : null;
}

const beginsLikeNumber = /^[-+]?\d/;

/** The shape of a value, such as `numbers`, `lists of numbers`, or `lists` for an empty list. Nil has no shape. */
export function shapeOf(value: JsonValue): string | null {
  if (value === null) return null;
  if (typeof value === "number") return "numbers";
  if (typeof value === "string") return "texts";
  if (typeof value === "boolean") return "booleans";

  const items = listOf(value);
  if (items !== null) {
    const shapes = shapesOf(items);
    return shapes.size === 0 ? "lists" : `lists of ${[...shapes].sort().join(" and ")}`;
  }

  const edn = carriedEdn(value);
  if (edn === null || edn.startsWith("{")) return "maps";
  if (edn.startsWith("#{")) return "sets";
  if (edn.startsWith(":")) return "keywords";
  return beginsLikeNumber.test(edn) ? "numbers" : "other values";
}

/** The distinct shapes of these values. */
export function shapesOf(values: readonly JsonValue[]): ReadonlySet<string> {
  const shapes = new Set<string>();
  // Most items of a list have the same shape as the one before. Remembering that shape saves a lookup in the set for
  // nearly every item of a long list.
  let previous: string | null = null;
  for (const value of values) {
    const shape = shapeOf(value);
    if (shape === null || shape === previous) continue;
    shapes.add(shape);
    previous = shape;
  }
  return shapes;
}

/** Whether values of this shape contain other values. */
export function isCompound(shape: string): boolean {
  return shape.startsWith("lists") || shape === "maps" || shape === "sets";
}

/** Whether one value can have a shape from both sets. An empty list fits any list. */
export function shapesOverlap(left: ReadonlySet<string>, right: ReadonlySet<string>): boolean {
  const hasList = (shapes: ReadonlySet<string>): boolean => [...shapes].some((shape) => shape.startsWith("lists"));
  const overlapsByEmptyList = (left.has("lists") && hasList(right)) || (right.has("lists") && hasList(left));
  return overlapsByEmptyList || [...left].some((shape) => right.has(shape));
}

/** Common names of *micro-operations*, the reads and writes inside a transaction. */
const microOperationNames = "r|w|rw|read|write|append|get|put|set|cas|add|inc|insert|update|delete|del|send|poll";
/** Matches such a name as a text or as a keyword: `append` or `:append`. */
const microOperationName = new RegExp(`^:?(?:${microOperationNames})$`);
/** The fields in which tools put the name of a micro-operation. */
const functionFields = ["f", "fn", "op", "type", "action"];
/** Matches such a field with such a name in the text of an EDN map: `:f :append` or `:op "read"`. */
const microOperationInEdnMap = new RegExp(`:(?:${functionFields.join("|")}) (?::|")(?:${microOperationNames})[\\s,"}]`);

/** Whether a value is one read or write of a transaction: `[:r 61 nil]`, `["w",61,1]`, `{:f :append, …}`. */
export function isMicroOperation(value: JsonValue): boolean {
  const items = listOf(value);
  if (items !== null) {
    const [name = null] = items;
    if (typeof name === "string") return microOperationName.test(name);
    // If the list begins with an EDN keyword, any keyword counts as the name of a micro-operation.
    return carriedEdn(name)?.startsWith(":") ?? false;
  }

  const edn = carriedEdn(value);
  if (edn !== null) return edn.startsWith("{") && microOperationInEdnMap.test(edn);

  return functionFields.some((field) => {
    const name = fieldOf(value, field);
    return typeof name === "string" && microOperationName.test(name);
  });
}

/** Whether the value is a list of micro-operations, or a single one with a known name, such as `[:r 61 nil]`. */
export function isTransaction(value: JsonValue): boolean {
  const items = listOf(value);
  if (items === null || items.length === 0) return false;
  if (items.every((item) => isMicroOperation(item))) return true;

  const [name = null] = items;
  const keyword = carriedEdn(name);
  return items.length === 3 && keyword !== null && microOperationName.test(keyword);
}

/**
 * A short text with all that `object-kind.ts` needs to know about one value, such as its shape. Values with the same
 * summary count as alike.
 */
function summaryOf(value: JsonValue): string | null {
  if (value === "") return "empty";
  if (Number.isSafeInteger(value)) return "integer";
  if (Array.isArray(value)) return `${shapeOf(value)} ${value.length === 0} ${isTransaction(value)}`;
  return shapeOf(value);
}

const samplesByHistory = new WeakMap<History, readonly Operation[]>();

/**
 * A trie with one level for each trait of an operation: its function, its outcome, and the summaries of its values. A
 * lookup in it avoids joining the traits into a new string for each operation.
 */
type TraitTrie = Map<unknown, TraitTrie>;

/**
 * One sample of each sort of operation: the first of all that are alike in function, outcome and the summaries of their
 * values. A history of millions of operations has only a few sorts, so choosing a model needs to look only at these.
 */
export function samplesOf(history: History): readonly Operation[] {
  const root: TraitTrie = new Map();
  let nodeCount = 0;
  const createNode = (): TraitTrie => {
    nodeCount += 1;
    return new Map();
  };
  const descend = (node: TraitTrie, trait: unknown): TraitTrie => node.getOrInsertComputed(trait, createNode);

  // An operation is of a new sort if its path through the trie did not exist yet.
  const isNewSort = (index: number): boolean => {
    const name = history.function(index);
    const input = history.input(index);
    const key = history.keys[history.keyNumber(index)] ?? null;
    const nodeCountBefore = nodeCount;

    let node = descend(root, name);
    node = descend(node, history.outcome(index));
    if (name === "cas") {
      for (const value of valuesWrittenBy(name, input)) node = descend(node, summaryOf(value));
    }
    node = descend(node, typeof key === "object" && key !== null && isMicroOperation(key));
    node = descend(node, summaryOf(input));
    descend(node, summaryOf(history.output(index)));
    return nodeCount > nodeCountBefore;
  };
  return samplesByHistory.getOrInsertComputed(history, () => [...history.where(isNewSort)]);
}

/** The values in the input of an operation: the expected and the new one of a cas, and else the input itself. */
export function valuesWrittenBy(name: string, input: JsonValue): readonly JsonValue[] {
  if (name !== "cas" || input === null || typeof input !== "object" || Array.isArray(input)) return [input];
  return [fieldOf(input, "expected") ?? null, fieldOf(input, "new") ?? null];
}
