// Checks records (events or operations) in Minos' own shape, from JSON Lines or from a caller of `check`.
//
// People write such records by hand or from their own programs, and add fields. A record with the outcome "ok" and the
// field `success: false` contradicts itself, and to ignore the field could cause a false verdict. So a field that bears
// on the meaning is either used, or makes Minos refuse the history. Most functions here return the text of a problem,
// or null if there is none.
import { canonical } from "../canonical.js";
import { answeringFunctions, jsonToEdn } from "../edn/values.js";
import type { CompleteEvent } from "../event.js";
import { outcomes, type JsonValue, type Operation } from "../operation.js";
import { fieldsIn, classifyAnswer } from "./answers.js";
import { fieldHoldingValue, deniesSuccess, roleOf, type ExtraField } from "./fields.js";
import { functionsWithInput } from "./functions.js";
import { reasonIn } from "./reasons.js";
import { Unjudged } from "./unjudged.js";

/** An event or an operation whose fields have not been checked yet. */
export type Fields = Readonly<Record<string, unknown>>;

const none: readonly ExtraField[] = [];

/** The fields of a record beside the `known` ones. */
export function extrasOf(record: Fields, known: ReadonlySet<string>): readonly ExtraField[] {
  let extras = none;
  for (const name in record)
    if (!known.has(name) && record[name] !== undefined) extras = [...extras, [name, record[name] as JsonValue]];
  return extras;
}

/** The problem of an operation that is recorded as ok, if its error or another field says otherwise. */
export function contradictionOfSuccess({ error, attempts }: Fields, extras: readonly ExtraField[]): string | null {
  // With several attempts, the error may be that of an attempt before the successful one, so it is no contradiction.
  const hasError = error !== undefined && error !== null && attempts === undefined;
  const reason = hasError ? reasonIn(textOf(error)) : "success";
  // An error such as "not found" is really an answer, and fits the outcome ok. In that case, only the other fields can
  // contradict the outcome.
  const isAnswer = ["success", "absent", "empty", "mismatch"].includes(reason);
  const name = isAnswer ? extras.find((extra) => deniesSuccess(extra) || namesOutcome(extra))?.[0] : "error";
  if (name === undefined) return null;
  return `it counts as ok, but its field \`${name}\` says otherwise; record the outcome "fail" or "info", or remove the field`;
}

const textOf = (error: unknown): string => (typeof error === "string" ? error : "an object");

/** Whether a field holds "fail" or "info", and so may be the outcome under a misspelt name. */
export function namesOutcome([name, value]: ExtraField): boolean {
  return (
    value !== "ok" && outcomes.some((outcome) => outcome === value) && roleOf(name) !== "harmless" && name !== "level"
  );
}

/**
 * The problem of a record whose field `name` has no value, if that value may be in one of its further fields `extras`.
 * `value` is what the field holds.
 */
export function misplacedValueIn(name: string, value: unknown, extras: readonly ExtraField[]): string | null {
  if (extras.length === 0 || (value ?? null) !== null) return null;
  const carrier = fieldHoldingValue(extras, value === undefined);
  return carrier === null ? null : `\`${name}\` has no value, and \`${carrier}\` has one; move it, or remove the field`;
}

/** The fields that calls and completions may have. */
export const knownEventFields: ReadonlySet<string> = new Set(
  "type time process thread node function key input output error intended phase attempts systemIndex session".split(
    " ",
  ),
);

/** The problem of a call or a completion whose further fields contradict it. */
export function contradictionIn(event: Fields): string | null {
  const { type } = event;
  if (type === "invoke")
    return functionsWithInput.has(String(event["function"]))
      ? misplacedValueIn("input", event["input"], extrasOf(event, knownEventFields))
      : null;
  if (type === "fail") return unclearDequeue(event, knownEventFields);
  if (type !== "ok") return null;

  const extras = extrasOf(event, knownEventFields);
  const isRead = answeringFunctions.includes(String(event["function"]));
  return contradictionOfSuccess(event, extras) ?? (isRead ? misplacedValueIn("output", event["output"], extras) : null);
}

