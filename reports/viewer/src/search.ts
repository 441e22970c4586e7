// The search box of the timeline. A query is a list of terms, and an operation must match all of them. A term may name
// a field, as in `key:k3`, `process:17`, `node:n2`, `outcome:info` or `value:17`. A bare term, such as `get` or `17`,
// matches a function, an outcome, a key, or a part of a value or an error.
import { keysOf, outcomes } from "../../encoding/columns.js";
import type { Run } from "./run.js";
import { plainKey } from "./timeline/rows.js";

/** Says whether an operation matches. `row` is the operation's index in order of call. */
type RowPredicate = (row: number) => boolean;

/** Matches a number as a whole (17 is not in 170), and other text as a substring. */
function textMatcher(word: string): (text: string | null) => boolean {
  if (/^-?\d+(\.\d+)?$/.test(word)) {
    const wholeNumber = new RegExp(`(?<![\\d.-])${word.replaceAll(".", "\\.")}(?![\\d.])`);
    return (text) => text !== null && wholeNumber.test(text);
  }
  const lower = word.toLowerCase();
  return (text) => text !== null && text.toLowerCase().includes(lower);
}

/**
 * A predicate for a column whose values are indices into `entries`. It accepts a row if `fits` accepts the row's entry.
 * Each entry is tested once in advance, so a row costs only a lookup.
 */
function byDictionary(
  entries: readonly string[],
  column: { readonly [row: number]: number },
  fits: (word: string) => boolean,
): RowPredicate {
  const fitting = entries.map((word) => fits(word));
  return (row) => fitting[column[row] ?? -1] === true;
}

function byKey({ operations }: Run, fits: (key: string) => boolean): RowPredicate {
  const fitting = operations.keys.map((key) => fits(key));
  return (row) => keysOf(operations, row).some((key) => fitting[key] === true);
}

function predicateOf(run: Run, term: string): RowPredicate {
  const { operations } = run;
  // Splits `key:k3` into the field `key` and the rest `k3`. Both are empty for a bare term.
  const [, field = "", rest = ""] = /^(\w+):(.*)$/.exec(term) ?? [];
  const matchesValue = textMatcher(rest === "" ? term : rest);
  const inValue: RowPredicate = (row) => matchesValue(operations.input(row)) || matchesValue(operations.output(row));
  switch (field) {
    case "key":
      return byKey(run, (key) => plainKey(key) === rest || key === rest);
    case "process":
      return (row) => String(operations.process[row]) === rest;
    case "thread":
      return (row) => String(operations.thread[row]) === rest;
    case "node":
      return byDictionary(operations.nodes, operations.node, (node) => node === rest);
    case "outcome":
      return byDictionary(outcomes, operations.outcome, (outcome) => outcome === rest);
    case "function":
      return byDictionary(operations.functions, operations.function, (name) => name === rest);
    case "value":
      return inValue;
    default: {
      const isFunction = byDictionary(operations.functions, operations.function, (word) => word === term);
      const isOutcome = byDictionary(outcomes, operations.outcome, (word) => word === term);
      const isKey = byKey(run, (word) => plainKey(word) === term);
      const matchesText = textMatcher(term);
      return (row) =>
        isFunction(row) ||
        isOutcome(row) ||
        isKey(row) ||
        matchesText(operations.input(row)) ||
        matchesText(operations.output(row)) ||
        matchesText(operations.error(row));
    }
  }
}

const rowsBetweenYields = 20_000;

/**
 * Finds the matching operations in order of call. Returns null if `signal` aborts the search.
 * The search yields to the event loop regularly, so that the page stays responsive.
 */
export async function search(run: Run, query: string, signal: AbortSignal): Promise<Int32Array | null> {
  const terms = query.match(/\S+/g) ?? [];
  if (terms.length === 0) return new Int32Array(0);
  const predicates = terms.map((term) => predicateOf(run, term));
  const found: number[] = [];
  for (let row = 0; row < run.operations.count; row++) {
    if (predicates.every((matches) => matches(row))) found.push(row);
    if (row % rowsBetweenYields === rowsBetweenYields - 1) {
      await new Promise((resolve) => setTimeout(resolve, 0));
      if (signal.aborted) return null;
    }
  }
  return Int32Array.from(found);
}
