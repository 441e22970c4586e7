// The extensions in the package `minos-checker`, which has no dependencies and stays small. Each row names the `checker.ts`
// of an extension, which has its exports for that package, and calls `addPieces` if `check` needs some of its members.
import { addPieces } from "../common/index.js";

export * from "./formats/checker.js";
export * from "./objects/checker.js";
export * from "./transactions/checker.js";
export * from "./weaker-models/checker.js";

// The base refuses to judge until something has been installed, and no row above is required to do that.
addPieces([]);
