// What the package `minos-suite` exports of the extensions. Most extensions export nothing, and need no line here.
export * from "../docker/compose/exports.js";
export * from "./kubernetes/exports.js";
export * from "./model-based/exports.js";
export * from "./objects/exports.js";
export * from "./simulation/exports.js";
export * from "../system/exports.js";
export * from "./transactions/exports.js";
