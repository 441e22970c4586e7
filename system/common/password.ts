// All users of a machine can reach its loopback, and most servers let a client change their settings.
import { randomBytes } from "node:crypto";

/**
 * The password of the nodes that this process starts; each run of the command is a process.
 * It may go into a node's environment and data directory. Never put it into arguments, which all
 * users can see, or into `filesToCollect`.
 */
export const password = randomBytes(16).toString("hex");
