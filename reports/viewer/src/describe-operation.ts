// Puts an operation into words. The payload holds inputs and outputs as JSON text, and the page does not know the
// workload. So this file recognises the common shapes, such as `{"expected":3,"new":5}` for a compare-and-set and
// `{"status":"mismatch","observed":4}` for its answer. Any other value is shown as it is.
import { fieldOf } from "../../../history/field-of.js";
import type { JsonValue } from "../../../history/index.js";
import { transactionFunction } from "../../../history/micro-operation.js";
import { outcomeOk, outcomes } from "../../encoding/columns.js";
import { asInFile } from "./format.js";
import { abridgedOutput } from "./long-lists.js";
import { operationOf, type Run } from "./run.js";
import { transactionText } from "./steps.js";

/** What was asked and what was answered. */
export interface Description {
  /** The request, such as `cas 3 → 5`. */
  readonly asked: string;
  /** The answer, such as `mismatch, saw 4`, `17` or `indeterminate`. */
  readonly answered: string;
  /** The system's reason for a refusal, or null if it did not refuse or the outcome is indeterminate. */
  readonly refusal: string | null;
  /** Whether the operation succeeded without a result worth showing, so that the request alone describes it. */
  readonly isDone: boolean;
}

/** The field `name` of the JSON object in `text`, as JSON text. Returns null if there is no such object or field. */
export function jsonField(text: string | null, name: string): string | null {
  if (text?.startsWith("{") !== true) return null;
  try {
    const value = fieldOf(JSON.parse(text) as JsonValue, name);
    return value === undefined ? null : JSON.stringify(value);
  } catch {
    // The report has truncated this long value, so it is not valid JSON.
    return null;
  }
}

function describeRequest(name: string, input: string | null): string {
  const expected = jsonField(input, "expected");
  const desired = jsonField(input, "new");
  if (expected !== null && desired !== null) return `${name} ${expected} → ${desired}`;
  return input === null || input === "null" ? name : `${name} ${input}`;
}

type Answer = Omit<Description, "asked">;
/** An answer that is worth showing beside the request. */
const shownAnswer = (answered: string): Answer => ({ answered, refusal: null, isDone: false });
/** A plain success, for which `labelOf` shows only the request. */
const plainSuccess = (answered: string): Answer => ({ answered, refusal: null, isDone: true });

function describeAnswer(run: Run, row: number, name: string): Answer {
  const { operations } = run;
  const outcome = outcomes[operations.outcome[row] ?? 0] ?? "ok";
  if (outcome === "open") return shownAnswer("never ended");
  if (outcome === "info") return shownAnswer("indeterminate");
  if (outcome === "fail") return shownAnswer("failed");
  if (name === transactionFunction) return plainSuccess("committed");

  const output = operations.output(row);
  const status = jsonField(output, "status");
  if (status !== null) {
    const observed = jsonField(output, "observed");
    // The status is JSON text, so it has quotes.
    const statusName = status.slice(1, -1);
    if (statusName === "ok") return plainSuccess(statusName);
    if (observed === null) return { ...shownAnswer(statusName), refusal: statusName };
    return { ...shownAnswer(`${statusName}, saw ${observed}`), refusal: `${statusName}: saw ${observed}` };
  }

  const previous = jsonField(output, "previous");
  if (previous !== null) return plainSuccess(`ok, replaced ${previous}`);
  // For `get` and `dequeue`, null is a result: nothing was there. For other functions it only means success.
  if (output === null || (output === "null" && name !== "get" && name !== "dequeue")) return plainSuccess("ok");
  return shownAnswer(abridgedOutput(run, row, output));
}

/** Describes the operation with the index `row`. */
export function describeOperation(run: Run, row: number): Description {
  const name = operationOf(run, row).function;
  const { operations } = run;
  const asked =
    name === transactionFunction ? transactionText(operations, row) : describeRequest(name, operations.input(row));
  const answer = describeAnswer(run, row, name);
  return {
    ...answer,
    asked: asInFile(asked),
    answered: asInFile(answer.answered),
    refusal: answer.refusal && asInFile(answer.refusal),
  };
}

/** An operation in one line, such as `put 17`, `get = 15` or `cas 3 → 5: mismatch, saw 4`. */
export function labelOf(run: Run, row: number): string {
  const { asked, answered, isDone } = describeOperation(run, row);
  if (isDone) return asked;
  const { function: name, outcome } = operationOf(run, row);
  return name === "get" && outcome === outcomeOk ? `${asked} = ${answered}` : `${asked}: ${answered}`;
}
