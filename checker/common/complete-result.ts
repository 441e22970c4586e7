// Validates the result of a checker, and fills in the fields that a checker may leave out.
//
// A result may come from a user's JavaScript or from a stored file, so nothing in it is trusted. A result of the wrong
// shape, or one that contradicts itself, becomes unknown with a message that says what is wrong.
import { plural } from "../../common/index.js";
import type { Operation, ReadonlyList } from "../../history/index.js";
import {
  resultOf,
  unknownCodes,
  validityOf,
  type CheckerResult,
  type Finding,
  type Result,
  type Violation,
} from "./verdict.js";

/** Turns what a checker returned into the form that a verdict lists. A result that makes no sense becomes unknown. */
export function completeResult(
  checker: string,
  result: Result | CheckerResult | undefined,
  operations: ReadonlyList<Operation>,
): CheckerResult {
  const problem = result === undefined ? "nothing" : describeInvalidResult(result, operations.length);
  if (result === undefined || problem !== null) {
    const message = `the ${checker} checker returned ${problem}`;
    return resultOf(checker, [], undefined, [{ code: "checker-threw", message }]);
  }

  const { violations = [], unknown = [], valid } = result;
  // A result with the field `checker` comes from Minos, and keeps all its fields. A user's result keeps only
  // `displayFields`, because a report would present other fields, such as linearizations, as if Minos had verified
  // them.
  const kept: Partial<CheckerResult> =
    "checker" in result
      ? result
      : Object.fromEntries(Object.entries(result).filter(([name]) => displayFields.includes(name)));
  return {
    checker,
    ...kept,
    ...(kept.details === undefined ? {} : { details: toStorable(kept.details) }),
    ...(kept.figures === undefined ? {} : { figures: toStorable(kept.figures) }),
    valid,
    violations: violations.map((finding) => completeViolation(checker, finding, operations)),
    unknown: toStorable(unknown),
  };
}

/** A copy that verdict.json can hold. A BigInt becomes a text, and so does a reference to an enclosing value. */
function toStorable<Value>(value: Value): Value {
  // The objects that enclose the value which is being copied, the outermost first.
  const ancestors: unknown[] = [];
  const text = JSON.stringify(value, function replace(this: unknown, _: string, part: unknown) {
    if (typeof part === "bigint") return String(part);
    if (typeof part !== "object" || part === null) return part;
    // `this` is the object that holds `part`. The objects after it in `ancestors` are finished, so they are dropped.
    ancestors.length = ancestors.lastIndexOf(this) + 1;
    if (ancestors.includes(part)) return "(circular)";
    ancestors.push(part);
    return part;
  }) as string | undefined;
  return JSON.parse(text ?? "null") as Value;
}

/** The fields of a user's result that are copied into the verdict without being completed. */
const displayFields = ["message", "warnings", "figures", "table", "isBoundByTime", "restsOnRecoveryBound", "details"];
/** All fields that a user's result may have. */
const resultFields = ["valid", "violations", "unknown", "parts", ...displayFields];

/**
 * Makes a full violation from a finding, the short form that a checker may report. The key and the time default to
 * those of the finding's last operation.
 */
function completeViolation(
  checker: string,
  finding: Finding | Violation,
  allOperations: ReadonlyList<Operation>,
): Violation {
  if ("checker" in finding && "fingerprint" in finding) return finding;

  const { class: name, message, operations = [], fingerprint = `${name}/${checker}` } = finding;
  // If the finding names no operation, the index is past the end, and `last` is undefined.
  const last = allOperations.at(operations.at(-1) ?? allOperations.length);
  const { key = last?.key ?? null, timeNs = last?.returnNs ?? last?.callNs ?? null } = finding;
  const location = { key: toStorable(key), operations, timeNs: toTimeNs(timeNs) };
  return { class: name, checker, message, ...location, fingerprint: toStorable(fingerprint) };
}

/** A user may give a time as a BigInt, from `process.hrtime.bigint()`. Whatever is no finite number becomes null. */
const toTimeNs = (time: unknown): number | null =>
  time !== null && Number.isFinite(Number(time)) ? Number(time) : null;

const isText = (value: unknown): boolean => typeof value === "string" && value !== "";
const isListOf = <Item>(list: readonly Item[], isItem: (item: Item | null) => boolean): boolean =>
  Array.isArray(list) && list.every(isItem);

const isCell = (cell: unknown): boolean => typeof cell === "string" || Number.isFinite(cell);
const isTable = (table: NonNullable<Result["table"]> | null): boolean =>
  table !== null &&
  isText(table.title) &&
  isListOf(table.columns, isText) &&
  isListOf(table.rows, (row) => row !== null && isListOf(row, isCell));

/** Completes the sentence "the checker returned …" for a result that is not acceptable. Null if it is acceptable. */
function describeInvalidResult(result: Result | null, operationCount: number): string | null {
  if (result instanceof Promise) {
    // The promise may reject later, and an unhandled rejection would end the process. So its error is swallowed.
    result.catch(() => undefined);
    return "a promise, but a checker must not be async";
  }

  // The default of `message` only lets a result without a message pass the test for a text below.
  const { valid, violations = [], unknown = [], message = "none", warnings = [], figures = [] } = result ?? {};
  if (valid !== true && valid !== false && valid !== "unknown") return 'no { valid: true, false or "unknown" }';

  if (!isListOf(violations, (violation) => isText(violation?.class) && isText(violation?.message)))
    return "violations that are not a list of { class, message }";
  const isIndex = (index: number | null): boolean =>
    Number.isInteger(index) && Number(index) >= 0 && Number(index) < operationCount;
  if (!violations.every(({ operations = [] }) => isListOf(operations, isIndex)))
    return "a violation whose operations are not a list of the `index` of operations";
  if (!isListOf(unknown, (reason) => unknownCodes.some((code) => code === reason?.code) && isText(reason?.message)))
    return 'reasons that are not a list of { code: "vacuous", message }';

  if (!isText(message) || !isListOf(warnings, isText)) return "a message or warnings that are not text";
  if (!isListOf(figures, (figure) => isText(figure?.name) && Number.isFinite(figure?.value)))
    return "figures that are not a list of { name, value }";
  if (result?.table !== undefined && !isTable(result.table)) return "a table that is not { title, columns, rows }";

  // A valid result with an unknown field is refused. The field may be a misspelt `violations`, which must not be lost.
  const unknownField = Object.keys(result ?? {}).find((name) => !resultFields.includes(name));
  const isFromMinos = "checker" in Object(result);
  if (valid === true && unknownField !== undefined && !isFromMinos) return `the unknown field "${unknownField}"`;

  if (valid === validityOf(violations, unknown)) return null;
  return `valid: ${valid} with ${plural(violations.length, "violation")} and ${plural(unknown.length, "reason")} in "unknown"`;
}
