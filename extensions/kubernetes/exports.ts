// What the package `minos-suite` exports of this extension.
export { kubernetes, type KubernetesOptions } from "./index.js";
