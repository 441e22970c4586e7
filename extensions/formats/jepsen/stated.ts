// Turns a pair of Jepsen's entries into a `StatedOperation`: the form in which all readers hand an operation to the
// `Interpreter` (see meaning/stated.ts). This file also has the checks and edits of entries that only Jepsen's files
// need.
import {
  ednToJson,
  fieldAdvice,
  isSet,
  KeySuspects,
  knownFunction,
  MalformedHistory,
  objectOf,
  printEdn,
  reasonIn,
  sessionField,
  writingFunctions,
  type Edn,
  type ExtraField,
  type JsonValue,
  type Outcome,
  type Reading,
} from "../../../history/index.js";
import type { StatedOperation } from "../meaning/stated.js";
import type { Call } from "./calls.js";
import { fieldIn, itemsIn, isIndeterminate, pairOf, excerptOf, type Entry } from "./entry.js";

const standardFields: ReadonlySet<string> = new Set(["f", "error", "node"]);
const none: readonly ExtraField[] = [];

/** The fields of an entry that Jepsen does not define. */
export function extrasOf(entry: Entry | null): readonly ExtraField[] {
  if (entry === null || entry.fields.length === 0) return none;
  const extras: ExtraField[] = [];
  for (const field of entry.fields) if (!standardFields.has(field[0])) extras.push([field[0], ednToJson(field[1])]);
  return extras;
}

/**
 * The session of a call, or null if it is not known. A session is a process of the file, unless the call names another
 * one, as in a history.edn that Minos has written.
 */
export function sessionOfCall(call: Pick<Entry, "process" | "fields">): number | null {
  const named = fieldIn(call, sessionField);
  if (named === null) return call.process;
  return named.kind === "number" && Number.isSafeInteger(named.value) ? named.value : null;
}

/** What the file states about an operation. Throws MalformedHistory. */
export function statedBy({ call, completion }: Call, model: string): StatedOperation {
  const { function: name, value, process } = call;
  const outcome = outcomeOf(completion);
  const error = completion === null ? null : errorOf(completion, call);
  const answerForm = completion === null || reasonInValue(completion, call) !== null ? null : completion.value;
  let input: JsonValue | undefined;
  if (value !== null) input = name === "cas" ? comparisonIn(value) : valueIn(value, name);
  if (name === "cas" && input === undefined)
    throw new MalformedHistory(`a cas needs [from to] as its value, found ${excerptOf(value)}`, call.place);

  const callFields = extrasOf(call);
  const completionFields = extrasOf(completion);
  const { place } = completion ?? call;
  // `outcomeOf` calls a dequeue without a value indeterminate. It is passed on as ok instead, so that the `Interpreter`
  // can first check whether the value is in another field.
  const isDequeueWithoutValue = completion?.type === "ok" && name === "dequeue" && answerForm === null;
  const answer = answerForm === null ? undefined : answerIn(answerForm, name, model);
  return {
    function: name,
    process,
    input,
    outcome: isDequeueWithoutValue ? "ok" : outcome,
    answer,
    error,
    callFields,
    completionFields,
    place,
  };
}

/** Converts the `:value` of a completion to JSON. `name` is the function of the operation. */
function answerIn(form: Edn, name: string, model: string): JsonValue {
  // The elements of a set are read as a list, in whatever order.
  const readsSet = name === "set-get" || (name === "get" && (isSet(model) || model === "monotonic"));
  if (form.kind === "set" && readsSet)
    return form.integers === undefined ? form.items.map(ednToJson) : Array.from(form.integers);

  // The balances of a bank are a map from the numbers or the names of its accounts.
  if (name === "get" && form.kind === "map" && model.startsWith("bank")) return objectOf(form.entries, accountNameOf);

  // For `echo`, Maelstrom records the whole reply. Only the reply's field `echo` is the answer.
  const echo =
    name === "echo" && form.kind === "map"
      ? form.entries.find(([field]) => /^(?::echo|"echo")$/.test(excerptOf(field)))
      : undefined;
  if (echo !== undefined) return ednToJson(echo[1]);
  return (name === "cas" ? comparisonIn(form) : undefined) ?? valueIn(form, name);
}

function accountNameOf(account: Edn): string | number {
  const plainInteger = account.kind === "number" && !account.spelling ? account.value : null;
  return plainInteger ?? printEdn(account, true);
}

/** The functions that take or answer maps, whose fields Clojure names with keywords. Such a map becomes an object. */
const functionsWithMaps: ReadonlySet<string> = new Set([
  "put-entry",
  "delete-entry",
  "change-entries",
  "watch",
  "events",
  "lease-acquire",
  "lease-renew",
  "leads",
  "scheduler",
  "ticks",
  "balances",
  "bucket-create",
  "bucket-put-expiring",
  "bucket-resize",
]);

