// Says in a few words how an answer differs from the expected one. Two long lists often differ in a single item.
import type { JsonValue } from "../../cluster/index.js";
import { canonical, fieldOf, isSameJson, redacted } from "../../history/index.js";

const maxShownLength = 160;

/** The JSON text of a value, without the end of a long one. Secrets are masked first, because a cut could hide one. */
export function shown(value: JsonValue | undefined): string {
  const text = value === undefined ? "nothing" : redacted(JSON.stringify(value));
  return text.length <= maxShownLength ? text : `${text.slice(0, maxShownLength)}…`;
}

const isList = (value: JsonValue | undefined): value is readonly JsonValue[] => Array.isArray(value);
const isRecord = (value: JsonValue | undefined): value is Readonly<Record<string, JsonValue>> =>
  typeof value === "object" && value !== null && !isList(value);

/** The items that have no match among the others. Each other item matches only once, so one of two equal items may be left. */
function itemsOnlyIn(items: readonly JsonValue[], others: readonly JsonValue[]): readonly JsonValue[] {
  const unmatched = others.map(canonical);
  const left: JsonValue[] = [];

  for (const item of items) {
    const index = unmatched.indexOf(canonical(item));
    if (index === -1) left.push(item);
    else unmatched.splice(index, 1);
  }
  return left;
}

/** One clause for each place at which the values differ. `path` has the names of the fields that lead to them. */
function differences(seen: JsonValue | undefined, expected: JsonValue | undefined, path: readonly string[]): string[] {
  if (isSameJson(seen, expected)) return [];

  if (isRecord(seen) && isRecord(expected)) {
    const names = new Set([...Object.keys(seen), ...Object.keys(expected)]);
    return [...names].flatMap((name) => differences(fieldOf(seen, name), fieldOf(expected, name), [...path, name]));
  }

  const subject = path.length === 0 ? "the answer" : `\`${path.join(".")}\``;
  const clauses: string[] = [];
  if (isList(seen) && isList(expected)) {
    const lacking = itemsOnlyIn(expected, seen);
    const extra = itemsOnlyIn(seen, expected);
    if (lacking.length > 0) clauses.push(`${subject} lacks ${shown(lacking)}`);
    if (extra.length > 0) clauses.push(`${subject} should not have ${shown(extra)}`);
  }
  return clauses.length > 0 ? clauses : [`${subject} is ${shown(seen)} instead of ${shown(expected)}`];
}

const maxClauses = 4;

/** How the answer differs from the nearest of the expected ones, as in "`count` is 3 instead of 2". */
export function describeDifference(seen: JsonValue, expected: readonly JsonValue[]): string {
  const candidates = expected.map((output) => differences(seen, output, []));
  const [nearest] = candidates.toSorted((first, second) => first.join().length - second.join().length);
  if (nearest === undefined) return `the answer is ${shown(seen)}, which no state of the object allows`;

  const rest = nearest.length > maxClauses ? ", among other differences" : "";
  return `${nearest.slice(0, maxClauses).join(", and ")}${rest}`;
}
