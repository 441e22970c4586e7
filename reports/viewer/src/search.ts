// Searches operations. All terms of a query must match: `key:k3`, `process:17`, `node:n2`,
// `outcome:info`, `get`, `value:17`, or just `17`.
import { keysOf, outcomes } from "../../columns.js";
import type { Run } from "./load.js";
import { plainKey } from "./timeline/rows.js";

type Test = (row: number) => boolean;

/** Matches a number as a whole (17 is not in 170), and other text as a substring. */
function inText(word: string): (text: string | null) => boolean {
  if (/^-?\d+(\.\d+)?$/.test(word)) {
    const whole = new RegExp(`(?<![\\d.-])${word.replaceAll(".", "\\.")}(?![\\d.])`);
    return (text) => text !== null && whole.test(text);
  }
  const lower = word.toLowerCase();
  return (text) => text !== null && text.toLowerCase().includes(lower);
}

/** Tests each entry of a dictionary once, and then only looks rows up. */
function byDictionary(
  entries: readonly string[],
  column: { readonly [row: number]: number },
  fits: (word: string) => boolean,
): Test {
  const fitting = entries.map((word) => fits(word));
  return (row) => fitting[column[row] ?? -1] === true;
}

function byKey({ operations }: Run, fits: (key: string) => boolean): Test {
  const fitting = operations.keys.map((key) => fits(key));
  return (row) => keysOf(operations, row).some((key) => fitting[key] === true);
}

function testOf(run: Run, term: string): Test {
  const { operations } = run;
  const [, field = "", rest = ""] = /^(\w+):(.*)$/.exec(term) ?? [];
  const value = inText(rest === "" ? term : rest);
  const inValue: Test = (row) => value(operations.input(row)) || value(operations.output(row));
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
      const name = byDictionary(operations.functions, operations.function, (word) => word === term);
      const outcome = byDictionary(outcomes, operations.outcome, (word) => word === term);
      const key = byKey(run, (word) => plainKey(word) === term);
      const any = inText(term);
      return (row) =>
        name(row) ||
        outcome(row) ||
        key(row) ||
        any(operations.input(row)) ||
        any(operations.output(row)) ||
        any(operations.error(row));
    }
  }
}

const sliceRows = 20_000;

/**
 * Finds the matching operations in order of call; null if `signal` aborts the search.
 * It yields regularly, so that the page stays responsive.
 */
export async function search(run: Run, query: string, signal: AbortSignal): Promise<Int32Array | null> {
  const terms = query.match(/\S+/g) ?? [];
  if (terms.length === 0) return new Int32Array(0);
  const tests = terms.map((term) => testOf(run, term));
  const found: number[] = [];
  for (let row = 0; row < run.operations.count; row++) {
    if (tests.every((test) => test(row))) found.push(row);
    if (row % sliceRows === sliceRows - 1) {
      await new Promise((resolve) => setTimeout(resolve, 0));
      if (signal.aborted) return null;
    }
  }
  return Int32Array.from(found);
}