function valueIn(form: Edn, name: string): JsonValue {
  if (form.kind !== "map" || !functionsWithMaps.has(name)) return ednToJson(form);
  // The answer of `events` holds vectors, which may hold further maps.
  const nestedValueIn = (item: Edn): JsonValue =>
    item.kind === "vector" ? item.items.map(nestedValueIn) : valueIn(item, name);
  return objectOf(
    form.entries,
    (field) => printEdn(field, true).replace(/^:/, ""),
    name === "events" ? nestedValueIn : ednToJson,
  );
}

/** Turns the `[from to]` of a cas into `{expected, new}`. */
function comparisonIn(form: Edn): JsonValue | undefined {
  const pair = pairOf(form);
  return pair === null ? undefined : { expected: ednToJson(pair[0]), new: ednToJson(pair[1]) };
}

export function outcomeOf(completion: Entry | null): Outcome {
  return completion === null || isIndeterminate(completion) || completion.type === "invoke" ? "info" : completion.type;
}

/** The error of a completion: its `:error`, or else a reason that stands in place of its value. */
export function errorOf(completion: Entry, call: Entry | null): string | null {
  return completion.error ?? reasonInValue(completion, call);
}

/**
 * The reason for a failure if it stands in place of the value, as some tools write it: `:info :write :timed-out`. Null
 * if the completion only repeats the value of its call.
 */
function reasonInValue({ type, value }: Entry, call: Entry | null): string | null {
  if ((type !== "fail" && type !== "info") || (value?.kind !== "keyword" && value?.kind !== "string")) return null;
  if (excerptOf(value) === excerptOf(call?.value ?? null)) return null;
  return value.kind === "string" ? value.value : excerptOf(value);
}

/** Returns a check for each call in turn. The check refuses a call whose key is missing, or may be in another field. */
export function createKeyCheck(keyed: Reading["keyed"]): (call: Call) => void {
  const suspects = new KeySuspects();
  return ({ call, completion }) => {
    const lacksKey = (call.key ?? completion?.key ?? call.steps) === null;
    if (keyed === "yes" && lacksKey && knownFunction(call.function) !== null)
      throw new MalformedHistory(
        "this operation has no :key, while others have one: give it one, or pass --field key=ignored",
        call.place,
      );
    for (const extra of keyed === "no" ? extrasOf(call) : none)
      if (suspects.take(extra, call.process))
        throw new MalformedHistory(
          `the field "${extra[0]}" may be the key: ${fieldAdvice(extra[0], "key")}`,
          call.place,
        );
  };
}

/**
 * Checks an :info that ends no call. Such an entry is normally left out as a mere note. But if its function may change
 * data, the entry could explain what later reads see, and must not be left out. This then throws MalformedHistory.
 */
export function requireNote({ function: name, process, place }: Entry): void {
  if (writingFunctions.has(name) || name === "dequeue" || name === "drain")
    throw new MalformedHistory(`process ${process} ends an indeterminate ${name} without a call; record one`, place);
}

/** An edit (see `Entries.withEdit`) for histories of counters: an increment becomes an add, by default of 1. */
export function rewriteIncrement(entry: Entry): void {
  const { type, function: name, value } = entry;
  if (name !== "inc" && name !== "incr" && name !== "increment") return;
  entry.function = "add";
  if (type === "invoke" && (value === null || value.kind === "nil")) entry.value = { kind: "number", value: 1 };
}

/**
 * An edit for the completion of a drain. Tests have several ways to say that a drain took nothing, and each becomes an
 * `:ok` with an empty list. Throws MalformedHistory.
 */
export function normalizeDrain(entry: Entry): void {
  const { type, value, place } = entry;
  if (entry.function !== "drain" || (type !== "ok" && type !== "fail")) return;
  const items = itemsIn(value, "vector", "list", "set");
  const word = value?.kind === "keyword" || value?.kind === "string" ? excerptOf(value) : null;
  if (type === "fail" && (items?.length ?? 0) > 0)
    throw new MalformedHistory("this drain failed, and yet it has elements: record it as :ok or :info", place);

  const isEmpty = reasonIn((type === "fail" ? entry.error : null) ?? word ?? "") === "empty";
  if (isEmpty) Object.assign(entry, { type: "ok", error: null, value: { kind: "vector", items: [] } });
  else if (type === "ok" && items === null && value !== null && value.kind !== "nil")
    throw new MalformedHistory(`a drain answers the list of its elements, found ${excerptOf(value)}`, place);
}
