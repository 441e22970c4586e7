// Mutants: copies of the store with one deliberate bug each, which show that Minos catches real bugs. The catalogue
// also has controls, which look like bugs but are harmless, and show that Minos raises no false alarm.
export { mutants } from "./catalog.js";
export type { Mutant } from "./mutant.js";
