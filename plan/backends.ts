// The backends that `--on` knows, one line for each.
export { local } from "../local/backend.js";
export { docker } from "../docker/backend.js";
export { simulation } from "../simulation/index.js";
