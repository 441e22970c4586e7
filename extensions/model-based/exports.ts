// What the package `minos-suite` exports of this extension.
export type { Crash, ModelOperation, ObjectModel } from "./model.js";
export { withObjectModels } from "./system.js";
