// A cluster of programs that speak Maelstrom's protocol on standard input and output. Minos is their
// network, their clients and their services. It needs only Node.js. See docs/maelstrom.md.
export { createStdioCluster } from "./cluster.js";
export { commandOf, commandText } from "./command.js";
export { errorCodes, parseMessage, type ErrorName } from "./protocol.js";
export { latencyDistributions, parseProgramSettings, type ProgramSettings } from "./settings.js";
export { isProgramSystem, programSystem } from "./system.js";
export { topologies } from "./topologies.js";
