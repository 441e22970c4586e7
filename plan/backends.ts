// The backends that `--on` knows, one line for each.
export { local } from "../cluster/local/backend.js";
export { docker } from "../docker/backend.js";
export { simulation } from "../cluster/simulation/index.js";
