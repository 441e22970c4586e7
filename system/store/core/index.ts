// The pure core of the store: events go in, and effects come out. It uses no sockets, timers,
// clocks, files, random numbers or promises. So real nodes and simulations run the same code.
export { bottomBallot, compareBallots } from "./ballot.js";
export * from "./interface.js";
export type * from "./messages.js";
export { createCore } from "./node.js";
