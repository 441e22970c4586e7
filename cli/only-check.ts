// A variant of all-commands.ts that has only `minos check`. main.ts also uses it when no command is named.
//
// This file is built into a bundle of its own, because loading all of Minos takes longer than judging most histories.
// No command here may load a user's module: that module would import a second copy of Minos, beside the bundled one.
// So main.ts leaves `minos check --model ./model.mjs` to all-commands.ts.
import "../extensions/install.js";
import type { Commands } from "./cli.js";
import { registerCheck } from "./commands/check.js";

export { performInProcess } from "./process.js";

export const loadCommands = async (): Promise<Commands> => new Map([["check", registerCheck]]);
