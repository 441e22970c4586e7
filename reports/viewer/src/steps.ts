// A transaction is one operation whose input is a list of steps, such as `[["r","x",null],["w","y",2]]`. Its output is
// the same list with the values that were read. This file parses those lists, to print them and to find their keys.
import { asWritten } from "../../../history/canonical.js";
import type { JsonValue, MicroOperation } from "../../../history/index.js";
import { transactionFunction } from "../../../history/micro-operation.js";
import { stepFormatter } from "../../../history/step-formatter.js";
import { outcomeOk, type Operations } from "../../encoding/columns.js";
import { Dictionary } from "../../encoding/dictionary.js";

const maxLetters = 36;
/** A shortened text keeps this many letters at each end, and on each side of a place in which it differs from another. */
const keptLetters = { atEnds: 12, atDifference: 6 };

const endsOf = (text: string): string => `${text.slice(0, keptLetters.atEnds)}…${text.slice(-keptLetters.atEnds)}`;

/** Cuts a long text, but keeps the first place in which it differs from each of `others` that has the same ends. */
function shortened(text: string, others: readonly string[]): string {
  if (text.length <= maxLetters) return text;
  const letters = text.split("");
  const alike = others.filter((other) => other !== text && endsOf(other) === endsOf(text));
  // A text that is the start of another one differs from it only at its end.
  const differences = alike.map((other) => letters.findIndex((letter, index) => letter !== other[index]));
  if (differences.includes(-1)) return text;

  const isKept = (index: number): boolean =>
    Math.min(index, text.length - 1 - index) < keptLetters.atEnds ||
    differences.some((difference) => Math.abs(index - difference) <= keptLetters.atDifference);
  return letters
    .map((letter, index) => (isKept(index) ? letter : "…"))
    .join("")
    .replaceAll(/…+/g, "…");
}

/** The functions that put these steps and their values into words. They shorten long texts, but keep them apart. */
export function formatterOf(steps: readonly MicroOperation[]) {
  const values = steps.flatMap(([, key, value]) => [key, ...(Array.isArray(value) ? value : [value])]);
  const longTexts = [...new Set(values.map(asWritten))].filter(({ length }) => length > maxLetters);
  const valueText = (value: JsonValue): string => shortened(asWritten(value), longTexts);
  return { valueText, stepText: stepFormatter(valueText).stepText };
}

const isStep = (value: unknown): value is MicroOperation => Array.isArray(value) && value.length >= 3;
/** A value that the report has truncated ends with a note in parentheses, which JSON never does. */
const isTruncated = (text: string): boolean => text.endsWith(")");

/** Parses a list of steps. A truncated list gives its complete steps, and a malformed one gives none. */
function stepsIn(text: string | null): readonly MicroOperation[] {
  if (text === null) return [];
  try {
    // A truncated list is cut back to the last boundary between two steps, and then closed.
    const steps: unknown = JSON.parse(isTruncated(text) ? `${text.slice(0, text.lastIndexOf('],["'))}]]` : text);
    return Array.isArray(steps) ? steps.filter(isStep) : [];
  } catch {
    return [];
  }
}

/** The transaction with the index `row` in one line, with the answers of its reads if it committed. */
export function transactionText(operations: Operations, row: number): string {
  const input = operations.input(row) ?? "";
  const answered = operations.outcome[row] === outcomeOk ? stepsIn(operations.output(row)) : [];
  // The steps come from the output as far as it is available, and the remaining ones from the input.
  const steps = [...answered, ...stepsIn(input).slice(answered.length)];
  const { stepText } = formatterOf(steps);
  const texts = steps.map((step, index) => stepText(step, index < answered.length));
  return [...texts, ...(isTruncated(input) ? ["…"] : [])].join("; ") || transactionFunction;
}

/**
 * Adds the column `stepKeys` to a history of transactions, and replaces `keys` by the keys that their steps use.
 * Any other history is returned as it is.
 */
export function withStepKeys(operations: Operations): Operations {
  if (operations.functions.join() !== transactionFunction) return operations;
  const keys = new Dictionary();
  const indexOf = ([, key]: MicroOperation): number => keys.intern(JSON.stringify(key));
  const stepKeys = Array.from({ length: operations.count }, (_, row) => stepsIn(operations.input(row)).map(indexOf));
  return { ...operations, keys: keys.list, stepKeys };
}
