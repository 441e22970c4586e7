// What the package `minos-suite` exports of this extension.
export { isolation } from "./isolation.js";
