// Planted bugs, which show that Minos catches real ones. Each mutant patches one place in a copy of
// the store. Two controls look like bugs but are harmless.
export { buildMutant } from "./build-mutant.js";
export { mutants } from "./catalog.js";
export { applyPatch, PatchError, type Mutant, type Patch } from "./mutant.js";
