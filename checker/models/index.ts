// The built-in models by name.
import { anyValue, listOfElements, type InitialValues } from "../common/model-traits.js";
import type { AnyModel } from "../common/model.js";
import { counter } from "./counter.js";
import { kvAppend } from "./kv-append.js";
import { kv } from "./kv.js";
import { mutex } from "./mutex.js";
import { queue, unorderedQueue } from "./queue.js";
import { casRegister, register } from "./register.js";
import { set } from "./set.js";

/** Each model, and the values with which it can begin. */
const initialValues = new Map<AnyModel, InitialValues>([
  [register, anyValue],
  [casRegister, anyValue],
  [kv, anyValue],
  [kvAppend, { fits: (value) => typeof value === "string", what: "a text" }],
  [set, listOfElements],
  [counter, { fits: Number.isSafeInteger, what: "an integer" }],
  [mutex, anyValue],
  [queue, listOfElements],
  [unorderedQueue, listOfElements],
]);

const builtIn = [...initialValues.keys()];

/** A user's model gets any value, and decides itself. */
export const initialValuesOf = (model: AnyModel): InitialValues => initialValues.get(model) ?? anyValue;

export const modelNames: readonly string[] = builtIn.map(({ name }) => name);

/** A built-in model, or null when none has this name. */
export function modelNamed(name: string): AnyModel | null {
  return builtIn.find((model) => model.name === name) ?? null;
}

/** Looks up a model by name, or returns the given model. Throws for an unknown name. */
export function resolveModel(model: string | AnyModel): AnyModel {
  const known = typeof model === "string" ? modelNamed(model) : model;
  // JavaScript may pass anything, such as a definition that has not been through `defineModel`.
  if (typeof known?.open === "function") return known;
  const what = typeof model === "string" ? `model "${model}"` : "a model that does not come from defineModel()";
  throw new Error(`${what} is not one of ${modelNames.join(", ")}`);
}

export { casRegister, counter, kv, kvAppend, mutex, queue, register, set, unorderedQueue };
