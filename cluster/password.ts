// The servers under test need a password. Every user of the machine can connect to a port on loopback, and most servers
// let a client change their settings, which is often enough to run code.
import { randomBytes } from "node:crypto";

/**
 * The password of all nodes that this process starts, so each call of `minos` has a new one.
 * The password may go into a node's environment and data directory. Never put it into arguments, which all users can
 * see, or into a file of `filesToCollect`.
 */
export const password = randomBytes(16).toString("hex");
