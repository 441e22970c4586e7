// The models by name. A model is the sequential specification of an object, as in Knossos: it says which answer an
// operation may give in a state, and which state follows (see common/model.ts). Extensions bring further ones.
import { fromExtensions } from "../../common/index.js";
import type { AnyModel, NamedModel } from "../common/model.js";
import { isSequential, type CheckerExtension } from "../extension.js";
import { kvAppend } from "./kv-append.js";
import { kv } from "./kv.js";
import { casRegister, register } from "./register.js";

export const standardModels = [register, casRegister, kv, kvAppend];

const modelsOfExtensions = fromExtensions((extensions: readonly CheckerExtension[]): readonly NamedModel[] =>
  extensions.flatMap(({ models = [] }) => models.filter(isSequential)),
);

export const modelNames = (): readonly string[] => [...standardModels, ...modelsOfExtensions()].map(({ name }) => name);

/** The model of the base or of an extension that has this name, or else null. */
export function modelNamed(name: string): AnyModel | null {
  const hasName = (model: AnyModel): boolean => model.name === name;
  // Workloads name a standard model while their modules load, which is before the extensions are installed.
  return standardModels.find(hasName) ?? modelsOfExtensions().find(hasName) ?? null;
}

/** Looks up a model by name, or returns the given model. Throws for an unknown name. */
export function resolveModel(model: string | AnyModel): AnyModel {
  const known = typeof model === "string" ? modelNamed(model) : model;
  // A caller in plain JavaScript may pass anything, such as a definition that has not been through `defineModel`.
  if (typeof known?.open === "function") return known;
  const described = typeof model === "string" ? `model "${model}"` : "a model that does not come from defineModel()";
  throw new Error(`${described} is not one of ${modelNames().join(", ")}`);
}

export { casRegister, kv, kvAppend, register };
