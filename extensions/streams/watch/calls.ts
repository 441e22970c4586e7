// The form of the inputs and answers of the workload `watch`. There a key holds named entries, and each change to them
// gets a rising revision, as in etcd. docs/models.md describes the functions:
//
// - `put-entry` and `delete-entry` change one entry of a key, and answer the revision of that change.
// - `change-entries` is a transaction, which changes several entries in one revision.
// - `watch` opens a watcher, and `events` fetches what the watcher has received since the last call.
import { watchFunctions, type EntryInput } from "./watching.js";
import { fieldOf, whyAnswerIsSuspect, type Exchange, type JsonValue, type Operation } from "../../../history/index.js";

/**
 * The functions that the checker knows. Minos' own load never calls `change-entries`, but a history from a file may.
 */
export const judgedFunctions = [...watchFunctions, "change-entries"];

/** The input of `watch`. In a history from a file, a watcher may lack a start, and may cover only some entries. */
export type WatcherInput = {
  /** The number by which `events` refers to this watcher. */
  readonly watcher: number;
  /** The first revision that the watcher asks for. */
  readonly from?: number | null;
  /** Limits the watcher to the entry with this name. */
  readonly name?: string | null;
  /** Limits the watcher to the entries whose names begin with this text. */
  readonly prefix?: string | null;
};

/** The name of an entry and its new value, which is null for a delete. */
export type EntryChange = readonly [name: string, value: JsonValue];

/** The changes that a call asks to make in one revision. The list is empty for `watch` and `events`. */
export function changesOf({ function: called, input }: Operation): readonly EntryChange[] {
  if (called === "change-entries") return (input as { readonly changes: readonly EntryChange[] }).changes;
  const { name, value = null } = input as EntryInput;
  return called === "put-entry" || called === "delete-entry" ? [[name, value]] : [];
}

type Test = (value: unknown) => boolean;
/** A test for each field of an object. */
type Fields = Readonly<Record<string, Test>>;

const isText: Test = (value) => typeof value === "string";
const isNumber: Test = (value) => typeof value === "number";
const isValue: Test = (value) => isText(value) || isNumber(value);
const isRevision: Test = (value) => Number.isSafeInteger(value) && Number(value) > 0;
const optional = (test: Test) => (value: unknown) => value === undefined || value === null || test(value);
const listOf = (test: Test) => (value: unknown) => Array.isArray(value) && value.every(test);
const pairOf = (first: Test, second: Test) => (value: unknown) =>
  Array.isArray(value) && value.length === 2 && first(value[0]) && second(value[1]);

const isPlainObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/**
 * Whether a value is an object whose fields pass their tests. An unknown field makes the value fail, because it might
 * change the meaning of the operation.
 */
function hasFields(value: unknown, fields: Fields): boolean {
  if (!isPlainObject(value)) return false;
  for (const name in value) if (!Object.hasOwn(fields, name)) return false;
  for (const name in fields) if (fields[name]?.(value[name]) !== true) return false;
  return true;
}

/** The end of an error message that names the value's first unknown field, or "" if it has none. */
function remarkOnUnknownField(value: unknown, fields: Fields): string {
  if (!isPlainObject(value)) return "";
  const unknownField = Object.keys(value).find((name) => !Object.hasOwn(fields, name));
  return unknownField === undefined ? "" : `; it has no field "${unknownField}"`;
}

const isListOfChanges = listOf(pairOf(isText, optional(isValue)));

/** Whether a transaction changes at least one entry, and each only once. */
const areChanges: Test = (value) => {
  if (!isListOfChanges(value)) return false;
  const changes = value as readonly EntryChange[];
  return changes.length > 0 && new Set(changes.map(([name]) => name)).size === changes.length;
};

interface InputForm {
  readonly fields: Fields;
  /** How an error message describes the form. */
  readonly description: string;
}

const isAbsent = optional(() => false);

const inputForms = new Map<string, InputForm>([
  [
    "put-entry",
    { fields: { name: isText, value: isValue }, description: "{name, value}: a text, and a number or a text" },
  ],
  ["delete-entry", { fields: { name: isText, value: isAbsent }, description: "{name}: a text" }],
  [
    "change-entries",
    {
      fields: { changes: areChanges },
      description: "{changes: [[name, value], …]}, with each name once, and null to delete",
    },
  ],
  [
    "watch",
    {
      fields: { watcher: isNumber, from: optional(isRevision), name: optional(isText), prefix: optional(isText) },
      description: "{watcher, from}: a number, and a revision from 1; a name or a prefix may limit it",
    },
  ],
  ["events", { fields: { watcher: isNumber }, description: "{watcher}: a number" }],
]);

/** What an event may say about its entry before the change. */
const entryBeforeFields: Fields = {
  previous: optional(pairOf(isRevision, isValue)),
  created: optional((value) => typeof value === "boolean"),
};

/** An event is [revision, name, value], and may have `entryBeforeFields` as a fourth item. */
const isEvent: Test = (value) => {
  if (!Array.isArray(value) || !isRevision(value[0]) || !isText(value[1])) return false;
  return value.length === 3 || (value.length === 4 && hasFields(value[3], entryBeforeFields));
};

const eventsAnswerFields: Fields = {
  events: listOf(isEvent),
  oldest: optional(isRevision),
  progress: optional(isRevision),
};

/** What is wrong with the form of an operation, or null. */
export const validateWatchOperation = (operation: Exchange): string | null =>
  problemOfInput(operation.function, operation.input) ?? problemOfAnswer(operation);

export function problemOfInput(name: string, input: JsonValue): string | null {
  const form = inputForms.get(name);
  if (form === undefined) return `function "${name}" is not one of ${judgedFunctions.join(", ")}`;
  if (hasFields(input, form.fields)) return null;
  return `${name} takes ${form.description}${remarkOnUnknownField(input, form.fields)}`;
}

export function problemOfAnswer(operation: Exchange): string | null {
  const { function: name, input, outcome, output } = operation;
  if (outcome !== "ok") return null;
  if (name === "watch") return whyAnswerIsSuspect(operation);

  if (name !== "events") {
    // A write that only deletes may find nothing to delete, and then gets no revision.
    const changes = (fieldOf(input, "changes") ?? []) as readonly EntryChange[];
    const changedNothing = output === null && name !== "put-entry" && changes.every(([, value]) => value === null);
    return changedNothing || isRevision(output) ? null : `${name} answers its revision, a whole number from 1`;
  }

  if (hasFields(output, eventsAnswerFields)) return null;
  const remark = remarkOnUnknownField(output, eventsAnswerFields);
  return (
    "events answers {events: [[revision, name, value], …]}, and may add the revisions progress and oldest; " +
    `an event may end with {previous: [revision, value], created: true or false}${remark}`
  );
}
