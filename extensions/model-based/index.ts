// What the built-in systems need in order to describe their objects.
export type { Crash, DrawContext, ModelOperation, ObjectModel, ObjectView, Problem, StepResult } from "./model.js";
export { withObjectModels } from "./system.js";
