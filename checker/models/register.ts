// A register with get, put and optionally cas. An absent value is null.
//
// put may answer `{previous}`, the replaced value. cas answers `{status, observed?}`:
// - `ok`: it found the expected value and wrote.
// - `mismatch`: it found another value, which it may report as `observed`.
// - `not-found`: it found null.
import { whyAnswerIsSuspect, type JsonValue, type Operation } from "../../history/index.js";
import { anyModel, type Model } from "../common/model.js";
import { expectedIn, newIn, previousIn, statusIn } from "../engines/register/fields.js";
import { canonical, fieldOf } from "../common/values.js";

/** Says what is wrong with the shape of an operation, or returns null. */
function validateRegisterOperation(operation: Operation, withCas: boolean): string | null {
  const { function: name, input, output, outcome } = operation;
  if (name === "get") return input === null ? null : "a get takes no input";
  if (name === "put") {
    if (outcome !== "ok" || output === null) return null;
    return previousIn(output) === undefined ? "a put answers null or {previous}" : whyAnswerIsSuspect(operation);
  }

  if (name !== "cas" || !withCas) return `function "${name}" is not one of ${withCas ? "get, put, cas" : "get, put"}`;
  if (expectedIn(input) === undefined || newIn(input) === undefined) return "a cas needs {expected, new} as input";
  if (outcome !== "ok") return null;
  const status = statusIn(output);
  if (status !== "ok" && status !== "mismatch" && status !== "not-found")
    return 'an answered cas needs {status: "ok" | "mismatch" | "not-found"} as output';
  return whyAnswerIsSuspect(operation);
}

type RegisterStepResult = { readonly state: JsonValue } | "illegal";

function stepCas(state: JsonValue, { input, output, outcome }: Operation): RegisterStepResult {
  const expected = fieldOf(input, "expected") ?? null;
  const replacement = fieldOf(input, "new") ?? null;
  const matches = canonical(state) === canonical(expected);
  // An indeterminate cas whose comparison fails is the same as one that never happened. The search may leave it out
  // anyway, so calling it illegal loses nothing.
  if (outcome === "info") return matches ? { state: replacement } : "illegal";

  const observed = fieldOf(output, "observed");
  if (observed !== undefined && canonical(observed) !== canonical(state)) return "illegal";

  const status = fieldOf(output, "status");
  if (status === "ok") return matches ? { state: replacement } : "illegal";
  if (status === "not-found") return state === null ? { state } : "illegal";
  return matches ? "illegal" : { state };
}

function stepRegister(state: JsonValue, operation: Operation): RegisterStepResult {
  const { function: name, input, output, outcome } = operation;
  if (name === "get") {
    if (outcome === "info") return { state };
    return canonical(state) === canonical(output) ? { state } : "illegal";
  }
  if (name === "cas") return stepCas(state, operation);

  const previous = outcome === "ok" ? fieldOf(output, "previous") : undefined;
  if (previous !== undefined && canonical(previous) !== canonical(state)) return "illegal";
  return { state: input };
}

/** Builds the model of a register under this name. Without `withCas`, a cas is malformed. */
export function registerModel(name: string, withCas: boolean): Model<JsonValue> {
  return {
    name,
    initial: (value) => value,
    step: stepRegister,
    identify: canonical,
    validate: (operation) => validateRegisterOperation(operation, withCas),
    observes: ({ function: name, output }) => name === "get" || name === "cas" || output !== null,
    isRead: ({ function: name, output, outcome }) =>
      name === "get" || (name === "cas" && outcome === "ok" && fieldOf(output, "status") !== "ok"),
  };
}

/** A register with get and put. */
export const register = anyModel(registerModel("register", false), { register: true, functions: ["get", "put"] });
/** A register with get, put and cas. */
export const casRegister = anyModel(registerModel("cas-register", true), {
  register: true,
  functions: ["get", "put", "cas"],
});
