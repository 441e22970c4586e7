// The form of the functions of `watch`. docs/models.md describes them.
import { watchFunctions, type EntryInput } from "../../cluster/index.js";
import { fieldOf, refusedAnswer, type Exchange, type JsonValue, type Operation } from "../../history/index.js";

/** The load sends no transactions, but a file may have them. */
export const judgedFunctions = [...watchFunctions, "change-entries"];

/** A watcher in a file may leave its start open, and may cover only some entries. */
export type WatcherInput = {
  readonly watcher: number;
  readonly from?: number | null;
  readonly name?: string | null;
  readonly prefix?: string | null;
};

/** The value of a delete is null. */
export type EntryChange = readonly [name: string, value: JsonValue];

/** What a call asks to change in one revision. It is empty for the calls of watchers. */
export function changesOf({ function: called, input }: Operation): readonly EntryChange[] {
  if (called === "change-entries") return (input as { readonly changes: readonly EntryChange[] }).changes;
  const { name, value = null } = input as EntryInput;
  return called === "put-entry" || called === "delete-entry" ? [[name, value]] : [];
}

type Test = (value: unknown) => boolean;
type Fields = Readonly<Record<string, Test>>;

const isText: Test = (value) => typeof value === "string";
const isNumber: Test = (value) => typeof value === "number";
const isValue: Test = (value) => isText(value) || isNumber(value);
const isRevision: Test = (value) => Number.isSafeInteger(value) && Number(value) > 0;
const optional = (test: Test) => (value: unknown) => value === undefined || value === null || test(value);
const listOf = (test: Test) => (value: unknown) => Array.isArray(value) && value.every(test);
const pairOf = (first: Test, second: Test) => (value: unknown) =>
  Array.isArray(value) && value.length === 2 && first(value[0]) && second(value[1]);

/**
 * Null if the value has these fields. Otherwise the end of the refusal, which is empty unless it names a further field.
 * Such a field is refused because it might change the meaning.
 */
function misfit(value: unknown, fields: Fields): string | null {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return "";
  for (const name in value) if (!Object.hasOwn(fields, name)) return `; it has no field "${name}"`;
  for (const name in fields) if (fields[name]?.((value as Record<string, unknown>)[name]) !== true) return "";
  return null;
}

const areChanges: Test = (value) =>
  listOf(pairOf(isText, optional(isValue)))(value) &&
  new Set((value as EntryChange[]).map(([name]) => name)).size === Math.max(1, (value as EntryChange[]).length);

const inputs = new Map<string, readonly [Fields, string]>([
  ["put-entry", [{ name: isText, value: isValue }, "{name, value}: a text, and a number or a text"]],
  ["delete-entry", [{ name: isText, value: optional(() => false) }, "{name}: a text"]],
  [
    "change-entries",
    [{ changes: areChanges }, "{changes: [[name, value], …]}, with each name once, and null to delete"],
  ],
  [
    "watch",
    [
      { watcher: isNumber, from: optional(isRevision), name: optional(isText), prefix: optional(isText) },
      "{watcher, from}: a number, and a revision from 1; a name or a prefix may limit it",
    ],
  ],
  ["events", [{ watcher: isNumber }, "{watcher}: a number"]],
]);

const before: Fields = {
  previous: optional(pairOf(isRevision, isValue)),
  created: optional((value) => typeof value === "boolean"),
};
const isEvent: Test = (value) =>
  Array.isArray(value) &&
  isRevision(value[0]) &&
  isText(value[1]) &&
  (value.length === 3 || (value.length === 4 && misfit(value[3], before) === null));
const answer: Fields = { events: listOf(isEvent), oldest: optional(isRevision), progress: optional(isRevision) };

/** What is wrong with the form of an operation, or null. */
export const validateWatchOperation = (operation: Exchange): string | null =>
  problemOfInput(operation.function, operation.input) ?? problemOfAnswer(operation);

export function problemOfInput(name: string, input: JsonValue): string | null {
  const form = inputs.get(name);
  if (form === undefined) return `function "${name}" is not one of ${judgedFunctions.join(", ")}`;
  const remark = misfit(input, form[0]);
  return remark === null ? null : `${name} takes ${form[1]}${remark}`;
}

export function problemOfAnswer(operation: Exchange): string | null {
  const { function: name, input, outcome, output } = operation;
  if (outcome !== "ok") return null;
  if (name === "watch") return refusedAnswer(operation);
  if (name !== "events") {
    const changes = (fieldOf(input, "changes") ?? []) as readonly EntryChange[];
    const changedNothing = output === null && name !== "put-entry" && changes.every(([, value]) => value === null);
    return changedNothing || isRevision(output) ? null : `${name} answers its revision, a whole number from 1`;
  }
  const remark = misfit(output, answer);
  return remark === null
    ? null
    : "events answers {events: [[revision, name, value], …]}, and may add the revisions progress and oldest; " +
        `an event may end with {previous: [revision, value], created: true or false}${remark}`;
}
