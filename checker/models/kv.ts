// A key-value store with get, put, cas and delete on independent keys. An absent value is null.
//
// To a register a delete is a put of null, so almost every key is judged by the register engines. This table shows, for
// each answer of a delete (after the arrow), the equivalent operation on a register:
//   delete → null                      put null
//   delete → {previous}                put null → {previous}
//   delete → {status: "not-found"}     get → null: nothing was there, nothing changed
//   delete → {status: "ok"}            no equivalent, so the general search judges the key
// put must not write null, so that a read of null is unambiguous.
import { whyAnswerIsSuspect, type JsonValue, type Operation } from "../../history/index.js";
import { anyModel, type Model } from "../common/model.js";
import { canonical, fieldOf } from "../common/values.js";
import { registerModel } from "./register.js";

const casModel = registerModel("kv", true);

/** Says what is wrong with the shape of an operation, or returns null. */
function validate(operation: Operation): string | null {
  const { function: name, input, output, outcome } = operation;
  if (name === "put" && input === null) return "a put needs a value other than null; delete removes one";
  if (name !== "delete") {
    if (name === "get" || name === "put" || name === "cas") return casModel.validate(operation);
    return `function "${name}" is not one of get, put, cas, delete`;
  }

  if (input !== null) return "a delete takes no input";
  if (outcome !== "ok" || output === null) return null;
  const status = fieldOf(output, "status");
  const hasKnownShape = status === "ok" || status === "not-found" || fieldOf(output, "previous") !== undefined;
  return hasKnownShape
    ? whyAnswerIsSuspect(operation)
    : 'a delete answers null, {previous} or {status: "ok" | "not-found"}';
}

function stepDelete(state: JsonValue, { output, outcome }: Operation): { readonly state: JsonValue } | "illegal" {
  if (outcome === "info") return { state: null };

  const previous = fieldOf(output, "previous");
  if (previous !== undefined && canonical(previous) !== canonical(state)) return "illegal";

  const status = fieldOf(output, "status");
  if (status === "ok" && state === null) return "illegal";
  if (status === "not-found" && state !== null) return "illegal";
  return { state: null };
}

const model: Model<JsonValue> = {
  ...casModel,
  step: (state, operation) =>
    operation.function === "delete" ? stepDelete(state, operation) : casModel.step(state, operation),
  validate,
  isRead: (operation) =>
    operation.function === "delete"
      ? operation.outcome === "ok" && fieldOf(operation.output, "status") === "not-found"
      : casModel.isRead(operation),
};

/**
 * Translates the operations into those of a register, by the table above. Returns null if one has no equivalent.
 * With `loosely`, a delete without an equivalent is translated too, and loses a part of its answer. The result may then
 * be linearizable although the original is not, so it serves only to explain a violation.
 */
function asRegister(operations: readonly Operation[], loosely = false): readonly Operation[] | null {
  const translated: Operation[] = [];
  for (const operation of operations) {
    const { function: name, output, outcome } = operation;
    const status = name === "delete" && outcome === "ok" ? fieldOf(output, "status") : undefined;
    const previous = status === undefined ? undefined : fieldOf(output, "previous");
    // A delete that reports both a status and the previous value has no equivalent either.
    if (!loosely && (status === "ok" || previous !== undefined)) return null;

    if (name !== "delete") translated.push(operation);
    else if (status === "not-found") translated.push({ ...operation, function: "get", output: null });
    else translated.push({ ...operation, function: "put", output: status === "ok" ? null : output });
  }
  return translated;
}

/** The key-value store. Its state is the value of one key. */
export const kv = anyModel(model, { asRegister, functions: ["get", "put", "cas", "delete"] });
