// Reads the "Output" of an operation in Porcupine's format. Each program defines its own struct for outputs, with
// flags, errors and statuses beside the value. The role of each field is guessed from its name (see meaning/fields.ts).
import {
  ednToJson,
  fieldAdvice,
  flagOf,
  MalformedHistory,
  plainName,
  reasonOf,
  roleOf,
  saysFailed,
  type JsonValue,
  type Reason,
  type TextPlace,
} from "../../../history/index.js";
import { jsonOf, take, type Field, type Fields, type FieldNames, type RecordedOperation } from "./record.js";

/** What an operation's "Output" says. */
export interface ParsedOutput {
  /** Undefined if the output has no value. */
  readonly value: JsonValue | undefined;
  readonly version: JsonValue | undefined;
  /** What the errors and statuses of the output say. */
  readonly reason: Reason;
  readonly error: string | null;
  /** The name of a status that says "failed", if no other field says whether the operation may have happened. */
  readonly failedIn: string | null;
  /** A flag such as `Ok`, which may mean "it succeeded", "it was found" or "it swapped". Null if there is none. */
  readonly success: {
    readonly name: string;
    readonly isSet: boolean;
    /** The user has said, with `--field`, that the flag means "it succeeded". */
    readonly isConfirmedByUser: boolean;
  } | null;
  /** A flag such as `Exists`. Null if there is none. */
  readonly found: boolean | null;
  /** The fields of the output that the reader has not used. */
  readonly others: Fields;
}

/** Reads the output, and the flags and errors that stand beside it in the record. Throws MalformedHistory. */
export function parseOutput(
  { output, others: besideOutput, place }: RecordedOperation,
  names: FieldNames,
): ParsedOutput {
  const others = names.fieldsOf(output);
  const value = output?.kind === "map" ? jsonOf(take(others, "value", "val", "v")) : jsonOf(output);
  const version = jsonOf(take(others, "version"));

  let reason: Reason = "success";
  let error: string | null = null;
  let success: ParsedOutput["success"] = null;
  let found: boolean | null = null;
  // The status field that says only "failed", if there is one. Such an operation may or may not have happened.
  let failedStatus: Field | null = null;

  // Each flag, error and status is used and removed. All other fields stay in `others` or `besideOutput`.
  for (const fields of [others, besideOutput])
    for (const [name, field] of fields) {
      const role = roleOf(name);
      let fieldReason: Reason = "success";
      const word = field.form.kind === "string" ? field.form.value : "";
      if (role === "status" && saysFailed(word)) failedStatus = field;
      else if (role === "success" && word !== "" && flagOf(word) === null)
        fieldReason = saysFailed(word) ? "refused" : reasonIn(field, "status", place);
      else if (role === "error" || role === "status") fieldReason = reasonIn(field, role, place);
      else if (role === "unknown" || role === "failure" || role === "missing")
        fieldReason = field.form.kind !== "number" && isSet(field, place) === true ? reasonOfFlag[role] : "success";
      else if (role === "found") found = isSet(field, place) ?? found;
      else if (role === "success") {
        const flag = isSet(field, place);
        // If an output has several such flags, such as `Ok` and `Swapped`, a false one wins over a true one.
        if (flag !== null && success?.isSet !== false)
          // A field that the user has named with `--field` is listed under that meaning, and not under its own name.
          success = { name: field.name, isSet: flag, isConfirmedByUser: plainName(field.name) !== name };
      } else continue;

      fields.delete(name);
      // A later reason replaces an earlier one, except that an indeterminate operation stays indeterminate.
      if (fieldReason === "success" || reason === "unknown") continue;
      reason = fieldReason;
      error =
        field.form.kind === "string" ? field.form.value : `${field.name}: ${JSON.stringify(ednToJson(field.form))}`;
    }

  const answered = { value, version, reason, error, failedIn: null, success, found, others };
  if (failedStatus === null || reason !== "success") return answered;
  return { ...answered, reason: "unknown", error: `${failedStatus.name}: failed`, failedIn: failedStatus.name };
}

/** By the role of a flag: what it says if it is true. */
const reasonOfFlag = { unknown: "unknown", failure: "refused", missing: "absent" } as const;

/**
 * The reason in an error or a status. An error that Minos does not know leaves the outcome indeterminate. An unknown
 * status may also be a success, so it is refused.
 */
function reasonIn({ name, form }: Field, role: "error" | "status", place: TextPlace): Reason {
  const value = ednToJson(form);
  const reason = role === "status" && typeof value === "boolean" ? "other" : reasonOf(value);
  if (reason !== "other") return reason;
  if (role === "error") return "unknown";
  throw new MalformedHistory(
    `the "${name}" ${JSON.stringify(value).slice(0, 60)} is not known: ${fieldAdvice(name, "error", "success")}`,
    place,
  );
}

/** The value of a flag, or null for JSON's null. Throws MalformedHistory for a value that is no flag. */
function isSet({ name, form }: Field, place: TextPlace): boolean | null {
  const flag = flagOf(ednToJson(form));
  if (flag !== null || form.kind === "nil") return flag;
  throw new MalformedHistory(`"${name}" must be true or false: correct it, or ${fieldAdvice(name)}`, place);
}