/** The problem of a failed dequeue that may have found the queue empty, but does not say so in `error`. */
export function unclearDequeue(failed: Fields, known: ReadonlySet<string>): string | null {
  if (failed["function"] !== "dequeue") return null;
  const { error = null } = failed;
  if (error !== null && typeof error !== "string") return "the `error` of a failed dequeue must be a text";
  const saysEmpty = ([, value]: ExtraField): boolean => typeof value === "string" && reasonIn(value) === "empty";
  const [name] = extrasOf(failed, known).find(saysEmpty) ?? [];
  return name === undefined ? null : `\`${name}\` says that the queue was empty; move it to \`error\`, or remove it`;
}

/** Whether a dequeue failed because the queue was empty. To the models of queues, that is an answer. */
export function foundQueueEmpty(
  model: string,
  outcome: string,
  { function: name, error }: Pick<CompleteEvent, "function"> & { readonly error?: string | null },
): boolean {
  if (outcome !== "fail" || name !== "dequeue" || typeof error !== "string") return false;
  return (model === "queue" || model === "unordered-queue") && reasonIn(error) === "empty";
}

/** A request and its answer. */
export type Exchange = Pick<Operation, "function" | "input" | "outcome" | "output">;

/**
 * Returns an error message if a write counts as `ok`, but its answer suggests a failure, or holds an earlier value that
 * no model checks. Returns null otherwise.
 */
export function whyAnswerIsSuspect({ function: functionName, input, outcome, output }: Exchange): string | null {
  if (outcome !== "ok" || output === null) return null;
  const fields = fieldsIn(output)?.filter(([name]) => !judgedFields.get(functionName)?.includes(name));
  for (const [name, value] of fields ?? []) {
    // This matches names such as "observedValue" or "prevValue", but not "prevRevision", which holds no value.
    const mayBeEarlierValue = /^(?:obs|prev(?!.*(?:rev|vers|ind)))/i.test(name);
    if (deniesSuccess([name, value]) || roleOf(name) === "observed" || mayBeEarlierValue)
      return `no model judges the field "${name}" of its answer; use "status", "observed" or "previous", or remove it`;
  }

  const answerKind = classifyAnswer(fields === undefined ? output : Object.fromEntries(fields));
  // An add to a counter may answer the new total, and any write may repeat its input. Neither is a sign of failure.
  const isTotal = typeof output === "number" && functionName.endsWith("add");
  if (answerKind === "yes" || answerKind === "value" || isTotal || canonical(output) === canonical(input)) return null;
  return `it counts as ok, but answers ${jsonToEdn(output).slice(0, 60)}; record the outcome "fail" or "info", or the answer null if it succeeded`;
}

/** The fields of an answer that the models of registers judge. */
const judgedFields: ReadonlyMap<string, readonly string[]> = new Map(
  ["put", "cas", "delete"].map((name) => [name, ["status", "observed", "previous"]]),
);

const recordFields = new Set([...knownEventFields, "callNs", "returnNs", "outcome", "callEvent", "returnEvent"]);

/** The warnings, and any ambiguity, about those fields of these events or operations that no model judges. */
export function unjudgedIn(records: readonly object[]) {
  const unjudged = new Unjudged();
  // Events of the type "phase" show that Minos recorded the history itself. Its own fields need no warning.
  if (!(records as readonly Fields[]).some(({ type }) => type === "phase"))
    for (const [index, record] of records.entries()) takeRecord(unjudged, record as Fields, `item ${index}`);
  return unjudged.result();
}

/**
 * Passes an event or an operation to `unjudged`, which notes the fields that no model judges. `place` names the record
 * in messages, and `others` are the record's fields that Minos does not know.
 */
export function takeRecord(unjudged: Unjudged, record: Fields, place: string, others = extrasOf(record, recordFields)) {
  const { type, outcome = type, function: name, input = null, output = null } = record;
  if (typeof name !== "string" || outcome === "fail") return;
  const extras = others.filter(([, value]) => value !== null || outcome === "ok");
  // The model of a lock judges or refuses the whole answer of an acquire, so that answer is not handed over.
  unjudged.take(name, extras, input as JsonValue, (name === "acquire" ? null : output) as JsonValue, place);
}
