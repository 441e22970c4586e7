// Mutants, which show that Minos catches real bugs. Each mutant patches one place in a copy of
// the store. Two controls look like bugs but are harmless.
export { mutants } from "./catalog.js";
export type { Mutant } from "./mutant.js";
