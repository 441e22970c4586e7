// Says in a few words how an answer differs from the expected one. Two long lists often differ in a single item.
import type { JsonValue } from "../../cluster/index.js";
import { canonical, fieldOf, isSameJson, redacted } from "../../history/index.js";
import type { ObjectRequest } from "./model.js";

const maxShownLength = 160;

/** The JSON text of a value, without the end of a long one. Secrets are masked first, because a cut could hide one. */
export function shown(value: JsonValue | undefined, maxLength = maxShownLength): string {
  const text = value === undefined ? "nothing" : redacted(JSON.stringify(value));
  return text.length <= maxLength ? text : `${text.slice(0, maxLength)}…`;
}

export const shownCall = ({ function: name, input }: ObjectRequest, maxLength = maxShownLength): string =>
  input === null ? name : `${name} ${shown(input, maxLength)}`;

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

/** An answer can lack something, have too much, or have something else. It is `impossible` if the model allows none at all. */
export const differenceKinds = ["lacking", "extra", "other", "impossible"] as const;
export type DifferenceKind = (typeof differenceKinds)[number];

interface Difference {
  readonly kind: DifferenceKind;
  readonly clause: string;
}

/** Each place at which the values differ. `path` has the names of the fields that lead to them. */
function differences(
  seen: JsonValue | undefined,
  expected: JsonValue | undefined,
  path: readonly string[],
): readonly Difference[] {
  if (isSameJson(seen, expected)) return [];

  if (isRecord(seen) && isRecord(expected)) {
    const names = new Set([...Object.keys(seen), ...Object.keys(expected)]);
    return [...names].flatMap((name) => differences(fieldOf(seen, name), fieldOf(expected, name), [...path, name]));
  }

  const subject = path.length === 0 ? "the answer" : `\`${path.join(".")}\``;
  const ofItems: Difference[] = [];
  if (isList(seen) && isList(expected)) {
    const lacking = itemsOnlyIn(expected, seen);
    const extra = itemsOnlyIn(seen, expected);
    if (lacking.length > 0) ofItems.push({ kind: "lacking", clause: `${subject} lacks ${shown(lacking)}` });
    if (extra.length > 0) ofItems.push({ kind: "extra", clause: `${subject} should not have ${shown(extra)}` });
  }
  if (ofItems.length > 0) return ofItems;

  const clause = `${subject} is ${shown(seen)} instead of ${shown(expected)}`;
  if (seen === undefined) return [{ kind: "lacking", clause }];
  return [{ kind: expected === undefined ? "extra" : "other", clause }];
}

/** The differences from the nearest of the expected answers. Undefined if none is expected. */
function nearestDifferences(seen: JsonValue, expected: readonly JsonValue[]): readonly Difference[] | undefined {
  const lengthOf = (found: readonly Difference[]): number => found.map(({ clause }) => clause).join().length;
  const candidates = expected.map((output) => differences(seen, output, []));
  return candidates.toSorted((first, second) => lengthOf(first) - lengthOf(second))[0];
}

export function kindsOfDifference(seen: JsonValue, expected: readonly JsonValue[]): readonly DifferenceKind[] {
  const kinds = nearestDifferences(seen, expected)?.map(({ kind }) => kind) ?? ["impossible"];
  return differenceKinds.filter((kind) => kinds.includes(kind));
}

/** How unlike two values are. Each place at which they differ counts 1, or less if it has two numbers, and the less the nearer those are. */
export function distanceBetween(first: JsonValue | undefined, second: JsonValue | undefined): number {
  if (typeof first === "number" && typeof second === "number") return 1 - 1 / (1 + Math.abs(first - second));
  if (typeof first !== "object" || typeof second !== "object" || first === null || second === null)
    return Number(first !== second);

  const firstParts = new Map<string, JsonValue>(Object.entries(first));
  const secondParts = new Map<string, JsonValue>(Object.entries(second));
  const places = [...new Set([...firstParts.keys(), ...secondParts.keys()])];
  return places.reduce((sum, place) => sum + distanceBetween(firstParts.get(place), secondParts.get(place)), 0);
}

const maxClauses = 4;

/** How the answer differs from the nearest of the expected ones, as in "`count` is 3 instead of 2". */
export function describeDifference(seen: JsonValue, expected: readonly JsonValue[]): string {
  const clauses = nearestDifferences(seen, expected)?.map(({ clause }) => clause);
  if (clauses === undefined) return `the answer is ${shown(seen)}, which no state of the object allows`;

  const rest = clauses.length > maxClauses ? ", among other differences" : "";
  return `${clauses.slice(0, maxClauses).join(", and ")}${rest}`;
}
