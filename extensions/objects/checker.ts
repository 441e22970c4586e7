// What the package `minos-checker` has of this extension: the sequential models, and the check of sets by element.
import { addPieces } from "../../common/index.js";
import type { Extension } from "../../library/extension.js";
import { sequentialModels } from "./models/index.js";

export { checkSet } from "./checkers/set.js";

const piece = { name: "objects", models: sequentialModels } satisfies Extension;
addPieces([piece]);
