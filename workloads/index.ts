// A workload is a seeded generator of operations, and a checker that judges their answers.
// Generators are pure state machines. The run loop in campaign/ drives them.
export { defineWorkload, type WorkloadDefinition } from "./define-workload.js";
export { nearest, precedes } from "./effects.js";
export { finalReads, getsOf } from "./final-reads.js";
export * from "./generator.js";
export { generatedWorkload, type Beginning } from "./generated-workload.js";
export { burstOption, shapeOptions } from "./load-shape.js";
export { checkOffsetLog, offsetLog } from "./log/checker.js";
export { formOf } from "./native/form.js";
export { wholeNumber, type OwnOption } from "./options.js";
export { hasWrites, keysChanged, onlyReads, type Functions } from "./reads-and-writes.js";
export { once, TaskLoad, type Task, type TaskSource } from "./task-load.js";
export { limitsOfTransactions, stepOptions, Transactions } from "./transactions.js";
export * from "./workload.js";
export * from "./registry.js";
