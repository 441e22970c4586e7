// What the package `minos-suite` exports of this extension.
export { store } from "./index.js";
