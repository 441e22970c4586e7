// The search box of the timeline. A query is a list of terms, and an operation must match all of them. A term may name
// a field, as in `key:k3`, `process:17`, `node:n2`, `outcome:info` or `error:timeout`. A bare term, such as `get` or `17`,
// matches a function, an outcome, a key, or a part of a value or an error.
import { keysOf, outcomes } from "../../encoding/columns.js";
import { byName } from "../../order.js";
import { asInFile } from "./format.js";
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

/** The operations that a field finds, or the values that it can have if `value` is none of them. */
type Field = (run: Run, value: string) => RowPredicate | { readonly known: readonly string[] };

const ofNames = (names: readonly string[], column: { readonly [row: number]: number }, value: string) =>
  names.includes(value) ? byDictionary(names, column, (name) => name === value) : { known: names };

function byValue({ operations }: Run, value: string): RowPredicate {
  const matches = textMatcher(value);
  return (row) => [operations.input(row), operations.output(row)].some((json) => matches(json && asInFile(json)));
}

function byError({ operations }: Run, value: string): RowPredicate {
  const matches = textMatcher(value);
  return (row) => matches(operations.error(row));
}

/** The words that the page itself uses for the outcomes. */
const outcomeSynonyms = new Map([
  ["failed", "fail"],
  ["indeterminate", "info"],
]);

const fields = new Map<string, Field>([
  [
    "key",
    (run, value) => {
      const fits = (key: string): boolean => plainKey(key) === value || key === value;
      return run.operations.keys.some(fits) ? byKey(run, fits) : { known: run.operations.keys.map(plainKey) };
    },
  ],
  ["node", ({ operations }, value) => ofNames(operations.nodes, operations.node, value)],
  ["function", ({ operations }, value) => ofNames(operations.functions, operations.function, value)],
  ["outcome", ({ operations }, value) => ofNames(outcomes, operations.outcome, outcomeSynonyms.get(value) ?? value)],
  [
    "process",
    ({ operations }, value) =>
      (row) =>
        String(operations.process[row]) === value,
  ],
  [
    "thread",
    ({ operations }, value) =>
      (row) =>
        String(operations.thread[row]) === value,
  ],
  ["op", (_, value) => (row) => String(row) === value],
  ["value", byValue],
  ["error", byError],
]);

/** A space may follow the colon of a field. */
const termsOf = (query: string): readonly string[] =>
  query
    .replaceAll(/(?<=^|\s)(\w+):\s+(?=\S)/g, (whole, name: string) => (fields.has(name) ? `${name}:` : whole))
    .match(/\S+/g) ?? [];

/** Splits `key:k3` into `key` and `k3`. Both are empty for a bare term. */
function partsOf(term: string): readonly [name: string, value: string] {
  const [, name = "", value = ""] = /^(\w+):(.*)$/.exec(term) ?? [];
  return [name, value];
}

function predicateOf(run: Run, term: string): RowPredicate {
  const [name, value] = partsOf(term);
  const ofField = fields.get(name)?.(run, value);
  if (ofField !== undefined) return typeof ofField === "function" ? ofField : () => false;

  // A key or a value may have a colon too, as in `account:7`.
  const candidates = ["function", "outcome", "key", "value", "error"].map((field) => fields.get(field)?.(run, term));
  const predicates = candidates.filter((candidate) => typeof candidate === "function");
  return (row) => predicates.some((matches) => matches(row));
}

const maxNamedValues = 8;

/** Says why a query has found nothing, if one of its terms names no field or no value of this run. */
export function whyNothingFound(run: Run, query: string): string | null {
  for (const term of termsOf(query)) {
    const [name, value] = partsOf(term);
    const ofField = fields.get(name)?.(run, value);
    if (typeof ofField === "object") {
      const named = ofField.known.toSorted(byName).slice(0, maxNamedValues).join(", ");
      const more = ofField.known.length > maxNamedValues ? ", …" : "";
      return `This run has no ${name} “${value}”.${named === "" ? "" : ` It has ${named}${more}.`}`;
    }

    const isUnknownField = name !== "" && ofField === undefined;
    if (isUnknownField && !run.operations.process.keys().some(predicateOf(run, term)))
      return `The search has no field “${name}”. It knows ${[...fields.keys()].join(", ")}.`;
  }
  return null;
}

const rowsBetweenYields = 20_000;

/**
 * Finds the matching operations in order of call. Returns null if `signal` aborts the search.
 * The search yields to the event loop regularly, so that the page stays responsive.
 */
export async function search(run: Run, query: string, signal: AbortSignal): Promise<Int32Array | null> {
  const terms = termsOf(query);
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
