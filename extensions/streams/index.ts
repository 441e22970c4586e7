// What other extensions use of this one: the clients of systems with watches or with transactions on logs, and Maelstrom.
export { offsetLog } from "./log/checker.js";
export { committedOffsetFunction, outputValueOf, type IsolatedPoll, type TransactOutput } from "./log/transact.js";
export * from "./watch/watching.js";
