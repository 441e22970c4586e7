// What the package `minos-suite` exports of this extension.
export { compose, type ComposeOptions } from "./index.js";
