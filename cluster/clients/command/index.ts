// A client command is a client in any language: a program that reads one JSON request per line from its standard input,
// and writes one JSON answer per line. docs/clients.md has the protocol, and clients.ts shows how the files fit
// together.
export { describeClient, type DescribedClient } from "./describe.js";
export { withKeyPrefix } from "./prefix.js";
export { runningName, runningSystem } from "./running.js";
export { systemOfClient, withClient } from "./system.js";
