// What compose files and the manifests of Kubernetes share: the section `x-minos`, and the means to guess and to show
// which parts of a system get faults and which get clients.
export * from "./calls.js";
export * from "./extension.js";
export * from "./reasons.js";
export * from "./system.js";
export * from "./typical-names.js";
