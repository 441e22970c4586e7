// The pure core of the store: events go in, and effects come out. It uses no sockets, timers, clocks, files, random
// numbers or promises, so real nodes and simulations run the same code.
//
// Start reading at `interface.ts` (the events and effects), `node.ts` and `member.ts` (how the parts are connected) and
// `sequence-paxos.ts` (the protocol).
export { bottomBallot, compareBallots } from "./ballot.js";
export * from "./interface.js";
export type * from "./messages.js";
export { createCore } from "./node.js";
