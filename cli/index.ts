// What the command of an extension may use of `cli/`.
export type { CliExtension, HuntOfMode, ModeWithCommands, ReplayOfMode } from "./extension.js";
