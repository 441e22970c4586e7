// The extensions: kinds of tests that bring their own command, such as `minos maelstrom`. `checkers.ts` takes every
// export of this file, so a new extension needs one line here. Nothing else imports their folders.
export { maelstrom } from "../extensions/maelstrom/index.js";
