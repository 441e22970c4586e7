// A result may come from a user's JavaScript, so nothing in it is trusted.
import type { Operation, Sequence } from "../../history/index.js";
import { resultOf, unknownCodes, type CheckerResult, type Finding, type Result, type Violation } from "./verdict.js";

/** Fills in what a result may leave out. A result that makes no sense becomes unknown. */
export function completed(
  checker: string,
  given: Result | CheckerResult | undefined,
  operations: Sequence<Operation>,
): CheckerResult {
  const nonsense = given === undefined ? "nothing" : nonsenseIn(given, operations.length);
  if (given === undefined || nonsense !== null) {
    const message = `the ${checker} checker returned ${nonsense}`;
    return resultOf(checker, [], undefined, [{ code: "checker-threw", message }]);
  }
  const { violations = [], unknown = [], valid } = given;
  const kept: Partial<CheckerResult> =
    "checker" in given
      ? given
      : Object.fromEntries(Object.entries(given).filter(([name]) => displayFields.includes(name)));
  return {
    checker,
    ...kept,
    ...(kept.details === undefined ? {} : { details: storable(kept.details) }),
    ...(kept.figures === undefined ? {} : { figures: storable(kept.figures) }),
    valid,
    violations: violations.map((one) => violationOf(checker, one, operations)),
    unknown: storable(unknown),
  };
}

/** A copy that verdict.json can hold. A BigInt becomes a text, and so does a reference to an enclosing value. */
function storable<Value>(value: Value): Value {
  const path: unknown[] = [];
  const text = JSON.stringify(value, function replace(this: unknown, _: string, part: unknown) {
    if (typeof part === "bigint") return String(part);
    if (typeof part !== "object" || part === null) return part;
    path.length = path.lastIndexOf(this) + 1;
    if (path.includes(part)) return "(circular)";
    path.push(part);
    return part;
  }) as string | undefined;
  return JSON.parse(text ?? "null") as Value;
}

/** A complete result names its checker. Any other keeps only these fields, because reports trust the rest. */
const displayFields = ["message", "warnings", "figures", "table", "isBoundByTime", "details"];
const fields = ["valid", "violations", "unknown", "parts", ...displayFields];

function violationOf(checker: string, finding: Finding | Violation, all: Sequence<Operation>): Violation {
  if ("checker" in finding && "fingerprint" in finding) return finding;
  const { class: name, message, operations = [], fingerprint = `${name}/${checker}` } = finding;
  const last = all.at(operations.at(-1) ?? all.length);
  const { key = last?.key ?? null, timeNs = last?.returnNs ?? last?.callNs ?? null } = finding;
  const shown = { key: storable(key), operations, timeNs: timeOf(timeNs) };
  return { class: name, checker, message, ...shown, fingerprint: storable(fingerprint) };
}

/** `process.hrtime.bigint()` gives no number. */
const timeOf = (time: unknown): number | null => (time !== null && Number.isFinite(Number(time)) ? Number(time) : null);

const isText = (value: unknown): boolean => typeof value === "string" && value !== "";
const isListOf = <Item>(list: readonly Item[], isItem: (item: Item | null) => boolean): boolean =>
  Array.isArray(list) && list.every(isItem);

const isCell = (cell: unknown): boolean => typeof cell === "string" || Number.isFinite(cell);
const isTable = (table: NonNullable<Result["table"]> | null): boolean =>
  table !== null &&
  isText(table.title) &&
  isListOf(table.columns, isText) &&
  isListOf(table.rows, (row) => row !== null && isListOf(row, isCell));

function nonsenseIn(result: Result | null, count: number): string | null {
  if (result instanceof Promise) {
    // Its rejection would end the process.
    result.catch(() => undefined);
    return "a promise, but a checker must not be async";
  }
  const { valid, violations = [], unknown = [], message = "none", warnings = [], figures = [] } = result ?? {};
  if (valid !== true && valid !== false && valid !== "unknown") return 'no { valid: true, false or "unknown" }';
  if (!isListOf(violations, (one) => isText(one?.class) && isText(one?.message)))
    return "violations that are not a list of { class, message }";
  const isIndex = (index: number | null): boolean =>
    Number.isInteger(index) && Number(index) >= 0 && Number(index) < count;
  if (!violations.every(({ operations = [] }) => isListOf(operations, isIndex)))
    return "a violation whose operations are not a list of the `index` of operations";
  if (!isListOf(unknown, (one) => unknownCodes.some((code) => code === one?.code) && isText(one?.message)))
    return 'reasons that are not a list of { code: "vacuous", message }';
  if (!isText(message) || !isListOf(warnings, isText)) return "a message or warnings that are not text";
  if (!isListOf(figures, (one) => isText(one?.name) && Number.isFinite(one?.value)))
    return "figures that are not a list of { name, value }";
  if (result?.table !== undefined && !isTable(result.table)) return "a table that is not { title, columns, rows }";
  // Dropping a misspelt `violations` would turn it into valid.
  const odd = Object.keys(result ?? {}).find((name) => !fields.includes(name));
  if (valid === true && odd !== undefined && !("checker" in Object(result))) return `the unknown field "${odd}"`;
  if (valid === (violations.length > 0 ? false : unknown.length > 0 ? "unknown" : true)) return null;
  return `valid: ${valid} with ${violations.length} violations and ${unknown.length} reasons in "unknown"`;
}
