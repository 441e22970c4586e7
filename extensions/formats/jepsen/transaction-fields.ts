// Checks the fields that the event of a transaction has besides Jepsen's own, such as `:committed false` in an `:ok`.
// To ignore a field that changes what the event means could cause a false verdict, so such a field is refused.
// All other fields are ignored.
import {
  deniesSuccess,
  ednToJson,
  fieldAdvice,
  flagOf,
  MalformedHistory,
  namesOutcome,
  reasonOf,
  roleOf,
  type Edn,
} from "../../../history/index.js";
import { hasStepsBeyond } from "../../transactions/history/ambiguities.js";
import { nameIn, excerptOf, type Entry } from "./entry.js";
import { noProcess } from "./pairing.js";
import { stepsOfEntry } from "./steps.js";

/** Whether the field gives another outcome than the event's :type. */
function contradicts(type: Entry["type"], name: string, form: Edn): boolean {
  if (type !== "ok" && type !== "fail") return false;
  const value = nameIn(form) ?? ednToJson(form);
  // An error such as "not found" only says that a read found nothing, which contradicts no outcome.
  if (roleOf(name) === "error" && ["absent", "empty"].includes(reasonOf(value))) return false;
  if (type === "ok") return deniesSuccess([name, value]) || namesOutcome([name, value]);
  return roleOf(name) === "success" && flagOf(value) === true && typeof value !== "number";
}

/**
 * Whether a field may be the process under another name: by its name, or because it is an integer of unknown purpose.
 */
function mayBeProcess(name: string, form: Edn): boolean {
  if (/^(?:proc|pid|client|clerk|session|thread|worker)/i.test(name)) return form.kind !== "nil";
  return form.kind === "number" && Number.isInteger(form.value) && (roleOf(name) ?? "value") === "value";
}

/**
 * Throws MalformedHistory if a field contradicts the outcome, may be the process, or has steps that `:value` lacks.
 * `hasCall` says that the event completes an open call. A `:fail` or an `:info` then takes its steps from that call, so
 * steps in its other fields do not matter.
 */
export function requirePlainFields(entry: Entry, hasCall: boolean): void {
  const { type, process, fields, place } = entry;
  const refusal = (problem: string) => new MalformedHistory(problem, place);
  for (const [name, form] of fields) {
    if (contradicts(type, name, form))
      throw refusal(
        `this transaction ends with ${type}, but its field "${name}" says ${excerptOf(form)}: correct its :type, or ${fieldAdvice(name)}`,
      );
    if (process === noProcess && mayBeProcess(name, form))
      throw refusal(
        `:process is missing, and the field "${name}" may be it: call it :process, or ${fieldAdvice(name)}`,
      );

    const stepsInField = stepsOfEntry({ value: form }) ?? [];
    if (stepsInField.length === 0) continue;
    const steps = stepsOfEntry(entry) ?? [];
    if ((type === "ok" || (!hasCall && steps.length === 0)) && hasStepsBeyond(stepsInField, steps))
      throw refusal(`the field "${name}" has steps that :value lacks: ${fieldAdvice(name, "value")}`);
  }
}
