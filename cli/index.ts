// What the command of an extension may use of `cli/`.
export type { CliExtension } from "./extension.js";
