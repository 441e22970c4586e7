// Recognizes the format of a history, and whether it holds transactions.
//
// A history may quote any other format: an event of history.edn has a stack trace that names `jepsen.util`, or an error
// message that repeats the steps of a transaction. A search of the text would be misled by that. So the first events
// are parsed, and only their own fields count. A file is searched for the lines of a log only if it does not begin
// with an event, because the first operation in a log may come after any number of other lines.
import {
  MalformedHistory,
  orMalformed,
  ownHistoryHint,
  partsOf,
  plainName,
  type Edn,
  type FieldMeaning,
  type HistoryFormat,
  type Source,
} from "../../history/index.js";
import { FormReader } from "./edn/forms.js";
import { isEntryType, itemsIn, nameIn, untag } from "./jepsen/entry.js";

/** The beginning of a file is at least this many characters after its leading comments. */
const minHeadLength = 4096;
/** A history holds transactions if one of the events in this many bytes at its start has steps. */
const sampleBytes = 1 << 16;

const minosHeader = /^\{\s*"type"\s*:\s*"header"/;
/** The first columns of a line of history.txt. */
const columnsStart = /^\[?(?:-?\d+|:nemesis)\s+:(?:invoke|ok|fail|info)\s/;
/** The start of an EDN map, vector, list or tagged value. */
const ednStart = /^[{[(#]/;
/** A line of a log that records an operation. */
const loggedOperation = /\bjepsen\.(?:util|print)(?![\w$.])[^\n]*\s:(?:invoke|ok|fail|info)\s/;

/** Whether a text begins with a JSON object up to its first colon, alone or as the first item of a list. */
export function beginsAsJson(text: string): boolean {
  return /^\s*(?:\[\s*)?\{\s*"[^"]*"\s*:/.test(text);
}

/** Throws MalformedHistory if the format is unknown. */
export function detectFormat(source: Source): HistoryFormat {
  const head = headOf(source);
  const contentOffset = endOfBlank(head);
  const content = head.slice(contentOffset);
  if (minosHeader.test(content)) return "jsonl";
  if (columnsStart.test(content)) return "jepsen-txt";

  // A log may begin with a bracket too, as in `[main] INFO`. So the syntax alone decides only if all else fails.
  const syntax = syntaxOf(content);
  const format = syntax === null ? null : formatOfFirstEvent(source, syntax);
  // Minos' own format has one event on each line, and never a list.
  if (format === "jsonl" && content.startsWith("[")) return "json";
  if (format !== null) return format;
  if (hasLoggedOperation(source)) return "jepsen-log";
  if (syntax !== null) return syntax;

  const found = content === "" ? "nothing: the file is empty" : JSON.stringify(content.slice(0, 40));
  throw new MalformedHistory(
    `expected a history: the JSON Lines of Minos, Jepsen's maps (EDN or JSON), history.txt or log lines, or Porcupine's operations as JSON; found ${found}${ownHistoryHint}`,
    { line: head.slice(0, contentOffset).split("\n").length, column: 1 },
  );
}

/**
 * Whether the value of one of the first events begins with the step of a transaction, such as `[:r :x nil]`.
 * `meanings` are what the user has said about fields. Throws MalformedHistory for a mistake of syntax.
 */
export function holdsSteps(
  source: Source,
  syntax: "edn" | "json",
  meanings: ReadonlyMap<string, FieldMeaning>,
): boolean {
  const forms = new FormReader(source, syntax);
  let endOffset = Infinity;
  while (forms.offset < endOffset && forms.next()) {
    endOffset = Math.min(endOffset, forms.offset + sampleBytes);
    const fields = fieldsOf(forms.form());
    if (nameIn(fields.get("process") ?? null) === "nemesis") continue;

    for (const [name, form] of fields)
      if ((meanings.get(name) ?? name) === "value" && beginsWithStep(form)) return true;
  }
  return false;
}

function beginsWithStep(value: Edn): boolean {
  const [step = null] = itemsIn(value, "vector", "list") ?? [];
  const [action = null, key] = itemsIn(step, "vector", "list") ?? [];
  return key !== undefined && ["r", "w", "append"].includes(nameIn(action) ?? "");
}

function syntaxOf(content: string): "edn" | "json" | null {
  if (beginsAsJson(content)) return "json";
  return ednStart.test(content) ? "edn" : null;
}

/** The format that the fields of the first event show. Null if the file begins with no event, or with a broken one. */
function formatOfFirstEvent(source: Source, syntax: "edn" | "json"): HistoryFormat | null {
  const first = orMalformed(() => {
    const forms = new FormReader(source, syntax);
    return forms.next() ? forms.form() : null;
  });
  if (first === null || first instanceof MalformedHistory) return null;

  const fields = fieldsOf(first);
  const has = (...names: readonly string[]): boolean => names.every((name) => fields.has(name));
  const type = nameIn(fields.get("type") ?? null);
  if (syntax === "edn") return isEntryType(type) || has("process") ? "edn" : null;

  if (isEntryType(type) && has("f")) return "json";
  if (has("loggername")) return "jepsen-log";
  if (has("call", "input") || has("call", "return") || has("kind", "value", "id")) return "porcupine";
  // Minos' own format says `function` where Jepsen says `f`.
  if (type === "header" || has("function")) return "jsonl";
  if (has("type") || has("process")) return "json";
  // The times of Porcupine's operations may have other names, for which its reader then asks.
  return has("input") ? "porcupine" : null;
}

/** The fields of a map, by their plain names without a namespace. Any other form has none. */
function fieldsOf(form: Edn): ReadonlyMap<string, Edn> {
  const map = untag(form);
  if (map.kind !== "map") return new Map();
  return new Map(map.entries.map(([key, value]) => [plainName((nameIn(key) ?? "").replace(/^.*\//, "")), value]));
}

function hasLoggedOperation(source: Source): boolean {
  for (const { bytes } of partsOf(source))
    if (bytes.includes("jepsen.") && loggedOperation.test(bytes.toString().replaceAll(/^;.*/gm, ""))) return true;
  return false;
}

function headOf(source: Source): string {
  let head = "";
  for (const { bytes } of partsOf(source)) {
    head += bytes.toString();
    if (head.length - endOfBlank(head) >= minHeadLength) break;
  }
  return head;
}

/** The offset behind the white space, commas and EDN comments with which a text begins. */
function endOfBlank(text: string): number {
  const blank = /[\s,]+|;[^\n]*/y;
  let offset = 0;
  while (blank.test(text)) offset = blank.lastIndex;
  return offset;
}
