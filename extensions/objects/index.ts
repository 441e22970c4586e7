// What other extensions use of this one.
export { checkCounter } from "./checkers/counter.js";
export { objectModels } from "./checkers/index.js";
