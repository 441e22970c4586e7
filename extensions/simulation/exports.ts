// What the package `minos-suite` exports of this extension.
export { simulatedSystem, simulation } from "./cluster/index.js";
