// The extensions, one line for each. Nothing else imports their folders.
export { maelstrom } from "../maelstrom/index.js";
