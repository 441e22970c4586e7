// What the package `minos-suite` exports of this extension.
export { atLeastOnceQueue } from "./checkers/delivery.js";
