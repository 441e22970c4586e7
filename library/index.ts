// The main entry, `minos-suite`: what a user needs to write a test in code. docs/library.md lists each value.
export { defineModel } from "../checker/index.js";
export { libraryClient, type System } from "../cluster/index.js";
