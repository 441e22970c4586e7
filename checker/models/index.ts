// The built-in models by name. A model is the sequential specification of an object, as in Knossos: it says which
// answer an operation may give in a state, and which state follows (see common/model.ts).
import { anyValue, listOfElements, type InitialValues } from "../common/model-traits.js";
import type { AnyModel } from "../common/model.js";
import { counter } from "../../extensions/objects/models/counter.js";
import { kvAppend } from "./kv-append.js";
import { kv } from "./kv.js";
import { mutex } from "../../extensions/objects/models/mutex.js";
import { queue, unorderedQueue } from "../../extensions/objects/models/queue.js";
import { casRegister, register } from "./register.js";
import { set } from "../../extensions/objects/models/set.js";

/** The initial values and functions that a model accepts. A history can be compared with them before it is judged. */
interface Declaration {
  /** The values with which the model can begin. */
  readonly initial: InitialValues;
  /** The names of its functions. They are not known for a user's model. */
  readonly functions?: readonly string[];
}

const anyText: InitialValues = { fits: (value) => typeof value === "string", what: "a text" };

const declarations = new Map<AnyModel, Declaration>([
  [register, { initial: anyValue, functions: ["get", "put"] }],
  [casRegister, { initial: anyValue, functions: ["get", "put", "cas"] }],
  [kv, { initial: anyValue, functions: ["get", "put", "cas", "delete"] }],
  [kvAppend, { initial: anyText, functions: ["get", "put", "append"] }],
  [set, { initial: listOfElements, functions: ["add", "remove", "contains", "get"] }],
  [counter, { initial: { fits: Number.isSafeInteger, what: "an integer" }, functions: ["add", "get"] }],
  [mutex, { initial: anyValue, functions: ["acquire", "release"] }],
  [queue, { initial: listOfElements, functions: ["enqueue", "dequeue"] }],
  [unorderedQueue, { initial: listOfElements, functions: ["enqueue", "dequeue"] }],
]);

const builtIn = [...declarations.keys()];

/** The declaration of a model. A user's model accepts any initial value here, and may check it itself. */
export const declarationOf = (model: AnyModel): Declaration => declarations.get(model) ?? { initial: anyValue };

export const modelNames: readonly string[] = builtIn.map(({ name }) => name);

/** A built-in model, or null when none has this name. */
export function modelNamed(name: string): AnyModel | null {
  return builtIn.find((model) => model.name === name) ?? null;
}

/** Looks up a model by name, or returns the given model. Throws for an unknown name. */
export function resolveModel(model: string | AnyModel): AnyModel {
  const known = typeof model === "string" ? modelNamed(model) : model;
  // A caller in plain JavaScript may pass anything, such as a definition that has not been through `defineModel`.
  if (typeof known?.open === "function") return known;
  const described = typeof model === "string" ? `model "${model}"` : "a model that does not come from defineModel()";
  throw new Error(`${described} is not one of ${modelNames.join(", ")}`);
}

export { casRegister, counter, kv, kvAppend, mutex, queue, register, set, unorderedQueue };
