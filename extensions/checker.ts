// The extensions in the package `minos-checker`, which has no dependencies and stays small. Each names its `checker.ts`,
// which has the exports for that package. That file also has a `piece` if `check` needs some members of the extension.
import { addPieces } from "../common/index.js";
import { piece as objects } from "./objects/checker.js";
import { piece as weakerModels } from "./weaker-models/checker.js";

export * from "./formats/checker.js";
export { checkSet } from "./objects/checker.js";
export * from "./transactions/checker.js";

addPieces([objects, weakerModels]);
