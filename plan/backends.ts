// The backends that `--on` knows. `names.ts` takes every export of this file, so a new backend needs one line here.
export { local } from "../cluster/local/backend.js";
export { docker } from "../docker/backend.js";
export { simulation } from "../extensions/simulation/cluster/index.js";
